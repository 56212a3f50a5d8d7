package query

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/stream"
)

// This file begins a run at a checkpoint, and ends it with one. A checkpoint may lie before the end of its streams.
// The later records then show which closed orders are still needed, such as one whose fill is repeated or busted.

// An OrderCut has the first record of each partition that a checkpoint does not include.
type OrderCut struct{ Orders, Fills []stream.Seq }

// beginCheckpoints takes OrderOptions.From. If the run is to save a checkpoint, the result describes its ends.
func (r *orderRun) beginCheckpoints(ctx context.Context, fills *Query) (ends savedOrders, err error) {
	if r.o.From == nil && r.o.OnEnd == nil {
		return ends, nil
	}
	if r.o.Events != nil || (r.o.OnEnd != nil && r.o.Until != nil && r.o.Cut == nil) {
		return ends, fmt.Errorf("%w: checkpoints cannot be combined with Events, and OnEnd with Until needs Cut",
			ErrInvalid)
	}
	if ends, err = r.describeEnds(ctx, fills); err != nil {
		return ends, err
	}
	from := cmp.Or(r.o.From, &OrderCheckpoint{savedOrders{Latest: math.MinInt64}}).saved
	if r.o.From != nil {
		if err := r.checkOpening(fills, ends); err != nil {
			return ends, err
		}
	}
	if cut := r.o.Cut; cut != nil {
		before, fillsBefore, release := r.before(fills, notBefore(cut.Orders, from.Orders), notBefore(cut.Fills, from.Fills))
		defer release()
		if ends, err = before.describeEnds(ctx, fillsBefore); err != nil {
			return ends, err
		}
	}
	ends.Latest, ends.Partial, ends.LacksStarts = max(ends.Latest, from.Latest), from.Partial, from.LacksStarts
	if r.o.From == nil {
		return ends, nil
	}
	return ends, r.resume(ctx, fills)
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
		prefixes = append(prefixes, stream.Internal(access.Key{}).Prefix(v, ends[i]))
	}
	return q.on(prefixes)
}

// on returns a copy of q that reads other snapshots of the same partitions. It leaves no marks of them.
func (q *Query) on(snapshots []*stream.Snapshot) *Query {
	other := *q
	other.v, other.env.marks.isOff = snapshots[0], true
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
	uses, err := before.usesAtEnd(ctx, fillsBefore, &s, later)
	if err == nil && r.keepsStored() && fills == nil {
		err = r.addContinued(ctx, s.Orders, uses)
	}
	if err == nil && r.keepsStored() {
		s.IDs, err = r.saveIDs(ctx, s.Orders, uses, fills == nil)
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

// addContinued adds the earlier records of the orders that have further ones after a checkpoint.
func (r *orderRun) addContinued(ctx context.Context, parts []savedPart, uses map[orders.Origin]recordUse) error {
	var later hashFilter
	for i, v := range r.q.snapshots() {
		later.count += int64(min(v.End(), *cmp.Or(r.o.To, new(v.End()))) - parts[i].End)
	}
	if later.count == 0 {
		return nil
	}
	q := *r.q
	q.pred, q.budget = Pred{}, r.q.budget.Step()
	defer q.budget.Reset()
	all := newOrderRun(&q, &OrderOptions{OrderDictionary: r.o.OrderDictionary, To: r.o.To,
		OnMissing: func(*stream.DroppedError) {}, Amendments: &AmendmentOptions{Mode: IgnoreAmendments}})
	all.KeepsRecords, all.opening, all.HasOpening, all.areGapsEarlier = true, r.opening, r.HasOpening, true
	if err := all.openSources(ctx, nil); err != nil {
		return err
	}
	ids, err := all.idsOnBothSides(ctx, parts, &later)
	if err != nil {
		return err
	}
	isEarlier := func(at orders.Origin) bool {
		return at.Stream < len(parts) && stream.Seq(at.Seq) < parts[at.Stream].End
	}
	return all.examine(ctx, ids, func(f *orderRun, _ map[string]bool) error {
		for order := range f.table.AllRecords {
			earlier := slices.DeleteFunc(slices.Clone(order.Places), func(at orders.Origin) bool { return !isEarlier(at) })
			if len(earlier) == len(order.Places) {
				continue
			}
			use := ofContinued
			if order.HasGap {
				use = ofUnsure
			}
			for _, at := range earlier {
				uses[at] = max(uses[at], use)
			}
			for _, witness := range f.witnesses[order.Source] {
				if at := (orders.Origin{Place: witness}); len(earlier) > 0 && isEarlier(at) {
					uses[at] = max(uses[at], asContext)
				}
			}
		}
		return nil
	})
}

// idsOnBothSides returns the keys of the OrderIDs that occur both before and after a checkpoint, and a few others.
func (r *orderRun) idsOnBothSides(ctx context.Context, parts []savedPart, later *hashFilter) ([]string, error) {
	if err := later.reserve(r.mem); err != nil {
		return nil, err
	}
	for i, v := range r.q.snapshots() {
		err := r.eachID(ctx, i, parts[i].End, v.End(), func(record *hashedRecord) error {
			later.add(record.hash)
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	var keys []string
	isListed, id := map[uint64]bool{}, make([]uint64, r.names[orders.OrderIDs].Words)
	for i := range r.q.snapshots() {
		err := r.eachID(ctx, i, 0, parts[i].End, func(record *hashedRecord) error {
			if !later.mayHave(record.hash) || isListed[record.hash] {
				return nil
			}
			copy(id, record.words)
			keys, isListed[record.hash] = append(keys, orders.Key(id)), true
			return r.mem.Reserve(soughtBytes / 2)
		})
		if err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// A hashFilter is a Bloom filter of the hashes of at most count IDs.
type hashFilter struct {
	count int64
	bits  []uint64
}

// reserve takes two bytes for each ID, or a quarter of the budget.
func (f *hashFilter) reserve(mem *Budget) error {
	words := min(f.count/4, mem.Limit()/4/wordSize) + 1
	if err := mem.Reserve(words * wordSize); err != nil {
		return err
	}
	f.bits = make([]uint64, words)
	return nil
}

func (f *hashFilter) bitsOf(hash uint64) (word *uint64, mask uint64) {
	return &f.bits[hash>>18%uint64(len(f.bits))], 1<<(hash%64) | 1<<(hash>>6%64) | 1<<(hash>>12%64)
}

func (f *hashFilter) add(hash uint64) {
	word, mask := f.bitsOf(hash)
	*word |= mask
}

func (f *hashFilter) mayHave(hash uint64) bool {
	word, mask := f.bitsOf(hash)
	return *word&mask == mask
}
