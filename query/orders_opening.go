package query

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// An orderOpening continues from a checkpoint. The saved records stand in for the included ones of each snapshot, and
// all other orders among those are known to be closed.
type orderOpening struct {
	orders, fills []carriedPart
	unsure        map[orders.Place]bool // see findUnsure
}

// A carriedPart maps the records of a snapshot to those of a savedPart.
type carriedPart struct {
	*savedPart
	includes journal.Ranges
	runs     []carriedRun
	// seen is the first record that may belong to a dropped order, although the checkpoint does not know that.
	seen stream.Seq
}

// A carriedRun has the substitutes for one range of records.
type carriedRun struct {
	from       stream.Seq // of the range
	first, end stream.Seq
	index      int // of the first one in savedPart.Seqs
}

// original returns the number that the stream has given a record. p may be nil.
func (p *carriedPart) original(seq uint64) uint64 {
	if run, ok := p.runOf(stream.Seq(seq)); ok {
		return uint64(p.Seqs[run.index+int(stream.Seq(seq)-run.first)])
	}
	return seq
}

// present returns the number that a record has in the snapshot. ok is false if the record is hidden.
func (p *carriedPart) present(original uint64) (_ uint64, ok bool) {
	for _, run := range p.runs {
		if run.from <= stream.Seq(original) && stream.Seq(original) < run.end {
			i, isSaved := slices.BinarySearch(p.Seqs, stream.Seq(original))
			return uint64(run.first) + uint64(i-run.index), isSaved
		}
	}
	return original, true
}

// marked describes the checkpoint for marks. p may be nil.
func (p *carriedPart) marked() (base markedBase) {
	if p == nil {
		return base
	}
	base.cut, base.facts = p.End, fmt.Sprint(p.includes, p.Uses)
	for _, run := range p.runs {
		base.replaced = base.replaced.or(set{{uint64(run.from), uint64(run.end) - 1}})
	}
	base.concerned = func() set {
		saved := make([]recordPlace, len(p.Seqs))
		for i, original := range p.Seqs {
			seq, _ := p.present(uint64(original))
			saved[i].seq = stream.Seq(seq)
		}
		return picksOf(1, saved)[0].or(set{{uint64(p.seen), math.MaxUint64}})
	}
	return base
}

// runOf returns the run of saved records that contains a sequence number. isSubstitute is false if there is none. p may
// be nil.
func (p *carriedPart) runOf(seq stream.Seq) (_ carriedRun, isSubstitute bool) {
	if p == nil {
		return carriedRun{}, false
	}
	for _, run := range p.runs {
		if run.first <= seq && seq < run.end {
			return run, true
		}
	}
	return carriedRun{}, false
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
func (r *orderRun) checkOpening(ctx context.Context, fills *Query, now savedOrders) error {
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
	case !r.continuesRules(had.Rules, now.Rules) && !r.continuesRules(had.Rules, r.describeRules(fills, had)):
		return fmt.Errorf("%w: it was saved with other fields, meanings or options (%.200q, now %q)", ErrCheckpoint,
			had.Rules, now.Rules)
	case had.Naming != roles.Unstated && r.BySeq != (had.Naming == roles.BySeq):
		return fmt.Errorf("%w: it was saved when the fills named their orders in another way", ErrCheckpoint)
	case had.Partial && r.o.OnMissing == nil:
		return fmt.Errorf("%w: it was saved with --partial, and lacks records; give --partial again", ErrCheckpoint)
	}
	return r.checkUntil(ctx, fills)
}

// checkUntil refuses an opening that includes records from OrderOptions.Until on. An older file has only the time of
// its last record, so the records are asked too.
func (r *orderRun) checkUntil(ctx context.Context, fills *Query) error {
	if r.o.Until == nil || r.o.Cut.isKept() {
		return nil
	}
	had := &r.o.From.saved
	latest, err := r.latestIncluded(ctx, fills, had)
	if err == nil && *r.o.Until <= max(latest, had.Latest) {
		return fmt.Errorf("%w: it includes records from --until on; use an earlier one", ErrCheckpoint)
	}
	return err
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
	for i := 0; r.keepsStored() && i < len(r.opening.orders); i++ {
		p := &r.opening.orders[i]
		p.seen = p.End
		if had.IDs != nil {
			p.seen = openingEnds(had.IDs.Seen).end(i)
		}
	}
	if err == nil && fills != nil {
		r.opening.fills, err = substitute(fills, had.Fills, r.keepsStored())
	}
	if err == nil && had.IDs != nil && goneUntil > math.MinInt64 {
		r.opening.unsure, err = r.findUnsure(ctx, had.IDs, goneUntil)
	}
	return err
}

// substitute puts the saved records into the snapshots of q. With keepsStored, they only fill the gaps.
func substitute(q *Query, saved []savedPart, keepsStored bool) (parts []carriedPart, _ error) {
	for i := range saved {
		p := carry(&saved[i], q.snapshots()[i], keepsStored)
		if err := p.showIn(q.snapshots()[i]); err != nil {
			return nil, err
		}
		parts = append(parts, p)
	}
	return parts, nil
}

// carry returns where the saved records of a part stand in a snapshot.
func carry(saved *savedPart, v *stream.Snapshot, keepsStored bool) carriedPart {
	p := carriedPart{savedPart: saved, includes: saved.included(), seen: math.MaxUint64}
	replaced := p.includes
	if keepsStored {
		replaced = goneWithin(v, p.includes)
	}
	for _, part := range replaced {
		from, end := stream.Seq(part.From), stream.Seq(part.To)
		first, _ := slices.BinarySearch(p.Seqs, from)
		last, _ := slices.BinarySearch(p.Seqs, end)
		p.runs = append(p.runs, carriedRun{from: from, first: end - stream.Seq(last-first), end: end, index: first})
	}
	return p
}

// showIn puts the saved records into a snapshot. p may be nil.
func (p *carriedPart) showIn(v *stream.Snapshot) error {
	if p == nil {
		return nil
	}
	s := v.Versions().Version(p.Schema).Schema
	for _, run := range p.runs {
		rows := p.Rows[run.index*s.Width():][:int(run.end-run.first)*s.Width()]
		if err := v.Substitute(run.from, run.end, s, rows); err != nil {
			return fmt.Errorf("%w: %w", ErrIncomplete, err)
		}
	}
	return nil
}

// goneWithin returns those of some records that were dropped, lost or compacted.
func goneWithin(v *stream.Snapshot, records journal.Ranges) (gone journal.Ranges) {
	all := journal.Ranges{}.Add(0, uint64(v.Horizon()))
	for _, gap := range v.Dropped() {
		all = all.Add(uint64(gap.From), uint64(gap.To))
	}
	stored := journal.Ranges(all.Gaps(0, math.MaxUint64))
	for _, part := range records {
		gone = append(gone, stored.Gaps(part.From, part.To)...)
	}
	return gone
}

// sideOf returns where a record is, and why it was saved.
func (o *orderOpening) sideOf(at orders.Origin) (orders.OpeningSides, recordUse) {
	p := o.part(at)
	if p == nil || !p.includes.Has(at.Seq) {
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
