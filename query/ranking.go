package query

import (
	"math"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/exact"
)

// A ranking finds the keys of the groups in which a term has its largest values. Its memory depends on the number
// of keys that it looks for, and not on the number of groups. It can forget a group at any time: if the group
// returns with a larger value, the smaller ones do not matter.
//
// Groups rank by their largest value, and equal ones by their lower key, as in Top.
type ranking struct {
	term    *term
	null    exact.Int // the value that ranks like null
	keys    []column  // the words of a key
	idWords []int     // those that are parts of IDs
	size    int       // the number of groups to find
	mem     *Budget

	// table has the best groups so far, and up to as many others. Its keys are sort words: see sortWord.
	table *keytable.Table
	// last is the group of rank size when the table was last pruned. Its key is nil until then.
	last rank

	// The values of the window are in vector, or in estimate once some have needed more than 64 bits.
	wide     bool
	vector   vector
	estimate estimate

	queued  [][]uint64  // the keys of records that rank before last, by word
	values  []exact.Int // of the same records
	columns [][]uint64  // scratch
	key     []uint64    // scratch
	at, ids []uint32    // scratch

	mask, tied, early []uint64 // scratch
}

// A rank is the place of a group in a ranking.
type rank struct {
	value exact.Int
	key   []uint64
}

// compare is negative if r comes first.
func (r rank) compare(o rank) int {
	if c := o.value.Cmp(r.value); c != 0 {
		return c
	}
	return slices.Compare(r.key, o.key)
}

// lowest ranks after every value that a term can have.
var lowest = exact.Int{0, 0, 1 << 63}

// queuedMin is the least number of records that are added to the table together.
const queuedMin = 64

func newRanking(p *plan, a *boundAgg, size int) *ranking {
	r := &ranking{term: a.argument, null: lowest, keys: p.keys, idWords: idWordsOf(p.by), size: size,
		mem: p.mem.Step()}
	if a.adds() {
		r.null = exact.Int{} // the sum of no values
	}
	r.table = keytable.New(len(r.keys), lowest[:], r.mem)
	r.queued = make([][]uint64, len(r.keys))
	r.columns = make([][]uint64, len(r.keys))
	r.key = make([]uint64, len(r.keys))
	return r
}

// sortWord converts word c of a key so that keys sort like lists of unsigned numbers. It is its own inverse.
func (r *ranking) sortWord(c int, word uint64) uint64 {
	if slices.Contains(r.idWords, c) {
		return bits.ReverseBytes64(word)
	}
	return order(word, r.keys[c].kind.Signed())
}

// bound returns the largest value in the cursor's part, if its footer has it.
func (r *ranking) bound(c *cursor) (exact.Int, bool) {
	field := r.boundedField()
	if field == nil {
		return exact.Int{}, false
	}
	z, ok := c.known(field.col)
	signed := field.kind.Signed()
	if r.term.op == xNegate {
		return exact.FromBits(order(z.lo, signed), signed).Neg(), ok
	}
	return exact.FromBits(order(z.hi, signed), signed), ok
}

// boundedField returns the field without nulls that the term is or negates, or else nil.
func (r *ranking) boundedField() *term {
	t := r.term
	if t.op == xNegate {
		t = t.a
	}
	if !t.stored() {
		return nil
	}
	return t
}

// excludes reports whether the bounds of the cursor's part show that all its records rank after the last group.
func (r *ranking) excludes(c *cursor) bool {
	if r.last.key == nil {
		return false
	}
	largest, ok := r.bound(c)
	if !ok {
		return false
	}
	if largest != r.last.value {
		return largest.Cmp(r.last.value) < 0
	}
	return !slices.Contains(r.idWords, 0) && c.bound(r.keys[0].id).lo > r.last.key[0]
}

// arrange puts the parts with the largest values first, so that excludes rules out most of the others. Parts in
// a bucket stay in order, because each of their footers would take a request.
func (r *ranking) arrange(c *cursor, parts []part) {
	if r.boundedField() == nil || slices.ContainsFunc(parts, func(p part) bool { return p.Remote() }) {
		return
	}
	largest := make(map[uint64]exact.Int, len(parts))
	for i := range parts {
		c.enter(&parts[i])
		largest[uint64(parts[i].First)], _ = r.bound(c) // without a bound, any place is right
	}
	slices.SortStableFunc(parts, func(a, b part) int { return largest[uint64(b.First)].Cmp(largest[uint64(a.First)]) })
}

// add considers the selected records of the window.
func (r *ranking) add(b *block, sel []uint32) error {
	contenders, valueAt := r.contenders(b, sel)
	if len(contenders) == 0 {
		return nil
	}
	for c, k := range r.keys {
		r.columns[c] = b.packed64(k.id, sel)
	}
	// Where values rise, as times do, the window's last records rule out the others.
	for _, i := range slices.Backward(contenders) {
		value, ok := valueAt(int(i))
		if !ok {
			value = r.null
		}
		if r.last.key != nil && value.Cmp(r.last.value) < 0 {
			continue
		}
		if err := r.consider(value, i); err != nil {
			return err
		}
	}
	return r.flush()
}

// contenders returns the positions of the values that may rank before the last group's, and a function that
// returns a value unless it is null.
func (r *ranking) contenders(b *block, sel []uint32) ([]uint32, func(int) (exact.Int, bool)) {
	if r.wide && r.last.key != nil {
		r.estimate = b.estimate(r.term, sel, 0)
		return r.estimatedContenders(), r.estimate.exact
	}
	r.vector = b.compute(r.term, sel, 0)
	v := &r.vector
	r.wide = v.wide != nil
	n := v.len()
	mask := sized(&r.mask, kernel.Words(n))
	least, fits := r.last.value.Int64()
	if r.last.key == nil || !fits || r.wide || v.null != nil && r.nullContends() {
		kernel.FillMask(mask, n)
	} else {
		kernel.InRange(mask, v.narrow, uint64(least), math.MaxInt64-uint64(least))
		if kernel.Count(mask, n) > n/sparseStride {
			r.clearLaterTies(mask, v.narrow, b.packed64(r.keys[0].id, sel))
		}
	}
	r.at = kernel.Select(r.at[:0], mask, n)
	return r.at, v.exact
}

// nullContends reports whether a null may rank before the last group.
func (r *ranking) nullContends() bool { return r.null.Cmp(r.last.value) >= 0 }

// clearLaterTies clears the bits of the records that have the last group's value, and a higher first word of the key.
func (r *ranking) clearLaterTies(mask, values, firstWords []uint64) {
	if slices.Contains(r.idWords, 0) {
		return
	}
	tied, early := sized(&r.tied, len(mask)), sized(&r.early, len(mask))
	kernel.InRange(tied, values, r.last.value[0], 0)
	kernel.InRange(early, firstWords, r.sortWord(0, 0), r.last.key[0])
	for i := range mask {
		mask[i] &^= tied[i] &^ early[i]
	}
}

// estimatedContenders is contenders for r.estimate.
func (r *ranking) estimatedContenders() []uint32 {
	least, _ := r.term.around(r.last.value)
	nulls := r.nullContends()
	r.at = r.at[:0]
	for i, x := range r.estimate.values {
		if x >= least || nulls && math.IsNaN(x) {
			r.at = append(r.at, uint32(i))
		}
	}
	return r.at
}

// consider queues selected record i, unless it ranks after the last group.
func (r *ranking) consider(value exact.Int, i uint32) error {
	for c, column := range r.columns {
		r.key[c] = r.sortWord(c, column[i])
	}
	if r.last.key != nil && r.last.compare(rank{value, r.key}) <= 0 {
		return nil
	}
	r.queue(rank{value, r.key})
	if len(r.values) < max(queuedMin, 2*r.size) {
		return nil
	}
	return r.flush()
}

func (r *ranking) queue(x rank) {
	for c, word := range x.key {
		r.queued[c] = append(r.queued[c], word)
	}
	r.values = append(r.values, x.value)
}

// flush adds the queued records to the table, and prunes it once it has twice the groups that are needed.
func (r *ranking) flush() error {
	if err := r.insert(); err != nil {
		return err
	}
	if r.table.Len()/2 < r.size {
		return nil
	}
	return r.prune()
}

func (r *ranking) insert() error {
	ids := sized(&r.ids, len(r.values))
	if err := r.table.Insert(r.queued, ids); err != nil {
		return err
	}
	for i, id := range ids {
		largest := (*exact.Int)(r.table.Value(id))
		if r.values[i].Cmp(*largest) > 0 {
			*largest = r.values[i]
		}
	}
	r.values = r.values[:0]
	for c := range r.queued {
		r.queued[c] = r.queued[c][:0]
	}
	return nil
}

// prune keeps the first size groups of the table, if it has more.
func (r *ranking) prune() error {
	if r.table.Len() <= r.size {
		return nil
	}
	if err := r.queueBest(); err != nil {
		return err
	}
	r.table.Free()
	r.table = keytable.New(len(r.keys), lowest[:], r.mem)
	return r.insert()
}

// queueBest queues the first size groups of the table, and sets last. The table is of no use after that.
//
// The values, cut off at 64 bits, decide for most groups. Only those at the border have to be sorted.
func (r *ranking) queueBest() error {
	r.table.FreeIndex()
	words, err := budget.Make[uint64](r.mem, r.table.Len())
	if err != nil {
		return err
	}
	defer budget.Free(r.mem, words)
	for id := range words {
		words[id] = saturated(r.rankOf(uint64(id)).value)
	}
	border := nth(words, len(words)-r.size)
	tied := words[:0]
	for id := range uint64(r.table.Len()) {
		group := r.rankOf(id)
		switch word := saturated(group.value); {
		case word > border:
			r.queue(group)
		case word == border:
			tied = append(tied, id)
		}
	}
	slices.SortFunc(tied, func(a, b uint64) int { return r.rankOf(a).compare(r.rankOf(b)) })
	var last rank
	for _, id := range tied[:r.size-len(r.values)] {
		last = r.rankOf(id)
		r.queue(last)
	}
	r.last = rank{last.value, slices.Clone(last.key)}
	return nil
}

func (r *ranking) rankOf(id uint64) rank {
	return rank{exact.Int(r.table.Value(uint32(id))), r.table.Key(uint32(id))}
}

// saturated returns the order number of the int64 that is nearest to x.
func saturated(x exact.Int) uint64 {
	n, fits := x.Int64()
	switch {
	case fits:
		return order(uint64(n), true)
	case x.Sign() < 0:
		return 0
	}
	return math.MaxUint64
}

// condition returns one that holds for all records of the groups in the table. It tests only keys, so it selects
// other groups whole or not at all.
func (r *ranking) condition() *tree {
	var leaves []*tree
	for c, k := range r.keys {
		var values set
		for id := range uint32(r.table.Len()) {
			x := order(r.sortWord(c, r.table.Key(id)[c]), k.kind.Signed())
			values = append(values, span{x, x})
		}
		test := leaf(k.id, k.kind, values.or(nil))
		if k.id == colSeq {
			return test // it selects one record of each snapshot, and needs no column
		}
		leaves = append(leaves, test)
	}
	return combine(opAnd, leaves)
}
