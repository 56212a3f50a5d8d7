package kernel

// Widen extends the values of src to 64 bits.
func Widen[T uint8 | uint16 | uint32](dst []uint64, src []T, isSigned bool) {
	n, flip := widenFast(dst[:len(src)], src, isSigned), flipFor[T](isSigned)
	dst = dst[n:len(src)]
	for i, x := range src[n:] {
		dst[i] = uint64(x^flip) - uint64(flip)
	}
}

// Combine sets dst[i] to a[i] op b[i], where op is one of + - & |. dst may be a or b.
func Combine(op byte, dst, a, b []uint64) {
	a, b = a[:len(dst)], b[:len(dst)]
	for i := combineFast(op, dst, a, b); i < len(dst); i++ {
		switch op {
		case '+':
			dst[i] = a[i] + b[i]
		case '-':
			dst[i] = a[i] - b[i]
		case '&':
			dst[i] = a[i] & b[i]
		default:
			dst[i] = a[i] | b[i]
		}
	}
}
