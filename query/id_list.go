package query

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"example.com/ledger/internal/kernel"
)

// An idList tests an ID against a list. Testing each word by itself would also accept mixtures of the
// listed IDs, so that only finds candidates. Unlike a key table, it may be shared by goroutines.
type idList struct {
	first    int     // the column of the ID's first word
	words    []*tree // each word has one of the listed values; the most selective comes first
	stored   map[string]bool
	opposite bool

	used   int           // the words that are not padding in all listed IDs
	hashes kernel.Bitmap // of those words
	loose  bool          // a scan may also accept a few other IDs
}

// idIn returns the condition that the columns from first on hold one of the IDs.
func idIn(first int, ids [][]uint64, opposite bool) *tree {
	if len(ids) == 0 {
		return allOf(nil, !opposite)
	}
	s := &idList{first: first, stored: make(map[string]bool, len(ids)), opposite: opposite}
	values := make([]set, len(ids[0]))
	for _, id := range ids {
		var stored []byte
		for i, word := range id {
			values[i] = append(values[i], span{word, word})
			if word != 0 {
				s.used = max(s.used, i+1)
			}
			stored = binary.LittleEndian.AppendUint64(stored, word)
		}
		s.stored[string(stored)] = true
	}
	s.hashes = foldedBitmap(len(ids), func(i int) []uint64 { return ids[i][:s.used] })
	for i, x := range slices.Backward(values) {
		s.words = append(s.words, wordIn(first+i, set(nil).or(x), false))
	}
	padding := func(t *tree) int { return int(bit(t.set.has(0))) }
	slices.SortStableFunc(s.words, func(a, b *tree) int {
		return cmp.Or(padding(a)-padding(b), len(b.set)-len(a.set))
	})
	t := &tree{op: opIDs, ids: s}
	if !opposite {
		t.sieve = s.words[0]
	}
	return t
}

// under is tree.under for t, which holds s.
func (s *idList) under(t *tree, known func(col int) (span, bool)) *tree {
	for _, word := range s.words {
		if b, ok := known(word.col); ok && word.set.against(b) == none {
			return allOf(nil, !s.opposite)
		}
	}
	return t
}

// match reports whether the condition holds for a record in row form.
func (s *idList) match(f *Filter, rec []byte) bool {
	return s.stored[string(f.s.MemberOf(s.first).Bytes(rec))] != s.opposite
}

// keepHashes clears the bits of the records whose ID has none of the list's hashes. One word of a counter in decimal
// digits has few values, so it may leave many candidates.
func (b *block) keepHashes(s *idList, m []uint64) {
	columns := make([][]uint64, 0, idSizeMax/wordSize)
	for w := range s.used {
		columns = append(columns, b.values64(s.first+w))
	}
	for i, candidates := range m {
		var kept uint64
		for ; candidates != 0; candidates &= candidates - 1 {
			place := bits.TrailingZeros64(candidates)
			var folded uint64
			for _, column := range columns {
				folded = fold(folded, column[64*i+place])
			}
			at := s.hashes.Position(folded)
			kept |= s.hashes.Words[at/64] >> (at % 64) & 1 << place
		}
		m[i] = kept
	}
}

// idsInto is evalInto for a list of IDs.
func (b *block) idsInto(s *idList, m, among []uint64, depth int) {
	if s.loose { // the list of a join is too long for one word to rule out much
		kernel.FillMask(m, b.n)
	} else {
		b.evalInto(s.words[0], m, nil, depth)
	}
	for i, wanted := range among {
		m[i] &= wanted
	}
	if !isZero(m) {
		b.keepHashes(s, m)
	}
	if s.loose {
		return
	}
	var stored [idSizeMax]byte
	for i, candidates := range m {
		for ; candidates != 0; candidates &= candidates - 1 {
			row := 64*i + bits.TrailingZeros64(candidates)
			for w := range s.words {
				binary.LittleEndian.PutUint64(stored[wordSize*w:], b.values64(s.first + w)[row])
			}
			if !s.stored[string(stored[:wordSize*len(s.words)])] {
				m[i] &^= candidates & -candidates
			}
		}
		if s.opposite {
			m[i] ^= 1<<min(64, b.n-64*i) - 1
		}
	}
}

// sift moves lo to the first window in which the part may have an ID that the condition demands. Most
// parts have none, and then their other columns are neither read nor checked.
func (c *cursor) sift() error {
	sieve := c.left.sieve
	for i := 0; sieve == nil && c.left.op == opAnd && i < len(c.left.kids); i++ {
		sieve = c.left.kids[i].sieve
	}
	if sieve == nil || c.lo == c.hi {
		return nil
	}
	if err := c.b.open(c.g, []int{sieve.col}); err != nil {
		return err
	}
	for c.lo < c.hi {
		end := c.b.windowEnd(c.lo, c.hi)
		c.b.load(c.lo, end)
		if !isZero(c.b.eval(sieve)) {
			break
		}
		c.lo = end
	}
	return nil
}
