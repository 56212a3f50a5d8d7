package query

import (
	"errors"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// snapshots are all that the query reads.
func (q *Query) snapshots() []*stream.Snapshot {
	if q.several != nil {
		return q.several
	}
	return []*stream.Snapshot{q.v}
}

// of returns the query of one of several snapshots.
func (q *Query) of(i int) *Query {
	if q.several == nil {
		return q
	}
	one := *q
	one.v, one.several, one.place = q.several[i], nil, metafile.InStream(i)
	if i < len(q.env.pins) {
		one.Where(Lt("seq", q.env.pins[i]))
	}
	if i < len(q.after) {
		one.Where(Ge("seq", q.after[i]))
	}
	one.picked = nil
	for _, p := range q.picked {
		one.Where(hasSeqIn(p[i]))
	}
	return &one
}

// placed returns a range that is gone with the snapshot that it is of, if there are several.
func (q *Query) placed(d *stream.DroppedError) *stream.DroppedError {
	if q.place == "" {
		return d
	}
	return &stream.DroppedError{From: d.From, To: d.To, Reason: d.Reason + q.place}
}

// errSpread: a group whose first or last record is asked for has records in several
// snapshots, so it can't be found by number.
var errSpread = errors.New("query: a group is in several snapshots")

// ordered reports whether the plan wants a first or a last record by number.
func (p *plan) ordered() bool {
	for _, x := range p.accumulators {
		if x.op == accFirst || x.op == accLast {
			return true
		}
	}
	return false
}

// turnTo prepares a worker for a part of one of the query's snapshots.
func (w *worker) turnTo(q *Query, snapshot uint32) error {
	if snapshot == w.groups.snapshot {
		return nil
	}
	err := w.direct.flush()
	w.groups.snapshot, w.b.ranksBefore = snapshot, 0
	for _, v := range q.several[:snapshot] {
		w.b.ranksBefore += uint64(v.End())
	}
	return err
}

// rank orders record i of the segment among all records: by snapshot, and then by number.
func (b *block) rank(i int) uint64 {
	if b.copied {
		return 0
	}
	return b.ranksBefore + b.g.SeqAt(i)
}

// checkHomes notes the current snapshot as the home of new groups, and fails if one of ids has another.
func (g *groups) checkHomes(ids []uint32) (err error) {
	if g.homes, err = budget.Move(g.mem, g.homes, g.table.Len()-len(g.homes)); err != nil {
		return err
	}
	for len(g.homes) < g.table.Len() {
		g.homes = append(g.homes, g.snapshot)
	}
	for _, id := range ids {
		if g.homes[id] != g.snapshot {
			return errSpread
		}
	}
	return nil
}

// storedRecords returns the number of records in the query's snapshots, with those in any gaps.
func (q *Query) storedRecords() (n int64) {
	for _, v := range q.snapshots() {
		n += int64(v.End() - v.Oldest())
	}
	return n
}
