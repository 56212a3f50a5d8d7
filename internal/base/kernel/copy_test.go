package kernel

import (
	"bytes"
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

func TestCopyTwice(t *testing.T) {
	eachForm(func(r *rand.Rand, n int) {
		n = 8*n + r.IntN(8)
		src, seed, at := randomWords[uint8](r, n), r.Uint32(), r.IntN(64)
		a, b := make([]byte, at+n+64), make([]byte, at+n+64)
		want := bytes.Clone(a)
		copy(want[at:], src)
		if got := CopyTwice(a[at:], b[at:], src, seed); got != crc32.Update(seed, castagnoli, src) {
			t.Errorf("%d bytes: wrong sum", n)
		}
		if !bytes.Equal(a, want) || !bytes.Equal(b, want) {
			t.Errorf("%d bytes: wrong copies", n)
		}
	})
}
