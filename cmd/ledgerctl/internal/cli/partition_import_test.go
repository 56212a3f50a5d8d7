package cli

import (
	"context"
	"encoding/hex"
	"errors"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/importer"
	"example.com/ledger/internal/jsonfile"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A dying context ends when it has been asked so often.
type dying struct {
	context.Context
	left int
}

func (d *dying) Err() error {
	if d.left--; d.left < 0 {
		return context.Canceled
	}
	return nil
}

// TestImportGoesOn: wherever an import into partitions ends, the next one appends the rest of
// the file to each, and nothing twice.
func TestImportGoesOn(t *testing.T) {
	const records = 12 * spreadRecords
	s, err := schema.New(schema.Millisecond, schema.Field{Name: "n", Kind: schema.U32})
	if err != nil {
		t.Fatal(err)
	}
	stage, dir := filepath.Join(t.TempDir(), "stage"), t.TempDir()
	all := make([]byte, records*s.Width())
	for i := range records {
		if err := s.PutInt(all[i*s.Width():], 0, int64(i)); err != nil {
			t.Fatal(err)
		}
	}
	from, err := stream.Create(stage, stream.Options{Schema: s, Durability: stream.Os})
	if err != nil {
		t.Fatal(err)
	}
	id := from.Info().ID
	if _, _, err = from.Append(all); err == nil {
		err = from.Close()
	}
	type imported struct {
		Sum                 string `json:"sha256"`
		Records, Done, Next uint64
	}
	notes := map[string]any{"version": 1, "stream": hex.EncodeToString(id[:]),
		"imports": []imported{{"a file", records, records, records}}}
	if err = errors.Join(err, jsonfile.Write(stage, importer.PositionFile, notes)); err != nil {
		t.Fatal(err)
	}
	to, err := partition.Create(dir, partition.Options{Partitions: 3, Key: "n",
		Options: stream.Options{Schema: s, Durability: stream.Os}})
	if err != nil {
		t.Fatal(err)
	}
	defer to.Close()
	a := &app{errs: new(sharedBuffer), ctx: t.Context()}
	for _, turns := range []int{0, 1, 5, 7, records} {
		var r importer.Report
		err := a.spread(&dying{t.Context(), turns}, to, importer.Options{Dir: stage}, &r)
		if done := turns == records; done != (err == nil) || done && r.Appended+r.There != records {
			t.Fatalf("ended after %d batches: %v, %+v", turns, err, r)
		}
	}
	got := uint64(0)
	for i := range to.Len() {
		got += uint64(to.Partition(i).Cursors().Appended)
	}
	if got != records {
		t.Errorf("the partitions have %d records, want %d", got, records)
	}
}
