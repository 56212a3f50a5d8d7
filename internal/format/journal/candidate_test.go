package journal

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
)

// TestCandidate: the search finds the first place where head and plausible could accept a frame,
// among words that differ from a frame's by little.
func TestCandidate(t *testing.T) {
	const first, capacity, width = 1000, 20, 24
	rng := rand.New(rand.NewPCG(1, 2))
	r := &scanner{width: width, first: first, capacity: capacity}
	slow := func(off int64) int64 {
		for ; off+FrameSize <= int64(len(r.data)); off += 8 {
			if h, ok := r.head(off); ok && h.kind <= KindExtension && r.plausible(off, h) {
				return off
			}
		}
		return -1
	}
	found := 0
	for range 20_000 {
		r.data = make([]byte, rng.IntN(20)*8)
		for i := 0; i < len(r.data); i += 8 {
			word := []uint64{0, first - 1, first + rng.Uint64N(capacity+2),
				uint64(rng.IntN(8))<<60 | uint64(rng.IntN(3))<<32, rng.Uint64()}[rng.IntN(5)]
			binary.LittleEndian.PutUint64(r.data[i:], word)
		}
		want := slow(0)
		got := r.candidate(0)
		for got >= 0 && got != want { // it may find more
			if h, ok := r.head(got); ok && h.kind <= KindExtension && r.plausible(got, h) {
				break
			}
			got = r.candidate(got + 8)
		}
		if got != want {
			t.Fatalf("%x: the first candidate is at %d, want %d", r.data, got, want)
		}
		if want >= 0 {
			found++
		}
	}
	if found < 1000 {
		t.Errorf("only %d had one", found)
	}
}
