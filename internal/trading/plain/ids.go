package plain

import (
	"cmp"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
)

// A late record of a forgotten order begins a new order, and so does an ID that is used again. Either shows only at the
// end, as an ID that two orders have logged.

// An idLog has the IDs of all orders.
type idLog struct {
	list  budget.PagedList[loggedID]
	count uint32
}

type loggedID struct {
	key      uint64 // of the ID in its scope
	unscoped uint32 // a hash of an OrderID alone; 0 for a ClOrdID
	order    Number
}

func (l *idLog) add(id loggedID) {
	*l.list.At(l.count) = id
	l.count++
}

func (l *idLog) addOrderID(key, id uint64, n Number) {
	l.add(loggedID{key: key, unscoped: uint32(id>>32^id) | 1, order: n})
}

// A bloom is a Bloom filter of hashes, with all bits of a hash in one word.
type bloom []uint64

func newBloom(mem *budget.Budget, words int) (bloom, error) {
	return budget.MakeDense[uint64](mem, 1<<bits.Len(uint(words)))
}

func (f bloom) bitsOf(hash uint64) (word *uint64, mask uint64) {
	return &f[hash>>32&uint64(len(f)-1)], 1<<(hash>>26%64) | 1<<(hash>>20%64) | 1<<(hash>>14%64)
}

// add adds a hash to the filter, and reports whether the filter may have had that hash already.
func (f bloom) add(hash uint64) (mayHaveHad bool) {
	word, mask := f.bitsOf(hash)
	before := *word
	*word = before | mask
	return before&mask == mask
}

func (f bloom) mayHave(hash uint64) bool {
	word, mask := f.bitsOf(hash)
	return *word&mask == mask
}

// keepSharers keeps the orders that share an ID. Two Bloom filters leave only about one ID in a hundred to be sorted.
func (p *Pass) keepSharers() error {
	const idsPerWord, idsPerRepeatedWord = 8, 64
	seen, err := newBloom(p.mem, int(p.ids.count)/idsPerWord)
	if err != nil {
		return err
	}
	repeated, err := newBloom(p.mem, int(p.ids.count)/idsPerRepeatedWord)
	if err != nil {
		return err
	}
	for i := range p.ids.count {
		if key := p.ids.list.At(i).key; seen.add(key) {
			repeated.add(key)
		}
	}
	var ids []loggedID
	for i := range p.ids.count {
		if id := p.ids.list.At(i); repeated.mayHave(id.key) {
			if err := budget.Append(p.mem, &ids, *id); err != nil {
				return err
			}
		}
	}
	slices.SortFunc(ids, func(a, b loggedID) int { return cmp.Compare(a.key, b.key) })
	for i := 1; i < len(ids); i++ {
		if a, b := ids[i-1], ids[i]; a.key == b.key && a.order != b.order {
			p.Keep(a.order)
			p.Keep(b.order)
		}
	}
	return nil
}

// keepNamesakes keeps each order that has the OrderID of a kept order in another scope. An order may have had several
// OrderIDs, so the search is repeated until it adds no order.
func (p *Pass) keepNamesakes() error {
	const nameBytes = 16
	count := p.countKept()
	sieve, err := newBloom(p.mem, count)
	if err != nil {
		return err
	}
	if err := p.mem.Reserve(int64(count) * nameBytes); err != nil {
		return err
	}
	names := make(map[uint32]bool, count)
	for hasGrown := true; hasGrown; {
		hasGrown = false
		for i := range p.ids.count {
			if id := p.ids.list.At(i); id.unscoped != 0 && p.IsKept(id.order) {
				names[id.unscoped] = true
				sieve.add(keytable.Hash(uint64(id.unscoped)))
			}
		}
		for i := range p.ids.count {
			id := p.ids.list.At(i)
			if sieve.mayHave(keytable.Hash(uint64(id.unscoped))) && !p.IsKept(id.order) && names[id.unscoped] {
				p.Keep(id.order)
				hasGrown = true
			}
		}
	}
	return nil
}
