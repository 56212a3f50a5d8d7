package query

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// An orderOpening continues from a checkpoint. The saved records stand in for the earlier ones of each snapshot, and
// all other orders that had begun by then are known to be closed.
type orderOpening struct {
	orders, fills []carriedPart
}

// A carriedPart maps the records of a snapshot to those of a savedPart.
type carriedPart struct {
	*savedPart
	first, end stream.Seq // of the substitutes, which are the first of the saved records
}

// original returns the number that the stream has given a record. p may be nil.
func (p *carriedPart) original(seq uint64) uint64 {
	if p == nil || stream.Seq(seq) >= p.end {
		return seq
	}
	return uint64(p.Seqs[stream.Seq(seq)-p.first])
}

// part returns the part of a record, or nil. o may be nil.
func (o *orderOpening) part(at orders.Origin) *carriedPart {
	if o == nil {
		return nil
	}
	parts := o.orders
	if at.IsFill {
		parts = o.fills
	}
	if at.Stream >= len(parts) { // the set has grown
		return nil
	}
	return &parts[at.Stream]
}

// checkOpening refuses a checkpoint that does not belong to the run. now describes the run's own end.
func (r *orderRun) checkOpening(fills *Query, now savedOrders) error {
	had := r.o.From.saved
	switch {
	case len(had.Fills) > 0 && fills == nil:
		return fmt.Errorf("%w: it was saved with a stream of fills", ErrCheckpoint)
	case len(had.Fills) == 0 && fills != nil:
		return fmt.Errorf("%w: it was saved without a stream of fills", ErrCheckpoint)
	}
	if err := checkParts(r.q, had.Orders, now.Orders); err != nil {
		return err
	}
	if fills != nil {
		if err := checkParts(fills, had.Fills, now.Fills); err != nil {
			return fmt.Errorf("%w (fills)", err)
		}
	}
	switch {
	case had.Rules != now.Rules:
		return fmt.Errorf("%w: it was saved with other fields, meanings or options (%.200q, now %q)", ErrCheckpoint,
			had.Rules, now.Rules)
	case had.Naming != roles.Unstated && r.BySeq != (had.Naming == roles.BySeq):
		return fmt.Errorf("%w: it was saved when the fills named their orders in another way", ErrCheckpoint)
	case had.Partial && r.o.OnMissing == nil:
		return fmt.Errorf("%w: it was saved with --partial, and lacks records; give --partial again", ErrCheckpoint)
	case r.o.Until != nil && *r.o.Until <= had.Latest:
		return fmt.Errorf("%w: it includes records from --until on; use an earlier one", ErrCheckpoint)
	}
	return nil
}

func checkParts(q *Query, had, now []savedPart) error {
	if len(had) == 0 || len(had) > len(now) {
		return fmt.Errorf("%w: it has the orders of another stream", ErrCheckpoint)
	}
	for i, p := range had {
		v := q.snapshots()[i]
		switch last := ChecksumBefore(v, p.End); {
		case p.Stream != now[i].Stream:
			return fmt.Errorf("%w: it has the orders of another stream", ErrCheckpoint)
		case p.End > now[i].End:
			return fmt.Errorf("%w: it includes records up to %d, but the query ends at %d", ErrCheckpoint, p.End,
				now[i].End)
		case last != 0 && p.Last != 0 && last != p.Last:
			return fmt.Errorf("%w: the stream was rewound: record %d has changed", ErrCheckpoint, p.End-1)
		case !p.fits(v):
			return fmt.Errorf("%w: its records do not fit the stream", ErrCheckpoint)
		}
	}
	return nil
}

func (p *savedPart) fits(v *stream.Snapshot) bool {
	if p.Schema < 1 || p.Schema > v.Versions().Len() || len(p.Uses) != len(p.Seqs) {
		return false
	}
	for i, seq := range p.Seqs {
		if seq >= p.End || (i > 0 && seq <= p.Seqs[i-1]) {
			return false
		}
	}
	return len(p.Rows) == len(p.Seqs)*v.Versions().Version(p.Schema).Schema.Width()
}

// resume puts the records of OrderOptions.From into the snapshots.
func (r *orderRun) resume(fills *Query) (err error) {
	had := &r.o.From.saved
	// A late report or a bust may concern an order that was closed, so reports keep their stored history.
	keepsStored := r.IsReports || r.HoldsStates
	r.opening, r.HasOpening = new(orderOpening), true
	r.IsOpeningWhole = !keepsStored && !had.Partial && !had.LacksStarts
	if r.opening.orders, err = substitute(r.q, had.Orders, keepsStored); err != nil || fills == nil {
		return err
	}
	r.opening.fills, err = substitute(fills, had.Fills, keepsStored)
	return err
}

func substitute(q *Query, saved []savedPart, keepsStored bool) (parts []carriedPart, _ error) {
	for i := range saved {
		p, v := &saved[i], q.snapshots()[i]
		end := p.End
		if keepsStored {
			end = min(end, endOfGaps(v, end))
		}
		count, _ := slices.BinarySearch(p.Seqs, end)
		s := v.Versions().Version(p.Schema).Schema
		if err := v.Substitute(end, s, p.Rows[:count*s.Width()]); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrIncomplete, err)
		}
		parts = append(parts, carriedPart{savedPart: p, first: end - stream.Seq(count), end: end})
	}
	return parts, nil
}

// endOfGaps returns the end of the last gap that begins before a record, or 0.
func endOfGaps(v *stream.Snapshot, before stream.Seq) stream.Seq {
	end := v.Horizon()
	for _, gap := range v.Dropped() {
		if gap.From < before {
			end = max(end, gap.To)
		}
	}
	return end
}

// sideOf returns where a record is, and why it was saved.
func (o *orderOpening) sideOf(at orders.Origin) (orders.OpeningSides, recordUse) {
	p := o.part(at)
	if p == nil || stream.Seq(at.Seq) >= p.End {
		return orders.AfterOpening, 0
	}
	i, isSaved := slices.BinarySearch(p.Seqs, stream.Seq(p.original(at.Seq)))
	if !isSaved {
		return orders.BeforeOpening, 0
	}
	if p.Uses[i] == asContext {
		return orders.BeforeOpening, asContext
	}
	return orders.BeforeOpening | orders.InOpening, p.Uses[i]
}
