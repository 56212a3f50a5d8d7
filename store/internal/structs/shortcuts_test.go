package structs

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"example.com/ledger/schema"
)

// nearlyEqualText returns text that differs from other results in its length or in a byte or two.
func nearlyEqualText(rng *rand.Rand) string {
	text := bytes.Repeat([]byte("A"), rng.IntN(27))
	for n := rng.IntN(3); n > 0 && len(text) > 0; n-- {
		text[rng.IntN(len(text))] = []byte{0, 0x1f, ' ', 'B', '~', 0x7f, 0x80, 0xff}[rng.IntN(8)]
	}
	return string(text)
}

func TestPutPrintableAgreesWithPutID(t *testing.T) {
	rng, f, taken := rand.New(rand.NewPCG(1, 2)), schema.Field{Name: "id", Kind: schema.Char24}, 0
	for range 50_000 {
		text, got, want := nearlyEqualText(rng), make([]byte, 24), make([]byte, 24)
		if !putPrintable(got, text) {
			continue
		}
		taken++
		if err := f.PutID(want, []byte(text)); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%q is stored as %q; PutID gives %q, %v", text, got, want, err)
		}
	}
	if taken < 10_000 {
		t.Errorf("only %d IDs took the short way", taken)
	}
}

func TestShortEntriesAgreeWithTheMap(t *testing.T) {
	rng, cache, found := rand.New(rand.NewPCG(3, 4)), newStringCache(), 0
	for range 50_000 {
		text := nearlyEqualText(rng)
		code, known := cache.codes[text]
		if key, e := cache.slot(text); e != nil && e.shortKey == key {
			found++
			if !known || e.code != code {
				t.Fatalf("%q has the code %d, want %d", text, e.code, code)
			}
		}
		if !known {
			cache.add(text, uint64(len(cache.codes)))
		}
	}
	if found < 10_000 {
		t.Errorf("only %d strings were found", found)
	}
}
