package importer

import "encoding/binary"

// A packed is a run of records without what all of them have: most fields of a venue's
// records are 0, or change little within a few thousand. It is several times as fast as
// compressing, and takes a third of the records' room.
type packed struct {
	first   []byte // the first record
	differ  []int  // offsets of the words of four bytes that differ in some record
	records int
}

// packRecords appends the words of records that differ to b. Records' width is a multiple of 8.
func packRecords(b, records []byte, width int) ([]byte, packed) {
	le := binary.LittleEndian
	p := packed{first: append([]byte(nil), records[:width]...), records: len(records) / width}
	for word := 0; word < width; word += 8 {
		first, differ := le.Uint64(records[word:]), uint64(0)
		for at := word; at < len(records); at += width {
			differ |= le.Uint64(records[at:]) ^ first
		}
		if uint32(differ) != 0 {
			p.differ = append(p.differ, word)
		}
		if differ>>32 != 0 {
			p.differ = append(p.differ, word+4)
		}
	}
	for ; len(records) > 0; records = records[width:] {
		for _, at := range p.differ {
			b = le.AppendUint32(b, le.Uint32(records[at:]))
		}
	}
	return b, p
}

// size returns how many bytes packRecords has appended.
func (p *packed) size() int { return 4 * len(p.differ) * p.records }

// unpack appends the records to dst.
func (p *packed) unpack(dst, b []byte) []byte {
	for range p.records {
		at := len(dst)
		dst = append(dst, p.first...)
		for _, word := range p.differ {
			copy(dst[at+word:at+word+4], b)
			b = b[4:]
		}
	}
	return dst
}
