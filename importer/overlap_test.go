package importer_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
)

// rows returns the options that import files without a key. Each is a name, then its rows, between blanks.
func (s site) rows(files ...string) importer.Options {
	o := importer.Options{Preset: "csv", TimeColumn: "time", TimeFormat: "s", Map: []string{"sym=sym:text"}}
	for _, file := range files {
		words := strings.Fields(file)
		path := filepath.Join(s.TempDir(), words[0])
		must(0, os.WriteFile(path, []byte("time,id,px,sym\n"+strings.Join(words[1:], "\n")), 0o600))
		o.Files = append(o.Files, path)
	}
	return o
}

// fails checks that an import is refused and leaves no record or string.
func (s site) fails(r route, o importer.Options, want error) {
	s.Helper()
	state := func() (records, symbols int) {
		s.stream(func(st *store.Stream) {
			symbols = must(st.Dictionary(s.Context())).Len("sym")
			for found, err := range st.Scan(s.Context(), store.ScanRequest{}) {
				records += must(found, err).Len()
			}
		})
		return records, symbols
	}
	records, symbols := state()
	if _, err := s.try(s.Context(), r, o); err == nil || want != nil && !errors.Is(err, want) {
		s.Fatalf("%s: %v, want %v", r, err, want)
	}
	if r, n := state(); r != records || n != symbols {
		s.Fatalf("%d records and %d symbols became %d and %d", records, symbols, r, n)
	}
}

func TestStatementExportedAgain(t *testing.T) {
	longtest.Slow(t)
	everywhere(t, 32, func(s site) {
		const old = " 10,0,1,A 10,0,1,A 20,0,2,B "
		s.imports(s.first, s.rows("a"+old), 3, 0)
		for _, grown := range []string{old + "30,0,3,C", " 30,0,3,C 20,0,2,B 10,0,1,A", " 20,0,2,B 30,0,3,C"} {
			s.fails(s.second, s.rows("new 90,0,1,Z", "b"+grown), importer.ErrOverlap)
		}
		s.fails(s.second, s.rows("b 40,0,1,C", "c 40,0,1,C 50,0,1,C"), importer.ErrOverlap)
		pipe := s.rows()
		pipe.Files, pipe.Stdin = []string{"-"}, strings.NewReader("time,id,px,sym\n20,0,2,B\n30,0,3,C\n")
		s.fails(s.second, pipe, importer.ErrOverlap)

		o := s.rows("b"+old+"10,0,1,A 30,0,3,C 30,0,3,C", "c 30,0,3,C 40,0,3,C")
		o.Dedupe = true
		s.imports(s.second, o, 4, 0)
		s.imports(s.first, s.rows("same-times 10,0,7,A 40,0,7,C"), 2, 0)
		s.fails(s.first, s.rows("equal-at-the-cut 40,0,3,C 41,0,3,C 42,0,3,C"), importer.ErrOverlap)
		o = s.rows("d" + old + "60,0,1,A")
		o.Again = true
		s.imports(s.first, o, 4, 0)
	})
}

func TestKnownKeys(t *testing.T) {
	everywhere(t, 32, func(s site) {
		s.imports(s.first, s.rows("a 10,1,1,A"), 1, 0)
		for _, rows := range []string{"b 10,1,2,A", "b 999999,1,1,A", "b 20,2,1,B 20,2,3,B"} {
			o := s.rows(rows)
			o.Key, o.Dedupe = []string{"id"}, true
			s.fails(s.second, o, importer.ErrConflict)
		}
		o := s.rows("b 10,1,1,A 10,1,2,A 20,2,1,B 20,2,1,B")
		o.Key = []string{"id"}
		s.fails(s.second, o, importer.ErrOverlap)
		var rejects bytes.Buffer
		o.Dedupe, o.Rejects = true, &rejects
		r, err := s.try(s.Context(), s.second, o)
		if err != nil || r.Appended != 1 || r.Duplicates != 2 || r.Rejected != 1 ||
			!strings.Contains(rejects.String(), `"row":3`) {
			s.Fatalf("%+v, %v, %s", r, err, &rejects)
		}
	})
}

func TestRefusalOfALaterFile(t *testing.T) {
	everywhere(t, 32, func(s site) {
		s.imports(s.first, s.rows("a 10,1,1,A"), 1, 0)
		o := s.rows("b 20,2,1,B", "a 10,1,1,A")
		o.Set = []string{"px=5"}
		s.fails(s.second, o, nil)
	})
}

func TestEqualBytesOfOtherSymbols(t *testing.T) {
	everywhere(t, 32, func(s site) {
		files := func(symbols ...string) (o importer.Options) {
			for _, symbol := range symbols {
				path := filepath.Join(s.TempDir(), symbol+".csv")
				must(0, os.WriteFile(path, []byte("1700000000,1.5,2\n"), 0o600))
				o.Files, o.Preset = append(o.Files, path), "kraken"
			}
			return o
		}
		s.imports(s.first, files("AAA", "BBB", "BBB"), 2, 1)
		s.imports(s.second, files("CCC", "BBB"), 1, 1)
		s.imports(s.first, files("CCC", "BBB", "AAA"), 0, 3)
		o := files("AAA")
		o.Symbol = "DDD" // a flag that differs is a correction, not another file
		s.fails(s.second, o, nil)
	})
}
