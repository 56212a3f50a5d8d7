//go:build unix

package query_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestTruncatedFileIsNamed(t *testing.T) {
	longtest.NotEmulated(t, longtest.TruncatesMapping)
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fills := make([]shapes.Fill, 4096)
	for i := range fills {
		fills[i] = shapes.Fill{TS: int64(i), Px: int32(i % 100)}
	}
	for _, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed} {
		dir := t.TempDir()
		path := filepath.Join(dir, segment.Name(0))
		s, err := stream.Create(dir, stream.Options{Schema: shapes.FillSchema(), Capacity: len(fills), Layout: layout})
		ok(err)
		typed, err := stream.Bind[shapes.Fill](s)
		ok(err)
		_, _, err = typed.Append(fills)
		ok(errors.Join(err, s.Seal()))
		filter, err := query.NewFilter(s.Schema(), query.Eq("px", 0))
		ok(err)
		snap, err := s.Snapshot()
		ok(err)
		errs := map[string]error{"Rows": nil}
		for b, err := range snap.Range(0, snap.End()) {
			ok(err)
			_, err = b.Rows(nil) // verifies the checksums, which later reads skip
			ok(err)
			if layout != segment.Rows { // within the last page a truncated file reads as zeros
				info, err := os.Stat(path)
				ok(err)
				ok(os.Truncate(path, info.Size()-100))
				if _, err := typed.Read(make([]shapes.Fill, 1), snap, 0); err == nil {
					t.Errorf("%v: a file without its last bytes was read", layout)
				}
			}
			ok(os.Truncate(path, 0))
			_, errs["Rows"] = b.Rows(nil)
			_, errs["Get"] = snap.Get(nil, 7)
			_, errs["Select"] = filter.Select(nil, b.Segment())
			for _, errs["TimeRange"] = range snap.TimeRange(5, 9) {
			}
			if layout == segment.Packed {
				_, errs["ColumnOf"] = segment.ColumnOf[int32](b.Segment(), "px")
			}
		}
		for name, err := range errs {
			if !errors.Is(err, stream.ErrFault) || strings.Count(err.Error(), path) != 1 {
				t.Errorf("%v: %s: got %v, want ErrFault naming %s", layout, name, err, path)
			}
		}
		ok(errors.Join(snap.Close(), s.Close()))
	}
}
