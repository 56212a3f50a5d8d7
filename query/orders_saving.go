package query

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// This file begins a run at a checkpoint, and ends it with one. A checkpoint may lie before the end of its streams.
// The later records then show which closed orders are still needed, such as one whose fill is repeated or busted.

// An OrderCut has the first record of each partition that a checkpoint does not include.
type OrderCut struct {
	Orders, Fills []stream.Seq

	// These are set for the kept state: see KeptCut.
	included, leaving partRanges
	doubted           []FillDoubt
}

// isKept reports whether retention saves the checkpoint, which then needs no list of orders. c may be nil.
func (c *OrderCut) isKept() bool { return c != nil && c.included != nil }

// KeptCut returns the cut of a checkpoint that retention saves. A checkpoint of one stream of reports or states
// includes only some ranges of each partition, and never hides another stored record. Any other checkpoint ends at
// cut, which must follow those ranges. leaving has the records that are gone after the drop.
func (keptAPI) KeptCut(cut OrderCut, included, leaving []journal.Ranges) *OrderCut {
	cut.included, cut.leaving = included, leaving
	return &cut
}

// beginCheckpoints takes OrderOptions.From. If the run is to save a checkpoint, the result describes its ends.
func (r *orderRun) beginCheckpoints(ctx context.Context, fills *Query) (ends savedOrders, err error) {
	if r.o.From == nil && r.o.OnEnd == nil {
		return ends, nil
	}
	if r.o.Events != nil || (r.o.OnEnd != nil && r.o.Until != nil && r.o.Cut == nil) {
		return ends, fmt.Errorf("%w: checkpoints cannot be combined with Events, and OnEnd with Until needs Cut",
			ErrInvalid)
	}
	ends = r.describeEnds(fills)
	from := cmp.Or(r.o.From, &OrderCheckpoint{savedOrders{Latest: math.MinInt64}}).saved
	if r.o.From != nil {
		if err := r.checkOpening(ctx, fills, ends); err != nil {
			return ends, err
		}
	}
	if cut := r.o.Cut; cut != nil {
		ends = r.describeCut(fills, cut, from)
	}
	if r.o.OnEnd != nil {
		if ends.Latest, err = r.latestIncluded(ctx, fills, &ends); err != nil {
			return ends, err
		}
	}
	ends.Latest, ends.Partial, ends.LacksStarts = max(ends.Latest, from.Latest), from.Partial, from.LacksStarts
	if r.o.From == nil {
		return ends, nil
	}
	return ends, r.resume(ctx, fills)
}

// describeCut returns a checkpoint without records that ends at a cut, and includes all that an earlier checkpoint
// does.
func (r *orderRun) describeCut(fills *Query, cut *OrderCut, earlier savedOrders) savedOrders {
	ends, hasRanges := cut.Orders, cut.included != nil && r.keepsStored() && fills == nil
	if hasRanges {
		ends = make([]stream.Seq, len(cut.included))
		for i, ranges := range cut.included {
			if len(ranges) > 0 {
				ends[i] = stream.Seq(ranges[len(ranges)-1].To)
			}
		}
	}
	before, fillsBefore, release := r.before(fills, notBefore(ends, earlier.Orders), notBefore(cut.Fills, earlier.Fills))
	defer release()
	s := before.describeEnds(fillsBefore)
	for i := 0; hasRanges && i < len(s.Orders); i++ {
		included := cut.included[i]
		if i < len(earlier.Orders) {
			included = journal.Union(slices.Concat(included, earlier.Orders[i].included()))
		}
		for _, hole := range included.Gaps(0, uint64(s.Orders[i].End)) {
			s.Orders[i].Holes = append(s.Orders[i].Holes, [2]uint64{hole.From, hole.To})
		}
	}
	return s
}

// notBefore moves a cut forward to the ends of an earlier checkpoint.
func notBefore(cut []stream.Seq, earlier []savedPart) []stream.Seq {
	cut = slices.Clone(cut)
	for i, p := range earlier[:min(len(earlier), len(cut))] {
		cut[i] = max(cut[i], p.End)
	}
	return cut
}

func endsOfParts(parts []savedPart) (ends []stream.Seq) {
	for _, p := range parts {
		ends = append(ends, p.End)
	}
	return ends
}

// before returns a copy of r, and one of fills unless that is nil, which read only the records before some ends.
func (r *orderRun) before(fills *Query, ends, fillEnds []stream.Seq) (_ *orderRun, _ *Query, release func()) {
	before := *r
	before.q = r.q.prefix(ends)
	opened := slices.Clone(before.q.snapshots())
	if fills != nil {
		fills = fills.prefix(fillEnds)
		opened = append(opened, fills.snapshots()...)
	}
	return &before, fills, func() { closeAll(opened) }
}

func closeAll(snapshots []*stream.Snapshot) {
	for _, v := range snapshots {
		_ = v.Close() // fails only the second time
	}
}

// prefix returns a copy of q with snapshots of its own, which the caller closes.
func (q *Query) prefix(ends []stream.Seq) *Query {
	var prefixes []*stream.Snapshot
	for i, v := range q.snapshots() {
		prefixes = append(prefixes, streamAPI.Snapshots().Prefix(v, ends[i]))
	}
	return q.on(prefixes)
}

// on returns a copy of q that reads other snapshots of the same partitions. It leaves no marks of them.
func (q *Query) on(snapshots []*stream.Snapshot) *Query {
	other := *q
	other.v, other.env.isUnmarked = snapshots[0], true
	if q.several != nil {
		other.several = snapshots
	}
	return &other
}

// endCheckpoints calls OrderOptions.OnEnd with the checkpoint at the ends that beginCheckpoints has described.
func (r *orderRun) endCheckpoints(ctx context.Context, fills *Query, s savedOrders) error {
	if r.o.OnEnd == nil {
		return nil
	}
	later, err := r.earliestAfter(ctx, fills, &s)
	if err != nil {
		return err
	}
	before, fillsBefore, release := r.before(fills, endsOfParts(s.Orders), endsOfParts(s.Fills))
	defer release()
	strays, err := before.straysOf(ctx, fillsBefore, &s)
	if err != nil {
		return err
	}
	uses, err := before.usesAtEnd(ctx, fillsBefore, &s, later, nil)
	var continued laterIDs
	if err == nil && r.keepsStored() && fills == nil {
		continued, err = r.addContinued(ctx, s.Orders, strays, uses)
	} else if err == nil && strays != nil {
		err = before.addOpenBeforeStrays(ctx, fillsBefore, s, later, strays, uses)
	}
	if included := includedBy(s.Orders); fills == nil { // the other records stay in the stream
		maps.DeleteFunc(uses, func(at orders.Origin, _ recordUse) bool {
			return at.Stream < len(included) && !included.has(at)
		})
	}
	if err == nil && r.keepsStored() {
		s.IDs, err = r.saveIDs(ctx, s.Orders, uses, continued)
	}
	if err == nil {
		err = r.copyRecords(fills, &s, uses)
	}
	if err == nil {
		r.o.OnEnd(&OrderCheckpoint{s})
	}
	return err
}

// earliestAfter returns the least time of the records of two streams after a checkpoint, or math.MaxInt64. From then
// on, one stream may have records before the checkpoint that belong to records of the other after it.
func (r *orderRun) earliestAfter(ctx context.Context, fills *Query, s *savedOrders) (int64, error) {
	earliest := int64(math.MaxInt64)
	if fills == nil {
		return earliest, nil
	}
	parts := slices.Concat(s.Orders, s.Fills)
	for i, v := range slices.Concat(r.q.snapshots(), fills.snapshots()) {
		result, err := r.stored(v, parts[i].End, v.End()).Run(ctx, Min("ts"))
		if err != nil {
			return 0, err
		}
		if result.Len() > 0 && !result.At(0, 0).IsNull() {
			ts, _ := result.At(0, 0).Int64()
			earliest = min(earliest, ts)
		}
	}
	return earliest, nil
}

// stored returns a query of some records of one snapshot, as far as they are there and the run may see them.
func (r *orderRun) stored(v *stream.Snapshot, from, to stream.Seq) *Query {
	to = min(to, *cmp.Or(r.o.To, &to))
	return From(v).Workers(r.q.workers).Within(r.q.budget).Seqs(from, max(from, to)).
		OnMissing(func(*stream.DroppedError) {})
}

// endOf returns the end of the records of a snapshot that the run may see.
func (r *orderRun) endOf(v *stream.Snapshot) stream.Seq {
	return min(v.End(), *cmp.Or(r.o.To, new(v.End())))
}

// straysOf returns the records of a checkpoint whose times are stray. A query with Until leaves those out, and then
// needs the orders that they have ended.
func (r *orderRun) straysOf(ctx context.Context, fills *Query, s *savedOrders) (strays []orders.Origin, _ error) {
	const originBytes = 32
	for i, q := range []*Query{r.q, fills} {
		if q == nil {
			continue
		}
		isFill := i == 1
		included := includedBy([][]savedPart{s.Orders, s.Fills}[i])
		later := From(q.snapshots()...).Where(Gt("ts", s.Latest)).OnMissing(func(*stream.DroppedError) {})
		err := later.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
			had := len(strays)
			for row := range rows.Len() {
				if at := (orders.Origin{Place: placeIn(rows, row), IsFill: isFill}); included.has(at) {
					strays = append(strays, at)
				}
			}
			return r.mem.Reserve(int64(len(strays)-had) * originBytes)
		})
		if err != nil {
			return nil, err
		}
	}
	return strays, nil
}

// addOpenBeforeStrays adds the stray records, and the orders that are open without them.
func (r *orderRun) addOpenBeforeStrays(ctx context.Context, fills *Query, s savedOrders, later int64,
	strays []orders.Origin, uses map[orders.Origin]recordUse) error {
	earlier, err := r.usesAtEnd(ctx, fills, &s, later, new(s.Latest+1))
	for at, use := range earlier {
		uses[at] = cmp.Or(uses[at], use)
	}
	for _, at := range strays {
		uses[at] = cmp.Or(uses[at], asContext)
	}
	return err
}
