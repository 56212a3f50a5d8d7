package importer

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"example.com/ledger/schema"
)

// TestPack: what is packed comes back, whatever differs.
func TestPack(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		width, n := 8*(2+r.IntN(17)), 1+r.IntN(50)
		records := bytes.Repeat(randomBytes(r, width), n)
		for range r.IntN(4) {
			for at := r.IntN(width); at < len(records); at += width {
				records[at] = byte(r.Uint32())
			}
		}
		b, p := packRecords([]byte("before"), records, width)
		if len(b) != len("before")+p.size() {
			t.Fatalf("%d bytes, said to be %d", len(b), p.size())
		}
		if back := p.unpack(nil, b[len("before"):]); !bytes.Equal(back, records) {
			t.Fatalf("%d records of %d bytes came back as others", n, width)
		}
	}
}

func randomBytes(r *rand.Rand, n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

// FuzzQuick: what is read the quick way is what the long way reads.
func FuzzQuick(f *testing.F) {
	for _, text := range []string{"1.50", "0.000", "00012", ".5", "5.", "1.2.3", "+1", "-1", "",
		"999999999999999999", "92233720368.54775807", "255", "256", "1.005"} {
		f.Add(text, uint8(3), uint8(2))
		f.Add(text, uint8(7), uint8(8))
		f.Add(text, uint8(8), uint8(0))
	}
	f.Fuzz(func(t *testing.T, text string, kind, scale uint8) {
		field := schema.Field{Name: "f", Kind: schema.Kind(1 + kind%8), Scale: scale % 19}
		v, ok := newQuick(field).read(text)
		if !ok {
			return
		}
		if want, err := (Numbers{}).parse(text, field); err != nil || v != want {
			t.Errorf("%q as %v is %d, want %d, %v", text, field, v, want, err)
		}
	})
}
