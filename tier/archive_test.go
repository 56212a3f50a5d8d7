package tier

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier/bucket"
)

// An archive is a stream with every kind of object in its bucket: five roots, a part with the records
// [0, 32), segments up to 56, a table, and two pieces of the tail up to 60. The disk has the records from 48 on.
type archive struct {
	t   *testing.T
	b   bucket.Bucket
	s   *stream.Stream
	tr  *Tier
	log bytes.Buffer
}

func newArchive(t *testing.T, b bucket.Bucket) *archive {
	t.Helper()
	a := &archive{t: t, b: b}
	dir := newStream(t, 32)
	a.tr = openTier(t, dir, b, Options{entriesMax: 4, Sync: func() error { return a.s.Sync() }})
	var err error
	a.s, err = stream.Open(dir, attach(t, a.tr))
	noError(t, err)
	t.Cleanup(func() { _ = a.s.Close() })
	_, err = a.s.Alter(stream.Change{Tier: new(`{"url": "file:///unused"}`)})
	noError(t, err, a.upload(a.tr, 0), a.tr.AddTable(t.Context(), 0, 32, strings.NewReader("table")))
	noError(t, a.upload(a.tr, 8), a.upload(a.tr, 8), a.upload(a.tr, 8))
	_, err = a.s.Retain(retention.Policy{KeepRecords: 8}, false)
	noError(t, err)
	for range 2 {
		appendRecords(t, a.s, 2, 7)
		_, err = a.tr.ShipTail(t.Context())
		noError(t, err)
	}
	return a
}

// upload appends records, seals and uploads.
func (a *archive) upload(tr *Tier, records int) error {
	if records > 0 {
		appendRecords(a.t, a.s, records, 7)
	}
	noError(a.t, a.s.Seal(), a.s.Sync())
	_, err := tr.Upload(a.t.Context())
	return err
}

func (a *archive) options() Options {
	return Options{entriesMax: 4, Logger: slog.New(slog.NewTextHandler(&a.log, nil))}
}

// fresh returns the tier as another process would open it.
func (a *archive) fresh() *Tier { return openTier(a.t, a.tr.dir, a.b, a.options()) }

// keys returns the visible keys that contain part.
func (a *archive) keys(part string) (keys []string) {
	for o, err := range a.b.List(a.t.Context(), "") {
		noError(a.t, err)
		if strings.Contains(o.Key, part) {
			keys = append(keys, o.Key)
		}
	}
	return keys
}

// remove sends a plain DELETE for the keys that contain one of parts.
func (a *archive) remove(parts ...string) {
	a.t.Helper()
	for _, part := range parts {
		keys := a.keys(part)
		if len(keys) == 0 {
			a.t.Fatalf("no key contains %q", part)
		}
		for _, key := range keys {
			noError(a.t, a.b.Delete(a.t.Context(), key, ""))
		}
	}
}

func (a *archive) verify() VerifyReport {
	a.t.Helper()
	r, err := a.fresh().Verify(a.t.Context(), VerifyOptions{Deep: true, Orphans: true})
	noError(a.t, err)
	quick, err := a.fresh().Verify(a.t.Context(), VerifyOptions{Quick: true})
	if err != nil || len(quick.Problems) != len(r.Problems) || len(quick.Warnings) != len(r.Warnings) {
		a.t.Errorf("a quick check finds %+v, %v; a deep one %+v", quick, err, r)
	}
	return r
}

// restore finds and restores the stream as the command does. Unless that fails, all records below end must be there.
func (a *archive) restore(end int) error {
	a.t.Helper()
	list, err := Streams(a.t.Context(), a.b, a.options())
	if err != nil || len(list) != 1 {
		a.t.Fatalf("streams: %+v, %v", list, err)
	}
	dest := filepath.Join(a.t.TempDir(), "restored")
	if _, err := Restore(a.t.Context(), a.b, list[0].ID, dest, a.options()); err != nil {
		if _, err := readStreamFile(dest); err == nil {
			a.t.Error("a failed restore left a stream")
		}
		return err
	}
	r, err := stream.OpenReader(dest)
	noError(a.t, err)
	defer r.Close()
	snap, err := r.Snapshot()
	noError(a.t, err)
	defer snap.Close()
	wantRecords(a.t, snap, end)
	return nil
}

// unreadable returns the first records of the segments that a new reader reports as corrupt.
func (a *archive) unreadable() (firsts []int) {
	a.t.Helper()
	r, _ := newReader(a.t, a.fresh(), 0)
	snap, err := r.Snapshot()
	noError(a.t, err)
	defer snap.Close()
	for seq := 0; seq < int(snap.End()); seq += 8 {
		if _, err := snap.Get(nil, stream.Seq(seq)); errors.Is(err, ErrCorrupt) || errors.Is(err, ErrNone) {
			firsts = append(firsts, seq)
		} else if err != nil {
			a.t.Errorf("record %d: %v", seq, err)
		}
	}
	return firsts
}

func segmentAt(first int) string { return fmt.Sprintf("segments/%020d", first) }

func mentions(problems []Problem, text string) bool {
	return slices.ContainsFunc(problems, func(p Problem) bool { return strings.Contains(p.Error(), text) })
}
