package query

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"math/bits"
	"slices"
	"time"

	"example.com/ledger/internal/base/memo"
	"example.com/ledger/stream"
)

// A query of one account or symbol searches only its own records, which takes a third of the time of a search of all.
// But it finds those records by reading a whole column, each time. So the first such query only notes its wish for marks,
// and the second one begins them. If that fails, the fourth tries again, and then the eighth.

// searchTimePerRecord is an upper estimate for a search of all records.
const searchTimePerRecord = 2 * time.Microsecond

// A markWish counts the filtered queries that have lacked the marks of one search.
type markWish struct {
	use  *memo.Use
	name memo.Name
}

// wishFor returns the wish for some marks. It has a Use of its own, so no writer stores it in the stream's folder.
func wishFor(ctx context.Context, marks memo.Name) markWish {
	marks.Key = sha256.Sum256(append(marks.Key[:], "wish"...))
	return markWish{memo.From(memo.With(ctx, &memo.Use{Memo: memo.From(ctx).Memo})), marks}
}

// isDue counts a query, and reports whether that query should begin the marks. A query with a time limit, as on a
// server, never risks its answer for them.
func (w markWish) isDue(ctx context.Context, s markSearch) bool {
	if slices.ContainsFunc(s.snapshots(), func(v *stream.Snapshot) bool { return len(v.Tiered()) > 0 }) {
		return false
	}
	var earlier uint64
	w.use.Find(w.name, func(value []byte) bool {
		earlier, _ = binary.Uvarint(value)
		return true
	})
	count := earlier + 1
	isDue := count > 1 && bits.OnesCount64(count) == 1
	needed := time.Duration(s.streams[0].q.storedRecords()) * searchTimePerRecord
	if deadline, isLimited := ctx.Deadline(); isDue && isLimited && time.Until(deadline) < needed {
		return false
	}
	w.save(count)
	return isDue
}

func (w markWish) save(count uint64) { w.use.Save(w.name, 0, binary.AppendUvarint(nil, count)) }
