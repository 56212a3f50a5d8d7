//go:build unix

package compat

import (
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/stream"
)

func TestFrozenIndexedDictionary(t *testing.T) {
	alsoOfRelease(t, "6900696-dictionary", checkIndexedDictionary)
}

func checkIndexedDictionary(t *testing.T, p program) {
	const count = 4001
	dir := filepath.Join(p.dir, "orders")
	d, err := dictionarytest.Open(dir)
	check(t, err)
	for code := uint64(1); code <= count; code++ {
		want := dictionary.Entry{Text: fmt.Sprintf("ORDER-%06d", code)}
		if code == 7 {
			want.PxScale = 1
		}
		if found, _ := d.Number("sym", want.Text); found != code || d.Entry("sym", code) != want {
			t.Fatalf("%s has the code %d, and code %d is %+v", want.Text, found, code, d.Entry("sym", code))
		}
	}
	if code, err := d.Learn(dir, "sym", "NEW"); code != count+1 || err != nil {
		t.Errorf("a new string got the code %d, %v", code, err)
	}
	p.run("verify orders")
}

// The writer added ten strings, one at a time, and was killed.
func TestFrozenSmallIndexedDictionary(t *testing.T) {
	longtest.Sequential(t)
	for _, release := range []string{"6968b905", "1c7f03e6"} {
		t.Run(release, func(t *testing.T) { checkSmallDictionary(unpack(t, release+"-symbols")) })
	}
}

// Only the marker shows that a dictionary has lost its last commit.
func TestFrozenDictionaryMarker(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "1c7f03e6-symbols")
	const name = "data/quotes/dictionary.json"
	whole := p.read(name)
	p.write(name, whole[:len(whole)/2])
	if _, err := dictionarytest.Open(filepath.Join(p.dir, "data", "quotes")); !errors.Is(err, stream.ErrCorrupt) {
		t.Errorf("a cut dictionary opens with %v, want ErrCorrupt", err)
	}
}

func checkSmallDictionary(p program) {
	p.run("verify data/quotes")
	p.pipe("ts,sym\n2026-10-13,SYM10\n2026-10-13,SYM9\n", "append data/quotes --learn sym", 0)
	p.expect("dump data/quotes --to 11 --columns sym", lines("sym", 0, 11, func(i int) string {
		return fmt.Sprint("SYM", i)
	}))
	p.expect("dump data/quotes --from 9 --columns sym --raw-values", "sym\n10\n11\n10\n")
	p.run("verify data/quotes")
}
