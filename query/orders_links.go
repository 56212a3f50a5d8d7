package query

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// An order's row depends only on the records that its IDs link. This file finds those, and replays them.

// seqSpace has the sequence numbers by which fills name orders. The other spaces are those of package orders.
const seqSpace = 2

// links returns the links among the records of the run. ok is false if other records may matter too, or if equal IDs
// are not stored as equal values.
func (r *orderRun) links() (_ links, ok bool) {
	own := newLinkedStream(r.q)
	ok = true
	for i, n := range r.own.names {
		isUnread := n.table == orders.ClientIDs && !r.IsReports && !r.HoldsStates
		if n.words > 0 && !isUnread {
			field := linkField{Member: n.Member, words: n.words, space: n.table, linksEmpty: i == 0 && !n.Kind.IsID()}
			own.fields = append(own.fields, field)
			ok = ok && !r.own.recodes(n.Name, r.names[n.table].Field.Name)
		}
	}
	if r.fills == nil {
		return links{[]linkedStream{own}, r.q.budget}, ok
	}
	fills := newLinkedStream(r.fills.q)
	fills.isLeaf = true
	for _, n := range r.fills.names {
		field := linkField{Member: n.Member, words: n.words, space: n.table}
		if r.BySeq {
			field.space, field.linksEmpty = seqSpace, n.party == makerParty
		} else {
			ok = ok && !r.fills.recodes(n.Name, r.names[n.table].Field.Name)
		}
		fills.fields = append(fills.fields, field)
	}
	if r.BySeq {
		seq := linkField{Member: seqMember, words: 1, space: seqSpace, linksEmpty: true}
		if saved := r.opening.part(orders.Origin{}); saved != nil {
			seq.original, seq.present = saved.original, saved.present
		}
		own.fields = append(own.fields, seq)
	}
	l := links{[]linkedStream{own, fills}, r.q.budget}
	// Unless both streams are sorted, the place of a fill among the requests depends on all records before it.
	return l, ok && !slices.ContainsFunc(l.snapshots(), func(v *stream.Snapshot) bool {
		isSorted, _ := TimesSorted(v) // false after an error
		return !isSorted
	})
}

// hasAllRecords reports whether no record of the run's streams was dropped or compacted, unless the opening stands for it.
func (r *orderRun) hasAllRecords() bool {
	lacksSome := func(v *stream.Snapshot) bool { return len(v.Dropped()) > 0 || v.Horizon() > 0 }
	return !slices.ContainsFunc(r.q.snapshots(), lacksSome) &&
		(r.fills == nil || !slices.ContainsFunc(r.fills.q.snapshots(), lacksSome))
}

// replayPicked returns a finished run of some records, among which are all that are linked to any of them. The error is
// errUnmarked if other records may change its rows.
func (r *orderRun) replayPicked(ctx context.Context, p picks) (*orderRun, error) {
	if !r.IsReports && r.HasKinds {
		var clears []recordPlace
		clearing := r.upToEnd(r.q).Where(oneOf(r.own.kind.Codes, uint8(shapes.Clear)))
		if err := clearing.appendPlaces(ctx, &clears); err != nil {
			return nil, err
		}
		p = p.or(picksOf(len(p), clears))
	}
	attempt := *r // a replay that lacks records may find a disorder that a later one does not
	f, err := attempt.pass(ctx, func(f *orderRun) error {
		f.table.KeepsHistory = true
		f.own.q.pick(p, 0)
		if f.fills != nil {
			f.fills.q.pick(p, len(r.q.snapshots()))
		}
		return nil
	})
	if err == nil && r.IsReports && !f.table.IsSelfContained() {
		err = errUnmarked
	}
	if err == nil {
		err = f.finish(ctx)
	}
	if err != nil {
		f.mem.Reset()
		return nil, err
	}
	return f, nil
}

// appendPlaces appends the selected records.
func (q *Query) appendPlaces(ctx context.Context, places *[]recordPlace) error {
	return q.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
		for i := range rows.n {
			*places = append(*places, recordPlace{rows.Stream(i), rows.Seq(i)})
		}
		return nil
	})
}

// A periodTail has the records from the start of a query's period on. An order without such a record cannot concern
// the query. Any other order may, because a fill that it lacks may lie within the period.
type periodTail struct {
	where   Pred
	records int
	most    int // that are worth linking
	// isSmall means that linking the records is cheaper than any use of marks, or spares requests to a bucket.
	isSmall bool
}

func (t periodTail) isFew() bool { return t.records <= t.most }

func (l links) tailOf(ctx context.Context, where *tree) periodTail {
	since, _ := where.times()
	from, _ := (&plan{where: where}).seqs()
	t := periodTail{where: And(Ge("ts", since), Ge("seq", from)), records: math.MaxInt, most: l.few()}
	if since == math.MinInt64 && from == 0 {
		return t
	}
	t.records = l.count(ctx, t.where)
	local, isTiered := 0, false
	for _, v := range l.snapshots() {
		local += int(min(v.End()-v.First(), math.MaxInt32/2))
		isTiered = isTiered || len(v.Tiered()) > 0
	}
	if isTiered {
		t.most = max(t.most, local)
	}
	t.isSmall = t.isFew() && (isTiered || t.records < markedLeast)
	return t
}

// count returns how many records of the first stream a condition selects, or math.MaxInt if they cannot be read.
func (l links) count(ctx context.Context, where Pred) int {
	result, err := new(*l.streams[0].q).Where(where).Run(ctx, Count())
	if err != nil {
		return math.MaxInt
	}
	n, _ := result.At(0, 0).Int64()
	return int(min(n, math.MaxInt))
}
