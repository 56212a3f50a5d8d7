package query

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// An orderOpening continues from a checkpoint. The saved records stand in for the earlier ones of each snapshot, and
// all other orders that had begun by then are known to be closed.
type orderOpening struct {
	orders, fills []carriedPart
	unsure        map[orders.Place]bool // see findUnsure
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
	case !r.continuesRules(had.Rules, now.Rules):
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

// keepsStored reports whether a late report or a bust may concern an order that was closed. Such a run reads the
// stored records before its opening too.
func (r *orderRun) keepsStored() bool { return r.IsReports || r.HoldsStates }

// resume puts the records of OrderOptions.From into the snapshots.
func (r *orderRun) resume(ctx context.Context, fills *Query) (err error) {
	had, goneUntil := &r.o.From.saved, int64(math.MinInt64)
	for _, v := range r.q.snapshots() {
		goneUntil = max(goneUntil, v.GoneUntil(0))
	}
	r.opening, r.HasOpening = new(orderOpening), true
	r.IsOpeningWhole = !r.keepsStored() && !had.Partial && !had.LacksStarts
	r.opening.orders, err = substitute(r.q, had.Orders, r.keepsStored())
	if err == nil && fills != nil {
		r.opening.fills, err = substitute(fills, had.Fills, r.keepsStored())
	}
	if err == nil && had.IDs != nil && goneUntil > math.MinInt64 {
		r.opening.unsure, err = r.findUnsure(ctx, had.IDs, goneUntil)
	}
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
	use := p.useOf(at.Seq)
	if use <= asContext {
		return orders.BeforeOpening, use
	}
	return orders.BeforeOpening | orders.InOpening, use
}

// useOf returns why a record was saved, or 0.
func (p *carriedPart) useOf(seq uint64) recordUse {
	i, isSaved := slices.BinarySearch(p.Seqs, stream.Seq(p.original(seq)))
	if !isSaved {
		return 0
	}
	return p.Uses[i]
}
