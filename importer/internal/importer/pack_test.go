package importer

import (
	"bytes"
	"math/rand/v2"
	"testing"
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
