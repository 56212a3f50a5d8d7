package structs

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"unsafe"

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
		if !putPrintable(unsafe.Pointer(&got[0]), len(got), text) {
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

func TestPrintableLengthAgreesWithAppendID(t *testing.T) {
	rng, f, taken := rand.New(rand.NewPCG(5, 6)), schema.Field{Name: "id", Kind: schema.Char24}, 0
	for range 50_000 {
		stored := make([]byte, 24)
		copy(stored, nearlyEqualText(rng))
		n := printableLength(unsafe.Pointer(&stored[0]), len(stored))
		if n == 0 {
			continue
		}
		taken++
		if want := f.AppendID(nil, stored); !bytes.Equal(stored[:n], want) {
			t.Fatalf("%q is read as %q; AppendID gives %q", stored, stored[:n], want)
		}
	}
	if taken < 10_000 {
		t.Errorf("only %d IDs took the short way", taken)
	}
}

func TestCodeTableAgreesWithAMap(t *testing.T) {
	rng, cache, model := rand.New(rand.NewPCG(3, 4)), newStringCache(), map[string]uint64{"": 0}
	for i := range uint64(50_000) {
		text := nearlyEqualText(rng)
		code, known := model[text]
		got, found := cache.codes.find(text)
		if known != found || (known && got != code) {
			t.Fatalf("%q has the code %d (found: %v), want %d (known: %v)", text, got, found, code, known)
		}
		if !known || i%100 == 0 {
			model[text] = i
			cache.codes.add(text, i)
		}
	}
	if cache.codes.used != len(model) {
		t.Errorf("%d slots are used for %d strings", cache.codes.used, len(model))
	}
}
