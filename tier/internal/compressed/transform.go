package compressed

// A transform rearranges a block's values before compression. zstd alone suits values that repeat, such as IDs.
// Numbers have high bytes that seldom change, and times and counters have small differences.
type transform byte

// These numbers are stored.
const (
	unchanged   transform = 0
	planes      transform = 1 // the first byte of each value, then each second byte, and so on
	deltaPlanes transform = 2 // planes of the zigzag-encoded differences between 8-byte values
)

// allows reports whether t can be applied to the block.
func (b block) allows(t transform) bool {
	whole := b.width > 1 && b.size%int64(b.width) == 0
	return t == unchanged || t == planes && whole || t == deltaPlanes && whole && b.width == 8
}

// apply returns the transformed values, and leaves them as they are.
func (t transform) apply(values []byte, width int) []byte {
	if t == unchanged {
		return values
	}
	if t == deltaPlanes {
		values = differences(values)
	}
	out, n := make([]byte, len(values)), len(values)/width
	for k := range width {
		plane := out[k*n:][:n]
		for i := range plane {
			plane[i] = values[i*width+k]
		}
	}
	return out
}

// undo fills values from what apply returned.
func (t transform) undo(values, transformed []byte, width int) {
	if t == unchanged {
		copy(values, transformed)
		return
	}
	n := len(values) / width
	for k := range width {
		for i, c := range transformed[k*n:][:n] {
			values[i*width+k] = c
		}
	}
	if t == deltaPlanes {
		accumulate(values)
	}
}

func differences(values []byte) []byte {
	out := make([]byte, len(values))
	last := uint64(0)
	for i := 0; i < len(values); i += 8 {
		v := le.Uint64(values[i:])
		d := int64(v - last)
		le.PutUint64(out[i:], uint64(d<<1^d>>63))
		last = v
	}
	return out
}

// accumulate undoes differences in place.
func accumulate(values []byte) {
	last := uint64(0)
	for i := 0; i < len(values); i += 8 {
		zigzag := le.Uint64(values[i:])
		last += zigzag>>1 ^ -(zigzag & 1)
		le.PutUint64(values[i:], last)
	}
}
