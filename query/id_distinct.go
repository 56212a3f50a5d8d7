package query

import (
	"slices"

	"example.com/ledger/internal/keytable"
)

// distinctIDs counts each group's different IDs, in tables of all pairs of an ID and a group.
func (r *revisit) distinctIDs() error {
	prefix, words := r.varyingWords()
	width := len(words) + int(bit(r.g.len() > 1))
	tables := make([]*keytable.Table, r.q.reserveShares(r.total, width, r.mem))
	for i := range tables {
		tables[i] = keytable.New(width, nil, r.mem)
		defer tables[i].Free()
	}
	if err := r.insertPairs(tables, words, width); err != nil {
		return err
	}
	for group := range r.a.values {
		r.a.values[group] = intValue(int192{}, 0)
	}
	mayBeNull := isZero(prefix)
	for _, pairs := range tables {
		for key := range slices.Chunk(pairs.Rows(), width) {
			if mayBeNull && isZero(key[:len(words)]) { // dropping no ID here is cheaper than testing each record
				continue
			}
			var group uint64
			if width > len(words) {
				group = key[len(words)]
			}
			r.a.values[group].num[0]++
		}
	}
	return nil
}

// varyingWords returns the beginning that all the IDs share, and their words between that and the padding.
func (r *revisit) varyingWords() (prefix []uint64, words []*term) {
	first := r.a.words[0]
	if first.op != xField {
		return nil, r.a.words
	}
	c := column{id: first.col, kind: r.q.s.MemberOf(first.col).Kind}
	if !c.mayBePadded() {
		return nil, r.a.words
	}
	read := r.q.survey(r.g.p.where)
	c.kind = read.usedKind(c)
	prefix = read.prefix(c)
	return prefix, r.a.words[len(prefix):wordCount(c.kind)]
}

// insertPairs reads the records again. If keys are wider than words, they end with the group.
func (r *revisit) insertPairs(tables []*keytable.Table, words []*term, width int) error {
	ids := make([][]uint32, len(tables))
	splitter := keytable.NewSplitter(len(tables), width, func(share int, keys [][]uint64) error {
		return tables[share].Insert(keys, sized(&ids[share], len(keys[0])))
	})
	defer splitter.Close()
	var cols []int
	for _, word := range words {
		cols = word.columns(cols)
	}
	keys := make([][]uint64, width)
	err := r.pass(cols, func(h *hashAggregation, all batch) (int, error) {
		var groups []uint32
		for i, word := range words {
			valid, v := h.evaluate([2]*term{word}, all)
			groups, keys[i] = valid.ids, append(keys[i][:0], v[0].narrow[:len(valid.ids)]...)
		}
		if width > len(words) {
			column := sized(&keys[len(words)], len(groups))
			for i, group := range groups {
				column[i] = uint64(group)
			}
		}
		return len(groups), splitter.Add(keys)
	})
	if err != nil {
		return err
	}
	return splitter.Close()
}
