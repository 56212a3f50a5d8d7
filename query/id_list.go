package query

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"
)

// An idList tests an ID against a list. Testing each word by itself would also accept mixtures of the
// listed IDs, so that only finds candidates. Unlike a key table, it may be shared by goroutines.
type idList struct {
	first    int     // the column of the ID's first word
	words    []*tree // each word has one of the listed values; the most selective comes first
	stored   map[string]bool
	opposite bool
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
			stored = binary.LittleEndian.AppendUint64(stored, word)
		}
		s.stored[string(stored)] = true
	}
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

// idsInto sets the bits of the window's records for which s holds.
func (b *block) idsInto(s *idList, m []uint64, depth int) {
	b.evalInto(s.words[0], m, nil, depth)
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
