package importer

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/stream"
)

// closedOrders imports rows into a new compacted stream, and lets its tombstones expire.
func closedOrders(t *testing.T, rows string) Options {
	o := mapped(t, "csv", "ts=ts:s", "order=order", "qty=qty")
	o.Dir = filepath.Join(t.TempDir(), "s")
	s, err := stream.Create(o.Dir, stream.Options{Schema: o.Schema, Durability: stream.Os, Capacity: 2,
		Compaction: stream.Compaction{Key: "order", Tombstone: "qty == 0", TombstoneLifetime: time.Nanosecond,
			Manual: true}})
	compacttest.Check(t, err)
	compacttest.Check(t, s.Close())
	_, err = importPipe(t, o, rows)
	compacttest.Check(t, err)
	s, err = stream.Open(o.Dir, stream.OpenOptions{})
	compacttest.Check(t, err)
	for range 2 {
		_, err = s.Compact(t.Context())
		compacttest.Check(t, err)
	}
	compacttest.Check(t, s.Close())
	return o
}

func importPipe(t *testing.T, o Options, rows string) (notes string, err error) {
	o.Paths, o.Stdin = []string{"-"}, strings.NewReader("ts,order,qty\n"+strings.ReplaceAll(rows, " ", "\n")+"\n")
	o.Note = func(format string, args ...any) { notes += fmt.Sprintf(format, args...) }
	_, err = Import(t.Context(), o)
	return notes, err
}

// The base file has no record, so only the records after it show how late the removed ones were.
func TestPipeOfRemovedRows(t *testing.T) {
	o := closedOrders(t, "1,1,5 2,1,0 3,2,5 4,2,0 5,3,5 6,3,0 7,4,1 8,4,2 9,4,3")
	o.Dedupe = true
	if _, err := importPipe(t, o, "3,2,5"); !errors.Is(err, ErrRemoved) {
		t.Errorf("a removed row: %v", err)
	}
	if notes, err := importPipe(t, o, "10,5,1"); err != nil || notes != "" {
		t.Errorf("a new row: %q, %v", notes, err)
	}
	o.Again = true
	if _, err := importPipe(t, o, "3,2,5"); err != nil {
		t.Errorf("a removed row with Again: %v", err)
	}
	o.Dedupe, o.Again = false, false
	if _, err := importPipe(t, o, "1,1,5"); !errors.Is(err, ErrRemoved) {
		t.Errorf("a removed row without Dedupe: %v", err)
	}
	o.acceptsOverlap = true
	if _, err := importPipe(t, o, "1,1,5"); err != nil {
		t.Errorf("a removed row whose overlap is accepted: %v", err)
	}
}
