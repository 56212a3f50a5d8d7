package producer

import (
	"hash/crc64"
	"math/rand/v2"
	"testing"
)

// TestSum: however long records are, the sum is that of their bytes one after the other.
func TestSum(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, width := range []int{8, 16, 40, 64, 72, 4096, 4104, 5000} {
		for _, count := range []int{0, 1, 2, 63, 130} {
			recs := make([]byte, width*count)
			for i := range recs {
				recs[i] = byte(random.Uint32())
			}
			var all []byte
			for i := range count {
				all = append(all, recs[i*width+8:(i+1)*width]...)
			}
			if got, want := Sum(recs, width, 8), crc64.Checksum(all, ecma); got != want {
				t.Errorf("%d records of %d bytes: %x, want %x", count, width, got, want)
			}
		}
	}
}

// TestUpdate: the ways to make the sum agree with the standard library's, at every length and
// from every sum.
func TestUpdate(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	p := make([]byte, 2*laneSum+200)
	for i := range p {
		p[i] = byte(random.Uint32())
	}
	for n := 0; n <= len(p); n += 1 + n/300 {
		sum, from := random.Uint64(), n/8%3
		want := crc64.Update(sum, ecma, p[from:max(n, from)])
		if got := update(sum, p[from:max(n, from)]); got != want {
			t.Fatalf("%d bytes: %x, want %x", n, got, want)
		}
		if got := updateLanes(sum, p[from:max(n, from)]); got != want {
			t.Fatalf("%d bytes, by tables: %x, want %x", n, got, want)
		}
	}
}

// BenchmarkSum is what a numbered batch costs more than another one, as a rule.
func BenchmarkSum(b *testing.B) {
	recs := make([]byte, 40*4096)
	b.SetBytes(int64(len(recs)))
	for b.Loop() {
		Sum(recs, 40, 8)
	}
}
