package query

import (
	"context"
	"slices"
)

// A join by an ID keeps a row for nearly every right record. If the left side selects few records, it is cheaper to
// read their IDs first, and to pass over the right records that have other ones.

const (
	// rightPerListed is how many right records there must be for each left one whose ID is listed.
	rightPerListed = 4
	// scannedPerRight is how many left records can be scanned again in the time that one right record saves.
	scannedPerRight = 32
	// listedIDsMax limits the left records, and listedBytes is the memory that each may take.
	listedIDsMax = 1 << 20
	listedBytes  = 128
	// exactIDsMax is the longest list whose words are kept as sets, so that the bounds of a part can rule out more.
	exactIDsMax = 1 << 12
	// scannedPerLookup is how many right records can be scanned in the time that the index takes for one ID.
	scannedPerLookup = 128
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
	if left.records > selected*scannedPerRight {
		return
	}
	expected := left.estimate(ctx)
	if expected > most {
		return
	}
	id := j.idPairs[0]
	size := wordCount(id.left.kind)
	ids, ok := left.listIDs(ctx, id.left, int(expected), int(most))
	if !ok || mem.Reserve(int64(len(ids)/size)*listedBytes) != nil {
		return
	}
	if len(ids) == 0 {
		// Any ID will do. An empty list would replace the condition on seq, which decides what gaps are reported.
		ids = slices.Repeat([]uint64{1}, size)
	}
	isListed := looseIDs(id.right.id, size, ids, right.records)
	j.right.Where(isListed.pred())
	right.where = combine(opAnd, []*tree{right.where, isListed})
	j.leftIDs = len(ids) / size
	j.listed = max(int64(j.leftIDs), right.estimate(ctx))
}

// looseIDs returns a condition that holds for some IDs of size words, and for a few others. It is for a scan of so many
// records.
func looseIDs(first, size int, ids []uint64, records int64) *tree {
	count := len(ids) / size
	if count <= exactIDsMax {
		list := idIn(first, slices.Collect(slices.Chunk(ids, size)), false).ids
		list.loose = true
		return list.tree()
	}
	list := hashedIDs(first, size, ids)
	if records > int64(count)*scannedPerLookup {
		list.keys = ids
	}
	return list.tree()
}

// listIDs returns the words of the selected records' IDs, one ID after another. It is false if it cannot read them all,
// or if there are more than most records.
func (x survey) listIDs(ctx context.Context, id column, expected, most int) ([]uint64, bool) {
	cols := make([]int, wordCount(id.kind))
	for i := range cols {
		cols[i] = id.id + i
	}
	size := len(cols)
	ids := make([]uint64, 0, (expected+expected/4)*size)
	var words []int64
	complete := x.each(ctx, cols, func(b *block, sel []uint32, n int) bool {
		end := len(ids)
		ids = slices.Grow(ids, n*size)[:end+n*size]
		for i, col := range cols {
			b.copyColumn(sized(&words, n), col, 0, sel)
			for k, word := range words[:n] {
				ids[end+k*size+i] = uint64(word)
			}
		}
		return len(ids) <= most*size
	})
	return ids, complete
}
