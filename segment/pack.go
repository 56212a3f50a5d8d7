package segment

import (
	"encoding/binary"
	"math/bits"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/schema"
	"github.com/klauspost/crc32"
)

// pack makes a packed file of the rows, but for its header. It returns the footer's offset,
// or 0 where no column is worth packing: then the image has plain ones, to be finished.
//
// A block's values are packed while they are in the cache, each column's to the place that it
// would have as a plain one.
func (w *Writer) pack(m Meta, geo Geometry, rows []byte, h *heads) (footer int64) {
	var all [columnsMax]move
	var packings [columnsMax]packing
	moves, n := movesOf(&all, m.Schema), int(geo.Count)
	w.block = grown(w.block, packed.Block*storedWidth(m.Schema, Columns))
	block := w.block
	for c := range moves {
		v := &moves[c]
		v.to, block = block[:packed.Block*v.size], block[packed.Block*v.size:]
		packings[c] = newPacking(w.image[geo.Offset(c):], n, v.size)
	}
	for at := 0; at < n; at += packed.Block {
		k := min(packed.Block, n-at)
		disk.PaceMemory(k * geo.Width)
		pullAll(moves, rows[at*geo.Width:][:k*geo.Width], geo.Width, h)
		for c := range moves {
			packings[c].add(&moves[c], k)
		}
	}
	footer, saves := int64(HeaderSize), false
	for c := range moves {
		p, v := &packings[c], &moves[c]
		info := ColumnInfo{Min: v.span.min, Max: v.span.max, Packed: p.end > 0, Size: int64(p.end)}
		if !info.Packed {
			info.Size = alignUp(int64(n) * int64(v.size))
		}
		footer, saves = footer+info.Size, saves || info.Packed
		w.columns[c] = info
	}
	if saves && footer <= footerAtMax {
		w.join(packings[:len(moves)], geo, rows, moves)
		w.footer = Footer{Meta: m, Count: geo.Count, Columns: w.columns[:len(moves)]}
		w.footer.Append(w.image[:footer])
		return footer
	}
	for c := range moves {
		moves[c].to = w.image[geo.Offset(c):]
		w.columns[c].Packed, w.columns[c].Size = false, 0
	}
	pullAll(moves, rows, geo.Width, nil)
	return 0
}

// join moves the packed columns to where the ones before them end, and pulls the plain ones
// out of the rows once more.
func (w *Writer) join(packings []packing, geo Geometry, rows []byte, moves []move) {
	columns, plain, rest := w.columns[:len(moves)], moves[:0], w.image[HeaderSize:]
	for c := range columns {
		if columns[c].Packed {
			copy(rest, packings[c].room[:packings[c].end])
		} else {
			v := moves[c]
			v.to = rest
			plain = append(plain, v)
		}
		rest = rest[columns[c].Size:]
	}
	pullAll(plain, rows, geo.Width, nil)
	rest = w.image[HeaderSize:]
	for c := range columns {
		to := rest[:columns[c].Size]
		if !columns[c].Packed {
			clear(to[int(geo.Count)*plain[0].size:])
			plain = plain[1:]
		}
		columns[c].CRC = crc32.ChecksumIEEE(to)
		rest = rest[len(to):]
	}
}

// A packing is a column that is packed block by block.
type packing struct {
	room  []byte // nine tenths of the plain column: what takes more isn't worth packing
	end   int    // of the blocks in it, after the directory; 0 when there was no room
	entry []byte // of the next block, and what follows it
}

// newPacking begins to pack n values of size bytes to where to begins.
func newPacking(to []byte, n, size int) packing {
	p := packing{room: to[:n*size*9/10]}
	if end := int(directorySize(uint64(n))); end <= len(p.room) {
		p.end, p.entry = end, p.room[:end]
		clear(p.entry)
	}
	return p
}

// add packs the next block, which has n values in v.to, and room there for as many as a
// whole one.
func (p *packing) add(v *move, n int) {
	s := empty(v.kind)
	s.extend(v.to, n, v.kind)
	v.span.widen(s.min, s.max, v.kind == schema.U64)
	width := packed.Width(bits.Len64(uint64(s.max-s.min)), 8*v.size)
	end := p.end + packed.Size(width)
	if p.end == 0 || end > len(p.room) {
		p.end = 0
		return
	}
	le := binary.LittleEndian
	le.PutUint64(p.entry[offBlockMin:], uint64(s.min))
	le.PutUint64(p.entry[offBlockMax:], uint64(s.max))
	le.PutUint32(p.entry[offBlockAt:], uint32(p.end/alignment))
	p.entry[offBlockWidth] = uint8(width)
	for at := n * v.size; at < packed.Block*v.size; at += v.size {
		putValue(v.to[at:], s.min, v.size)
	}
	packed.Pack(p.room[p.end:], v.to, uint64(s.min), width, 8*v.size)
	p.end, p.entry = end, p.entry[blockEntry:]
}
