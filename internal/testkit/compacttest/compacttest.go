// Package compacttest creates compacted streams for the tests of the packages that read a stream's files.
package compacttest

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// Capacity is the number of records in a segment.
const Capacity = 256

// Check fails the test if there is an error.
func Check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Create returns the directory of an empty stream with the fields key:u32 and qty:i32. A qty of 0 is a tombstone.
func Create(t testing.TB) (dir string) {
	s, err := schema.New(0, schema.Field{Name: "key", Kind: schema.U32}, schema.Field{Name: "qty", Kind: schema.I32})
	Check(t, err)
	dir = filepath.Join(t.TempDir(), "state")
	w, err := stream.Create(dir, stream.Options{Schema: s, Capacity: Capacity, Durability: stream.Os,
		Compaction: stream.Compaction{Key: "key", Tombstone: "qty == 0", Manual: true}})
	Check(t, err)
	Check(t, w.Close())
	return dir
}

// Churn appends n updates of 1500 keys in the newest schema version, and compacts the stream.
func Churn(t testing.TB, dir string, n int) stream.Base {
	info, err := stream.ReadInfo(dir)
	Check(t, err)
	s := info.Schema
	w, err := stream.Open(dir, stream.OpenOptions{Schema: s})
	Check(t, err)
	for row := make([]byte, s.Width()); n > 0; n-- {
		seq := int64(w.Cursors().Appended)
		Check(t, errors.Join(s.PutInt(row, 0, seq*seq*seq/1009%1500), s.PutInt(row, 1, seq%5)))
		_, _, err := w.Append(row)
		Check(t, err)
	}
	report, err := w.Compact(t.Context())
	Check(t, errors.Join(err, w.Close()))
	return report.Base
}

// Records returns the sequence number, key and quantity of every record, or the first error of a read.
func Records(t testing.TB, dir string) (all [][3]int64, _ error) {
	r, err := stream.OpenReader(dir)
	Check(t, err)
	snap, err := r.Snapshot()
	Check(t, err)
	defer func() { Check(t, errors.Join(snap.Close(), r.Close())) }()
	s := snap.Schema()
	for b, err := range snap.Range(0, snap.End()) {
		for i := 0; err == nil && i < b.Len(); i++ {
			var row []byte
			if row, err = b.Record(nil, i); err == nil {
				all = append(all, [3]int64{int64(schema.Seq(row)), s.Int(row, 0), s.Int(row, 1)})
			}
		}
		if err != nil {
			return all, err
		}
	}
	return all, nil
}
