package packed

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"
)

// TestWords cuts every field that can be out of records of every width, and leaves alone
// what follows its values.
func TestWords(t *testing.T) {
	if !fast || runtime.GOARCH != "amd64" {
		t.Skip("no vectors")
	}
	r := rand.New(rand.NewPCG(1, 2))
	var w Words
	for stride := 32; stride <= 144; stride += 8 {
		for _, n := range []int{32, 96, 256} {
			src := make([]byte, (n-1)*stride+32) // the last record ends with its words
			for i := range src {
				src[i] = byte(r.Uint32())
			}
			if !w.Load(src, stride, n) {
				t.Fatalf("%d records of %d bytes are refused", n, stride)
			}
			for _, size := range []int{1, 2, 4, 8} {
				for at := 0; at < 32; at += size {
					want := make([]byte, 0, n*size+1)
					for i := range n {
						want = append(want, src[i*stride+at:][:size]...)
					}
					want = append(want, 0xa5)
					got := slices.Repeat([]byte{0xa5}, n*size+1)
					w.Column(got, at, size, n)
					if !slices.Equal(got, want) {
						t.Fatalf("%d bytes at %d of %d records of %d differ", size, at, n, stride)
					}
				}
			}
		}
	}
	for _, n := range []int{0, 1, 33} {
		if w.Load(make([]byte, 4096), 40, n) {
			t.Errorf("%d records are taken", n)
		}
	}
}
