package dictstore

import (
	"bytes"
	"fmt"
	"testing"

	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
)

func asJSON(t *testing.T, table *dictfile.Table) []byte {
	t.Helper()
	b, err := metafile.EncodeDictionaryJSON(table)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestReplicateChangesAllOrNothing(t *testing.T) {
	type Entry = dictfile.Entry
	d := dictfile.New(metafile.FormatID([16]byte{1}))
	_, _, err := Replicate(d, "sym", []string{"A", "B"}, 9, 1000, []Entry{{Text: "A", Tick: "1"}})
	if err != nil {
		t.Fatal(err)
	}
	want := asJSON(t, d)
	for name, c := range map[string]struct {
		field   string
		sizeMax int
		details []Entry
	}{
		"another tick": {"sym", 1000,
			[]Entry{{Text: "B", PxScale: 1}, {Text: "B", PxScale: 2}, {Text: "A", Tick: "2"}}},
		"too large":   {"sym", len(want), nil},
		"a new field": {"other", len(want), nil},
	} {
		_, _, err := Replicate(d, c.field, []string{"C"}, 9, int64(c.sizeMax), c.details)
		found := d.Fields[c.field].Find("C") != 0
		if err == nil || found || !bytes.Equal(asJSON(t, d), want) {
			t.Errorf("%s: %v, and the dictionary is %s", name, err, asJSON(t, d))
		}
	}
	codes, changed, err := Replicate(d, "sym", []string{"C", "A"}, 9, 1000, []Entry{{Text: "B", QtyScale: 1}})
	if err != nil || fmt.Sprint(codes, changed) != "[3 1] [2 3]" {
		t.Errorf("codes %v, changed %v, %v", codes, changed, err)
	}
}
