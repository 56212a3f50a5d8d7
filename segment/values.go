package segment

import (
	"unsafe"

	"example.com/ledger/internal/base/lease"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
)

// Values are one field of the records of a Segment, for code that takes any kind and
// any layout. They live, and fault, as a Column does, and any number of goroutines may
// read them.
type Values struct {
	base   []byte // from value 0 to the end of the last
	stride int    // from a value to the next, bytes; 0 if they are packed
	n      int
	kind   schema.Kind
	packed *packedColumn
	lo     int // value 0 in the packed column
	lease  *lease.Lease

	converted bool // the values are stored in the kind source, or are constant if source is 0
	source    schema.Kind
	constant  int64
}

// Values returns a field, or TimeField. The first use of a file's column checks its
// CRC, in time proportional to the file. It panics if there is no such field.
func (seg Segment) Values(field int) (Values, error) {
	if seg.m != nil {
		return seg.projectedValues(field)
	}
	v := Values{kind: kindOf(seg.s, field), n: seg.n, lease: seg.lease}
	if err := seg.Check(field); err != nil {
		return Values{kind: v.kind}, err
	}
	if seg.v != nil {
		if v.packed = seg.v.column(field + 1); v.packed != nil {
			v.lo = seg.lo
			return v, nil
		}
	}
	if v.base, v.stride = seg.bytes(field); v.n == 0 {
		v.base = nil
		return v, nil
	}
	v.base = v.base[:(v.n-1)*v.stride+v.kind.Size()]
	return v, nil
}

// Len returns the number of values.
func (v *Values) Len() int { return v.n }

// Kind returns what the values are.
func (v *Values) Kind() schema.Kind { return v.kind }

// At returns value i, 0 ≤ i < Len: sign-extended to 64 bits if its kind is signed, and
// of a U64 its bit pattern. It panics outside.
func (v *Values) At(i int) int64 {
	if eager {
		v.lease.Must()
	}
	if v.converted {
		return v.convertedAt(i)
	}
	if v.packed != nil {
		return v.unpack(i)
	}
	return v.kind.Int(v.base[i*v.stride:])
}

func (v *Values) unpack(i int) int64 {
	if uint(i) >= uint(v.n) {
		panic(errIndex)
	}
	return v.packed.at(v.lo + i)
}

// Slice returns the values' own bytes, little-endian, without copying them. It is false
// where they are packed, don't stand close together, or not where the machine loads them from: Copy
// does for all. The bytes must not be written to.
func (v *Values) Slice() ([]byte, bool) {
	v.lease.Must()
	if v.packed != nil || v.converted {
		return nil, false
	}
	size := v.kind.Size()
	if v.n > 0 && (v.stride != size || uintptr(unsafe.Pointer(&v.base[0]))%uintptr(size) != 0) {
		return nil, false
	}
	return v.base, true
}

// Copy fills dst with the values from lo on, close together and little-endian. dst has
// room for a whole number of them and begins where they may be stored: at a multiple of
// their size. It panics if there are fewer.
func (v *Values) Copy(dst []byte, lo int) {
	v.lease.Must()
	if len(dst) == 0 {
		return
	}
	if v.converted {
		v.copyConverted(dst, lo)
		return
	}
	size := v.kind.Size()
	if v.packed != nil {
		if n := len(dst) / size; lo < 0 || lo+n > v.n {
			panic(errIndex)
		}
		v.packed.copyTo(dst, v.lo+lo)
		return
	}
	if v.stride == size {
		copy(dst, v.base[lo*size : len(v.base) : len(v.base)][:len(dst)])
		return
	}
	pull(dst, v.base[lo*v.stride:], v.stride, len(dst)/size, size)
}

// Packed reports whether the values are packed, in blocks that Block returns.
func (v *Values) Packed() bool { return v.packed != nil && !v.converted }

// BlockEnd returns where the block of packed values ends that has value i, at most Len.
func (v *Values) BlockEnd(i int) int {
	return min(v.n, i+packed.Block-(v.lo+i)%packed.Block)
}

// Block returns the block of packed values that has value i. It is for package query.
func (v *Values) Block(i int) packed.View {
	v.lease.Must()
	if uint(i) >= uint(v.n) {
		panic(errIndex)
	}
	return v.packed.view((v.lo + i) / packed.Block)
}
