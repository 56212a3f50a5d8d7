package streamdir

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// Neither an earlier content of the file nor a caller's change to an earlier result may show in a later one.
func TestReadSettingsFollowsOnlyTheFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, metafile.StreamFile)
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "way", Kind: schema.U8})
	if err != nil {
		t.Fatal(err)
	}
	var content []byte
	for _, before := range []int64{1, 2, 1} {
		content, err = metafile.Stream{ID: metafile.FormatID([16]byte{1}), Schema: fields, Capacity: 8,
			Durability: "commit", Layout: "columns", Retention: retention.Policy{BeforeTime: &before},
			Strings: metafile.Strings{"way": metafile.StringsDeclared},
			Meanings: &schema.Meanings{Revision: 1, Roles: map[string]string{"side": "way"},
				Values: map[string]map[string]string{"way": {"1": "buy"}}}}.Encode()
		if err := errors.Join(err, os.WriteFile(path, content, 0o600)); err != nil {
			t.Fatal(err)
		}
		want, errDecode := metafile.DecodeStream(path, content)
		got, errRead := ReadSettings(disk.OS(), dir)
		if err := errors.Join(errDecode, errRead); err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got %+v and %v, want %+v", got, err, want)
		}
		*got.Retention.BeforeTime = 7
		clear(got.Strings)
		clear(got.Meanings.Roles)
		clear(got.Meanings.Values["way"])
	}
	content[len(content)/2] ^= 1
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := ReadSettings(disk.OS(), dir); !errors.Is(err, disk.ErrCorrupt) {
		t.Errorf("a changed bit gives %v", err)
	}
}
