package query

import (
	"cmp"
	"encoding/binary"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/schema"
)

// An idList tests an ID against a list. Testing each word by itself would also accept mixtures of the
// listed IDs, so that only finds candidates. Unlike a key table, it may be shared by goroutines.
type idList struct {
	first    int             // the column of the ID's first word
	words    []*tree         // each word that must be read has one of the listed values; the most selective comes first
	stored   map[string]bool // nil in a list of hashedIDs
	keys     []uint64        // the words of each ID in turn, for the index; nil if a scan is cheaper than a lookup
	opposite bool

	size   int                          // the words of an ID
	shared [idSizeMax / wordSize]uint64 // the values of those that need not be read

	used   int           // the words that are not padding in all listed IDs
	hashes kernel.Bitmap // of those words
	loose  bool          // a scan may also accept a few other IDs
}

// idIn returns the condition that the columns from first on hold one of the IDs.
func idIn(first int, ids [][]uint64, opposite bool) *tree {
	if len(ids) == 0 {
		return allOf(nil, !opposite)
	}
	s := &idList{first: first, stored: make(map[string]bool, len(ids)), opposite: opposite, size: len(ids[0])}
	values := make([]set, len(ids[0]))
	var stored []byte
	for k, id := range ids {
		stored = stored[:0]
		for i, word := range id {
			if k == 0 || word != ids[k-1][i] {
				values[i] = append(values[i], span{word, word})
			}
			if word != 0 {
				s.used = max(s.used, i+1)
			}
			stored = binary.LittleEndian.AppendUint64(stored, word)
		}
		if !s.stored[string(stored)] {
			s.stored[string(stored)] = true
			s.keys = append(s.keys, id...)
		}
	}
	s.hashes = foldedBitmap(len(ids), func(i int) []uint64 { return ids[i][:s.used] })
	for i, x := range slices.Backward(values) {
		s.words = append(s.words, wordIn(first+i, set(nil).or(x), false))
	}
	padding := func(t *tree) int { return int(bit(t.set.has(0))) }
	slices.SortStableFunc(s.words, func(a, b *tree) int {
		return cmp.Or(padding(a)-padding(b), len(b.set)-len(a.set))
	})
	return s.tree()
}

// hashedIDs returns a loose list that has only the hashes of some IDs, and the bounds of each of their size words. Such
// a list is small, and quick to build.
func hashedIDs(first, size int, ids []uint64) *idList {
	s := &idList{first: first, size: size, loose: true}
	for word := size - 1; word >= 0; word-- {
		bounds := span{ids[word], ids[word]}
		for i := word; i < len(ids); i += size {
			bounds = span{min(bounds.lo, ids[i]), max(bounds.hi, ids[i])}
		}
		if bounds.hi != 0 {
			s.used = max(s.used, word+1)
		}
		s.words = append(s.words, &tree{op: opIn, col: first + word, kind: schema.U64, set: set{bounds}})
	}
	s.hashes = foldedBitmap(len(ids)/size, func(i int) []uint64 { return ids[i*size:][:s.used] })
	return s
}

func (s *idList) tree() *tree {
	t := &tree{op: opIDs, ids: s}
	if !s.opposite && !s.loose {
		t.sieve = s.words[0]
	}
	return t
}

// under is tree.under for t, which holds s. A word that is the same in all records, such as a prefix or padding, is
// taken from its bounds. One word is always read.
func (s *idList) under(t *tree, known func(col int) (span, bool)) *tree {
	rest := *s
	for _, word := range s.words {
		b, ok := known(word.col)
		if ok && word.set.against(b) == none {
			return allOf(nil, !s.opposite)
		}
		if ok && b.lo == b.hi && len(rest.words) > 1 {
			rest.shared[word.col-s.first] = b.lo
			rest.words = slices.DeleteFunc(slices.Clone(rest.words), func(other *tree) bool { return other == word })
		}
	}
	if len(rest.words) == len(s.words) {
		return t
	}
	return new(rest).tree()
}

// reads reports whether the values of a word come from its column.
func (s *idList) reads(word int) bool {
	return slices.ContainsFunc(s.words, func(t *tree) bool { return t.col == s.first+word })
}

// match reports whether the condition holds for a record in row form.
func (s *idList) match(f *Filter, rec []byte) bool {
	return s.stored == nil || s.stored[string(f.s.MemberOf(s.first).Bytes(rec))] != s.opposite
}

// idCandidates fills m with the records that are worth hashing.
func (b *block) idCandidates(s *idList, m, among []uint64, depth int) {
	word := s.words[0]
	switch {
	case s.loose: // the list of a join is too long for one word to rule out much
		kernel.FillMask(m, b.n)
	case among != nil && kernel.Count(among, b.n)*sparseBytes <= b.n*wordSize:
		kernel.FillMask(m, b.n)
	case word.members != nil && word.members() != nil && !word.members().inverted:
		word.members().bitmap.Test(m, b.values64(word.col)) // its false hits need no check of their own
	default:
		b.evalInto(word, m, nil, depth)
	}
	for i, wanted := range among {
		m[i] &= wanted
	}
}

// hash sets folded to the hashes of some records' IDs. values returns a word of those records.
func (s *idList) hash(folded []uint64, values func(col int) []uint64) {
	first, prefix := 0, uint64(0)
	for ; first < s.used && !s.reads(first); first++ {
		prefix = fold(prefix, s.shared[first])
	}
	fillWith(folded, prefix)
	for w := first; w < s.used; w++ {
		if !s.reads(w) {
			for i, hash := range folded {
				folded[i] = fold(hash, s.shared[w])
			}
			continue
		}
		for i, word := range values(s.first + w)[:len(folded)] {
			folded[i] = fold(folded[i], word)
		}
	}
}

// keepHashes clears the bits of the records whose ID has none of the list's hashes. One word of a counter in decimal
// digits has few values, so it may leave many candidates. It goes word by word, so that cache misses overlap.
func (b *block) keepHashes(s *idList, m []uint64, depth int) {
	b.among = kernel.Select(b.among[:0], m, b.n)
	folded := sized(&b.amongValues[1], len(b.among))
	s.hash(folded, func(col int) []uint64 { return words[uint64](b.takeFew(col, 0)) })
	found := b.maskAt(depth)[:kernel.Words(len(folded))]
	s.hashes.Test(found, folded)
	clear(m)
	for i, hits := range found {
		for ; hits != 0; hits &= hits - 1 {
			row := b.among[64*i+bits.TrailingZeros64(hits)]
			m[row/64] |= 1 << (row % 64)
		}
	}
}

// idsInto is evalInto for a list of IDs.
func (b *block) idsInto(s *idList, m, among []uint64, depth int) {
	const denseShare = 4 // from this part of a window on, hashing all records is cheaper than picking the wanted ones
	isDense := among == nil || denseShare*kernel.Count(among, b.n) > b.n
	if s.loose && isDense && b.n > 0 {
		folded := sized(&b.amongValues[1], b.n)
		s.hash(folded, b.values64)
		s.hashes.Test(m, folded)
		for i, wanted := range among {
			m[i] &= wanted
		}
		return
	}
	b.idCandidates(s, m, among, depth)
	if !isZero(m) {
		b.keepHashes(s, m, depth)
	}
	if s.loose {
		return
	}
	var stored [idSizeMax]byte
	for w, word := range s.shared {
		binary.LittleEndian.PutUint64(stored[wordSize*w:], word)
	}
	for i, candidates := range m {
		for ; candidates != 0; candidates &= candidates - 1 {
			row := 64*i + bits.TrailingZeros64(candidates)
			for _, word := range s.words {
				binary.LittleEndian.PutUint64(stored[wordSize*(word.col-s.first):], b.values64(word.col)[row])
			}
			if !s.stored[string(stored[:wordSize*s.size])] {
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
		k := c.left.kids[i]
		if k.op != opIDs || !c.listsUnsifted {
			sieve = k.sieve
		}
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

const (
	// sieveBits is the logarithm of a bitmap's size for each key, without the rounding up.
	sieveBits = 5
	// cachedSieveBits is the logarithm of the size up to which a bitmap is made sparser than that.
	cachedSieveBits = 19
)

// foldedBitmap returns a bitmap that has the folded words of n keys.
func foldedBitmap(n int, key func(i int) []uint64) kernel.Bitmap {
	length := bits.Len(uint(n)) + sieveBits
	length = max(length, min(length+3, cachedSieveBits))
	b := kernel.Bitmap{Factor: memberHash, Shift: uint(64 - length), Last: 1<<length - 1}
	b.Words = make([]uint64, b.Last/64+1)
	for i := range n {
		var folded uint64
		for _, word := range key(i) {
			folded = fold(folded, word)
		}
		at := b.Position(folded)
		b.Words[at/64] |= 1 << (at % 64)
	}
	return b
}

// fold adds a word to the hash of a key's earlier words.
func fold(hash, word uint64) uint64 { return bits.RotateLeft64(hash*memberHash, 32) + word }

// idMultiplier spreads the words of an ID over the high bits of a product.
const idMultiplier = 0x9e3779b97f4a7c15
