package packed

import "unsafe"

// Words are four neighbouring words of 8 bytes of up to 256 records: first each record's first
// one, then each one's second. With vectors columns are cut out of them faster than out of the
// records, field by field.
type Words [4][256]uint64

// Load copies the first four words of each of n records, which begin stride bytes apart. It
// does nothing and reports false where the machine has no vectors for that, or n is no multiple
// of 32.
func (w *Words) Load(src []byte, stride, n int) bool {
	if !fast || n%32 != 0 || n == 0 {
		return false
	}
	_, _ = w[0][n-1], src[(n-1)*stride+31] // all that is touched below
	return loadFast(w, &src[0], stride, n)
}

// Column copies the field of size bytes at offset at of the n records' words to dst, its
// values close together.
func (w *Words) Column(dst []byte, at, size, n int) {
	src := w[at/8][:n]
	if size == 8 {
		copy(dst, unsafe.Slice((*byte)(unsafe.Pointer(&src[0])), 8*n))
		return
	}
	_ = dst[n*size-1]
	narrowFast(&dst[0], &src[0], at%8*8, size, n)
}
