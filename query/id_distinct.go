package query

import (
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/format/exact"
)

// distinctIDs counts each group's different IDs, in tables of all pairs of an ID and a group.
func (r *revisit) distinctIDs() (err error) {
	prefix, words := r.varyingWords()
	width := len(words) + int(bit(r.g.len() > 1))
	d := r.byValue(r.g.workers, words...)
	tables := make([]*keytable.Table, d.workers)
	counts := make([][]uint32, d.workers)
	for i := range tables {
		tables[i] = keytable.New(width, nil, r.mem)
		if d.shards > 0 {
			tables[i] = keytable.NewShard(width, nil, r.mem)
		}
		defer tables[i].Free()
		if counts[i], err = budget.Make[uint32](r.mem, r.g.table.Len()); err != nil {
			return err
		}
	}
	d.empty = func(i int) {
		countPairs(counts[i], tables[i], len(words), isZero(prefix))
		tables[i].Reset()
	}
	if err := r.insertPairs(d, tables, words, width); err != nil {
		return err
	}
	err = parallel.Each(r.ctx, len(tables), len(tables), func(_ parallel.Worker, i int) error {
		tables[i].FreeIndex()
		d.empty(i)
		return nil
	})
	for group := range r.g.len() {
		var sum int64
		for _, own := range counts {
			sum += int64(own[group])
		}
		r.a.values[group] = intValue(exact.Of(sum), 0)
	}
	return err
}

// countPairs counts the pairs of each group. Their IDs have a number of words.
func countPairs(counts []uint32, pairs *keytable.Table, words int, mayBeNull bool) {
	if len(counts) == 1 && !mayBeNull {
		counts[0] += uint32(pairs.Len())
		return
	}
	for key := range slices.Chunk(pairs.Rows(), pairs.Stride()) {
		if mayBeNull && isZero(key[:words]) { // dropping no ID here is cheaper than testing each record
			continue
		}
		var group uint64
		if len(key) > words {
			group = key[words]
		}
		counts[group]++
	}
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
func (r *revisit) insertPairs(d division, tables []*keytable.Table, words []*term, width int) error {
	var cols []int
	for _, word := range words {
		cols = word.columns(cols)
	}
	ids, allKeys := make([][]uint32, len(tables)), make([][][]uint64, len(tables))
	for i := range allKeys {
		allKeys[i] = make([][]uint64, width)
	}
	return r.pass(d, cols, func(h *hashAggregation, all batch) (int, error) {
		var groups []uint32
		keys := allKeys[h.worker]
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
		return len(groups), tables[h.worker].Insert(keys, sized(&ids[h.worker], len(groups)))
	})
}
