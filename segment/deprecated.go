package segment

import (
	"example.com/ledger/schema"
)

// Raw returns a field, or TimeField, as bytes: value i is little-endian at base[i*stride:], and base ends with the last
// value. The column's checksum is verified first. base is read-only and has the lifetime of a Column. Each call unpacks
// a packed column into a new buffer. Raw panics if there is no such field.
//
// Deprecated: Use Values, which reads packed columns without copying them.
func (seg Segment) Raw(field int) (base []byte, stride int, kind schema.Kind, err error) {
	v, err := seg.unpacked(field)
	return v.base, v.stride, v.kind, err
}
