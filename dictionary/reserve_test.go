package dictionary_test

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestLearnSkipsStoredCodes(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fields, err := schema.New(schema.Nanosecond, schema.Field{Name: "sym", Kind: schema.U64})
	check(err)
	dir := t.TempDir()
	s, err := stream.Create(dir, stream.Options{Schema: fields, Capacity: 4})
	check(err)
	defer func() { check(s.Close()) }()
	store := func(code uint64) {
		record := make([]byte, fields.Width())
		check(fields.PutUint(record, 0, code))
		_, _, err := s.Append(record)
		check(err)
	}
	for _, code := range []uint64{1, math.MaxUint64, 3, 1 << 40} {
		store(code)
	}
	check(s.Seal())
	for _, want := range []uint64{2, 4, 5} {
		d, err := dictionary.Of(s)
		check(err)
		if want == 5 {
			d = dictionary.New(s.Info().ID)
		}
		code, err := d.Clone().Learn(dir, "sym", "TSLA")
		saved, loadErr := dictionarytest.Open(dir)
		check(errors.Join(err, loadErr))
		if text, labeled := saved.Text("sym", 1); code != want || labeled {
			t.Errorf("TSLA got code %d, want %d; code 1 is %q", code, want, text)
		}
		store(code)
		check(os.Remove(filepath.Join(dir, dictionary.File)))
		if _, err := dictionary.Of(s); !errors.Is(err, stream.ErrCorrupt) {
			t.Errorf("loading a lost dictionary: %v", err)
		}
		check(dictionarytest.Overwrite(dir, s.Info().ID, dictionary.New(s.Info().ID))) // an outdated copy
	}
}
