package query

import (
	"context"
	"slices"

	"example.com/ledger/internal/keytable"
)

// A join by an ID keeps a row for nearly every right record. If the left side selects few records, it is cheaper to
// read their IDs first, and to pass over the right records that have other ones.

const (
	// rightPerListed is how many right records there must be for each left one whose ID is listed.
	rightPerListed = 8
	// scannedPerRight is how many left records can be scanned again in the time that one right record saves.
	scannedPerRight = 32
	// listedIDsMax limits the left records, and listedBytes is the memory that each may take.
	listedIDsMax = 1 << 17
	listedBytes  = 512
)

// A joinedID is a pair of IDs that must be equal.
type joinedID struct {
	left, right column
	key         int // the place of its first word among the keys
}

func (j *joinPlan) dropKeys(from, to int) {
	j.keys = slices.Delete(j.keys, from, to)
	j.fields = slices.Delete(j.fields, 1+from, 1+to)
}

// fitIDs removes from the keys the words that all IDs share, and narrows the right side to the IDs that where selects.
func (j *joinPlan) fitIDs(ctx context.Context, q *Query, where *tree, mem *Budget) {
	if len(j.idPairs) == 0 {
		return
	}
	left, right := q.survey(where.beforeJoin()), j.right.survey(j.right.pred.node().bound)
	if left.records == 0 || right.records == 0 {
		return
	}
	for _, id := range slices.Backward(j.idPairs) {
		used := max(left.usedKind(id.left), right.usedKind(id.right))
		j.dropKeys(id.key+wordCount(used), id.key+wordCount(id.left.kind))
		id.left.kind, id.right.kind = used, used
		if prefix := left.prefix(id.left); slices.Equal(prefix, right.prefix(id.right)) {
			j.dropKeys(id.key, id.key+len(prefix))
		}
	}
	selected := right.estimate(ctx)
	most := min(selected/rightPerListed, listedIDsMax, mem.Limit()/16/listedBytes)
	if left.records > selected*scannedPerRight || left.estimate(ctx) > most {
		return
	}
	id := j.idPairs[0]
	ids, ok := left.listIDs(ctx, id.left, int(most), mem)
	if !ok || mem.Reserve(int64(len(ids))*listedBytes) != nil {
		return
	}
	if len(ids) == 0 {
		// Any ID will do. An empty list would replace the condition on seq, which decides what gaps are reported.
		ids = append(ids, slices.Repeat([]uint64{1}, wordCount(id.right.kind)))
	}
	listed := idIn(id.right.id, ids, false)
	listed.ids.loose = true
	isListed := listed.ids.tree()
	j.right.Where(isListed.pred())
	right.where = combine(opAnd, []*tree{right.where, isListed})
	j.listed = max(int64(len(ids)), right.estimate(ctx))
}

// listIDs returns the different IDs of the selected records. It is false if it cannot read them all, or if there
// are more than most records.
func (x survey) listIDs(ctx context.Context, id column, most int, mem *Budget) ([][]uint64, bool) {
	cols, keys := make([]int, wordCount(id.kind)), make([][]uint64, wordCount(id.kind))
	for i := range cols {
		cols[i] = id.id + i
	}
	table := keytable.New(len(keys), nil, mem)
	defer table.Free()
	var numbers []uint32
	complete := x.each(ctx, cols, func(b *block, sel []uint32, n int) bool {
		for i, col := range cols {
			keys[i] = sized(&keys[i], n)
			b.copyColumn(signed64(keys[i]), col, 0, sel)
		}
		most -= n
		return most >= 0 && table.Insert(keys, sized(&numbers, n)) == nil
	})
	if !complete {
		return nil, false
	}
	return slices.Collect(slices.Chunk(slices.Clone(table.Rows()), len(keys))), true
}
