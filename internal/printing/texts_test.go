package printing

import (
	"errors"
	"os"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func TestTextsOfRecreatedStream(t *testing.T) {
	dir := t.TempDir()
	create := func() [16]byte {
		s, err := stream.Create(dir, stream.Options{Schema: shapes.FillSchema(), Capacity: 8})
		if err != nil || s.Close() != nil {
			t.Fatal("no stream:", err)
		}
		return s.Info().ID
	}
	create()
	texts, err := OpenTexts(dir)
	if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
		t.Fatal(err)
	}
	_, err = dictionary.New(create()).Learn(dir, "sym", "TSLA")
	if err := errors.Join(err, texts.reload()); err != nil {
		t.Fatal(err)
	}
	if got := texts.append(nil, Column{Field: schema.Field{Name: "sym", Kind: schema.U16}}, 1); string(got) != "1" {
		t.Errorf("a record of the removed stream prints %q", got)
	}
}
