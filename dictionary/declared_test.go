package dictionary_test

import (
	"errors"
	"fmt"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A field's first string and a change of settings both rewrite stream.json.
func TestFirstStringsDuringAlter(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var fields []schema.Field
	for i := range 16 {
		fields = append(fields, schema.Field{Name: fmt.Sprint("f", i), Kind: schema.U8})
	}
	layout, err := schema.New(schema.Nanosecond, fields...)
	check(err)
	dir := t.TempDir()
	s, err := stream.Create(dir, stream.Options{Schema: layout, Capacity: 4})
	check(err)
	defer func() { check(s.Close()) }()
	d, err := dictionary.Of(s)
	check(err)
	for i, f := range fields {
		keep, altered := uint64(i+1), make(chan error)
		_, err := d.Assign(f.Name, "A")
		check(err)
		go func() { altered <- s.SetRetention(retention.Policy{KeepRecords: keep}) }()
		err = d.Save(dir)
		check(errors.Join(err, <-altered))
		info, err := stream.ReadInfo(dir)
		check(err)
		listed, err := streamdir.ReadStrings(disk.OS(), dir)
		check(err)
		if info.Retention.KeepRecords != keep || len(listed.InUse()) != i+1 {
			t.Fatalf("after %d changes of each kind, stream.json has %+v and %v", keep, info.Retention, listed)
		}
	}
}
