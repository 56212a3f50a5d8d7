package query

import (
	"unsafe"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/schema"
)

// A mapping turns keys into places of the table, and back.
type mapping struct {
	direct bool // the only key's bits are the place
	n      int  // keys
	lo     [4]uint64
	size   [4]uint32 // how many values
}

// mappedMax limits the places of a mapping. It may change with each part, which flushes the table.
const mappedMax = 1 << 11

// mapping finds the part's: false if the keys take more than the table has.
func (d *directAggregation) mapping() (m mapping, ok bool) {
	keys := d.p.keys
	if len(keys) == 1 && keys[0].kind.Size() <= 2 {
		return mapping{direct: true}, true
	}
	if len(keys) > len(m.lo) {
		return m, false
	}
	total := uint64(1)
	for i, k := range keys {
		z, known := d.c.known(k.id)
		if !known {
			z = domain(k.kind)
		}
		if z.hi-z.lo >= kernel.TableSize {
			return m, false
		}
		m.lo[i], m.size[i] = z.lo, uint32(z.hi-z.lo+1)
		if total *= uint64(m.size[i]); total > mappedMax {
			return m, false
		}
	}
	m.n = len(keys)
	return m, true
}

// bound returns the places [first, end) that the part's keys can have, if that is known.
func (d *directAggregation) bound(how *mapping) (first, end int) {
	if how.direct {
		k := d.p.keys[0]
		if z, known := d.c.known(k.id); known && !k.kind.Signed() {
			return int(z.lo), int(z.hi) + 1
		}
		return 0, 0
	}
	end = 1
	for _, size := range how.size[:how.n] {
		end *= int(size)
	}
	return 0, end
}

func signed32(v vec) []int32 { return unsafe.Slice((*int32)(v.p), v.n) }

func signed64(v []uint64) []int64 {
	return unsafe.Slice((*int64)(unsafe.Pointer(unsafe.SliceData(v))), len(v))
}

// places returns the place in the table of each selected record.
func (d *directAggregation) places(sel []uint32) []uint16 {
	b, how := d.c.b, &d.how
	if how.direct {
		v := b.packed(d.p.keys[0].id, sel)
		if v.kind.Size() == 2 {
			return words[uint16](v)
		}
		out := d.scratch(v.n, b.size)
		kernel.AppendPlaces(out, words[uint8](v), 0, 0)
		return out
	}
	var out []uint16
	for i, k := range d.p.keys {
		v := b.packed(k.id, sel)
		isSigned := k.kind.Signed()
		base := order(how.lo[i], isSigned) // the bits of the least value
		size := uint16(how.size[i])        // 0 if all of the table: then there's only one key
		if i == 0 {
			out, size = d.scratch(v.n, b.size), 0
		}
		switch k.kind.Size() {
		case 1:
			kernel.AppendPlaces(out, words[uint8](v), uint8(base), size)
		case 2:
			kernel.AppendPlaces(out, words[uint16](v), uint16(base), size)
		case 4:
			kernel.AppendPlaces(out, words[uint32](v), uint32(base), size)
		default:
			kernel.AppendPlaces(out, words[uint64](v), base, size)
		}
	}
	return out
}

func (d *directAggregation) scratch(n, most int) []uint16 {
	if cap(d.gids) < n {
		d.gids = make([]uint16, max(n, most))
	}
	return d.gids[:n]
}

// placeKey returns the key of a place in the table.
func (d *directAggregation) placeKey(place uint16) []uint64 {
	key := d.hash.key
	if d.p.cut != nil {
		key[0] = uint64(d.bucket)
		key = key[1:]
	}
	how := &d.how
	if how.direct {
		switch d.p.keys[0].kind {
		case schema.I8:
			key[0] = uint64(int8(place))
		case schema.I16:
			key[0] = uint64(int16(place))
		default:
			key[0] = uint64(place)
		}
		return d.hash.key
	}
	rest := uint32(place)
	for i := how.n - 1; i >= 0; i-- {
		key[i] = order(how.lo[i]+uint64(rest%how.size[i]), d.p.keys[i].kind.Signed())
		rest /= how.size[i]
	}
	return d.hash.key
}
