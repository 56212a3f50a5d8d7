package query

import (
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/keytable"
)

// Streams that are worth reconciling have few differences, so the second pass finds few of the records that it
// looks up. A bitmap of the keys with differences rules out most of the others in a fraction of the time.
//
// That saves about half of `reconcile --key trade` of two copies with few differences.

// sievedMax is the number of tuples up to which the bitmap is used. It then takes at most 1 MiB.
const sievedMax = 1 << 18

// A tupleSieve finds the tuples of a batch that a table may have.
type tupleSieve struct {
	bitmap kernel.Bitmap // has no words if every tuple passes
	keys   int           // the leading words of a tuple that the bitmap knows

	folded, mask []uint64   // scratch
	at           []uint32   // scratch
	tuples, own  [][]uint64 // scratch: the result, and its memory
}

func newTupleSieve(table *keytable.Table, keys, width int) *tupleSieve {
	s := &tupleSieve{keys: keys, tuples: make([][]uint64, width), own: make([][]uint64, width)}
	if table.Len() >= sievedMax {
		return s
	}
	s.bitmap = foldedBitmap(table.Len(), func(i int) []uint64 { return table.Key(uint32(i))[:keys] })
	return s
}

// pass returns those of the tuples that the table may have, and their positions. Both are scratch memory.
func (s *tupleSieve) pass(tuples [][]uint64) ([][]uint64, []uint32) {
	n := len(tuples[0])
	mask := sized(&s.mask, kernel.Words(n))
	if s.bitmap.Words == nil {
		kernel.FillMask(mask, n)
		s.at = kernel.Select(s.at[:0], mask, n)
		return tuples, s.at
	}
	folded := sized(&s.folded, n)
	copy(folded, tuples[0])
	for _, column := range tuples[1:s.keys] {
		for i, word := range column {
			folded[i] = fold(folded[i], word)
		}
	}
	s.bitmap.Test(mask, folded)
	s.at = kernel.Select(s.at[:0], mask, n)
	if len(s.at) == 0 {
		return nil, nil
	}
	for c, column := range tuples {
		s.tuples[c] = gatherInto(&s.own[c], column, s.at)
	}
	return s.tuples, s.at
}

// narrow limits the second pass of a side to the first keys of its surplus records, if those are few and are compared
// as they are stored. Unlike the sieve, a condition is tested by several workers. It would change the order in which
// unsorted partitions are merged.
func (c *reconciler) narrow(s *reconcileSide, surplus uint64) {
	const most = 1 << 13
	key, prefix := s.columns[0], c.prefixes[0]
	asStored := key.id >= 0 && s.recodingAt(0) == nil && s.converters[0] == nil
	if !asStored || surplus > most || s.q.several != nil || s.q.workersMax() == 1 {
		return
	}
	var ids [][]uint64
	var numbers set
	for tuple := range uint32(c.counts.Len()) {
		if int64(c.counts.Value(tuple)[0])*s.sign <= 0 {
			continue
		}
		id := make([]uint64, wordCount(s.q.s.MemberOf(key.id).Kind))
		copy(id[copy(id, prefix):wordCount(key.kind)], c.counts.Key(tuple))
		number := order(id[0], key.kind.Signed())
		ids, numbers = append(ids, id), append(numbers, span{number, number})
	}
	if key.kind.IsID() {
		s.q.Where(idIn(key.id, ids, false).pred())
	} else {
		s.q.Where(leaf(key.id, key.kind, numbers.or(nil)).pred())
	}
}
