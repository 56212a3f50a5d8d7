package stream

import (
	"encoding/binary"
	"slices"
	"sync"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
)

// The index has only sealed segments. For the records in memory, lookups build a Bloom filter for each full block. So
// appends pay nothing, and neither does a stream that is never searched.

const (
	filterRecords = 512 // in a block
	filterWords   = 128 // of a block's filter: 16 bits for each record

	// filterAfter is the number of lookups that scan a field first. They take about as long as building its filters,
	// which a short command would not use again.
	filterAfter = 8
)

// idFilters has the filters of a memtable. It is safe for concurrent use.
type idFilters struct {
	mu      sync.Mutex
	byField map[int]fieldFilters // by stored field
}

type fieldFilters struct {
	lookups int // up to filterAfter
	blocks  [][filterWords]uint64
}

// filterBits returns the place of a hash in a filter. All its bits are in one word, so a test reads one cache line.
func filterBits(hash uint64) (word, bits uint64) {
	return hash >> 32 % filterWords, 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63) | 1<<(hash>>18&63)
}

// of returns the filters of a field for the first blocks of a memtable, which may be none. rows are its first records,
// and must be published.
func (f *idFilters) of(s *schema.Schema, field int, rows []byte) [][filterWords]uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byField == nil {
		f.byField = map[int]fieldFilters{}
	}
	own, size := f.byField[field], filterRecords*s.Width()
	if own.lookups < filterAfter {
		own.lookups++
	} else {
		for n := len(own.blocks); n < len(rows)/size; n++ {
			own.blocks = append(own.blocks, filterOf(s, field, rows[n*size:][:size]))
		}
	}
	f.byField[field] = own
	return own.blocks
}

func filterOf(s *schema.Schema, field int, rows []byte) (filter [filterWords]uint64) {
	m := s.MemberOf(field)
	key := make([]uint64, m.Words)
	for rec := range slices.Chunk(rows, s.Width()) {
		switch {
		case m.Kind.IsID():
			id := m.Bytes(rec)
			for i := range key {
				key[i] = binary.LittleEndian.Uint64(id[8*i:])
			}
		case m.Kind.Signed():
			key[0] = uint64(s.Int(rec, field))
		default:
			key[0] = s.Uint(rec, field)
		}
		word, bits := filterBits(index.Hash(field, key...))
		filter[word] |= bits
	}
	return filter
}

// ruledOut returns whether each block of a memtable, up to the end of p, is known to have no record that meets m.
func (p Part) ruledOut(m *index.Match) []bool {
	s, records := p.n.v.stored, int(uint64(p.End)-p.mem.first)
	out := make([]bool, (records+filterRecords-1)/filterRecords)
	for _, term := range m.All {
		for i, isOut := range p.ruledOut(term) {
			out[i] = out[i] || isOut
		}
	}
	for k, term := range m.Any {
		for i, isOut := range p.ruledOut(term) {
			out[i] = isOut && (k == 0 || out[i])
		}
	}
	if len(m.Hashes) == 0 || m.Field >= s.NumFields() {
		return out
	}
	filters := p.mem.ids.of(s, m.Field, p.mem.rows[:records*s.Width()])
	for i := range min(len(filters), len(out)) {
		out[i] = !slices.ContainsFunc(m.Hashes, func(hash uint64) bool {
			word, bits := filterBits(hash)
			return filters[i][word]&bits == bits
		})
	}
	return out
}

// yieldMatching yields the pieces of a part in memory that may meet m. It returns false if yield has.
func (p Part) yieldMatching(m *index.Match, yield func(Part, error) bool) bool {
	piece := p
	for block, isOut := range p.ruledOut(m) {
		if !isOut {
			continue
		}
		piece.End = Seq(p.mem.first) + Seq(block*filterRecords)
		if piece.First < piece.End {
			if !yield(piece, nil) {
				return false
			}
			piece.isFurther = true
		}
		piece.First = max(piece.First, piece.End+filterRecords)
	}
	piece.End = p.End
	return piece.First >= piece.End || yield(piece, nil)
}
