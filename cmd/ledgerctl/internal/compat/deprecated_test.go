//go:build unix

//nolint:staticcheck // This file tests deprecated names.
package compat

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/journaltest"
	"example.com/ledger/query"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func (p program) snapshot(dir string) *stream.Snapshot {
	r, err := stream.OpenReader(filepath.Join(p.dir, dir))
	check(p.t, err)
	p.t.Cleanup(func() { check(p.t, r.Close()) })
	snap, err := r.Snapshot()
	check(p.t, err)
	p.t.Cleanup(func() { check(p.t, snap.Close()) })
	return snap
}

func TestDeprecatedRaw(t *testing.T) {
	for layout, store := range map[string]string{
		"rows": "4a7f566-streams", "columns": "4a7f566-streams", "packed": "a7945b9-layouts",
	} {
		next := 5 // the range starts inside a file and ends in memory
		for batch, err := range unpack(t, store).snapshot(layout).Range(5, stored) {
			check(t, err)
			for field, want := range map[int]func(fill) int64{
				segment.TimeField: func(f fill) int64 { return f.Time },
				1:                 func(f fill) int64 { return int64(f.Qty) },
				3:                 func(f fill) int64 { return int64(f.Sym) },
			} {
				base, stride, kind, err := batch.Segment().Raw(field)
				check(t, err)
				if len(base) != (batch.Len()-1)*stride+kind.Size() {
					t.Fatalf("%s, field %d: %d bytes for %d values", layout, field, len(base), batch.Len())
				}
				for i := range batch.Len() {
					if got, want := kind.Int(base[i*stride:]), want(fillAt(next+i)); got != want {
						t.Fatalf("%s, field %d, record %d: %d, want %d", layout, field, next+i, got, want)
					}
				}
				if base, _, _, err := batch.Segment().Slice(1, 1).Raw(field); len(base) != 0 || err != nil {
					t.Errorf("%s, field %d: an empty segment has %d bytes, %v", layout, field, len(base), err)
				}
			}
			next += batch.Len()
		}
		if next != stored {
			t.Errorf("%s: read up to %d, want %d", layout, next, stored)
		}
	}
}

func TestDeprecatedGone(t *testing.T) {
	p := unpack(t, "4a7f566-streams")
	p.appendRecords("columns", stored, 3000)
	journaltest.RemoveBelow(t, filepath.Join(p.dir, "columns"), 512)
	check(t, os.Remove(filepath.Join(p.dir, "columns", "00000000000000000256.seg")))
	_, err := verify.Repair(t.Context(), filepath.Join(p.dir, "columns"), verify.RepairOptions{Apply: true})
	check(t, err)
	r, err := query.From(p.snapshot("columns")).Run(t.Context(), query.Count())
	check(t, err)
	if gone := r.Stats.Gone; len(gone) != 1 || gone[0].From != 256 || gone[0].To != 512 {
		t.Errorf("Gone is %v, want [256, 512)", gone)
	}
	if b, err := json.Marshal(r.Stats); err != nil || strings.Contains(string(b), "Gone") {
		t.Errorf("JSON is %s, %v; want no key Gone", b, err)
	}
}

func TestDeprecatedLayout(t *testing.T) {
	var layout *verify.Layout
	layout, err := verify.Inspect(filepath.Join(unpack(t, "4a7f566-streams").dir, "rows", "00000000000000000000.seg"))
	check(t, err)
	if want := int64(64 + 256*32); !layout.OK() || layout.Size != want {
		t.Errorf("OK is %v with %d bytes, want true with %d", layout.OK(), layout.Size, want)
	}
}
