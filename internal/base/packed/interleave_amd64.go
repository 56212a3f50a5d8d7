//go:build !purego

package packed

// These kernels make records out of columns, which is the reverse of Words. A record is taken as words of 8 bytes:
// narrow columns are first joined into columns of words, and then four of those are written at once. Each kernel takes
// a positive multiple of InterleaveStep records, and only where Interleaves is true.

// Interleaves reports whether the machine has the vectors for Count, Join and Interleave.
func Interleaves() bool { return fast }

// Count fills words with the numbers from first on.
func Count(words []uint64, first uint64) { countAVX2(&words[0], first, len(words)) }

// Join puts values of 1, 2 or 4 bytes into words, at the byte offset at. Of each word, only the bits of keep remain.
func Join(words []uint64, values []byte, at, size int, keep uint64) {
	src, shift := &values[:len(words)*size][0], uint64(8*at)
	switch size {
	case 1:
		join8AVX2(&words[0], src, shift, keep, len(words))
	case 2:
		join16AVX2(&words[0], src, shift, keep, len(words))
	default:
		join32AVX2(&words[0], src, shift, keep, len(words))
	}
}

// Interleave copies word i of each column to dst[i*stride:], for n records.
func Interleave(dst []byte, stride int, columns *[4][]byte, n int) {
	first := func(c int) *byte { return &columns[c][:8*n][0] }
	interleaveAVX2(&dst[:(n-1)*stride+32][0], stride, first(0), first(1), first(2), first(3), n)
}
