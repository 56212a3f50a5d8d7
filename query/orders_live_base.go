package query

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A drop changes no row, so LiveOrders only takes the new checkpoint, which is called its base here. It then forgets
// what Orders no longer knows: a later repeat of a dropped report must be as unsure here as there. Its records keep the
// numbers that the stream has given them, which no drop changes.

// replayedMax limits the records that have arrived during a drop, and are replayed after it.
const replayedMax = 1 << 16

// A liveBase stands for the records that are gone.
type liveBase struct {
	mem       *Budget
	saved     *savedOrders     // nil if there is no checkpoint
	parts     [2][]carriedPart // by stream and partition
	goneUntil int64
	unsure    unsureRecords
}

// take replaces the base with the checkpoint from, which may be nil. r has the rules.
func (b *liveBase) take(from *OrderCheckpoint, snapshots [][]*stream.Snapshot, r *orderRun) error {
	b.mem.Reset()
	*b = liveBase{mem: b.mem, goneUntil: math.MinInt64}
	if from == nil {
		return nil
	}
	b.saved = &from.saved
	var size int64
	for source, stored := range snapshots {
		saved := [][]savedPart{b.saved.Orders, b.saved.Fills}[source]
		for i := range saved {
			b.parts[source] = append(b.parts[source], carry(&saved[i], stored[i], r.keepsStored()))
			size += int64(len(saved[i].Rows) + len(saved[i].Seqs)*wordSize)
		}
	}
	for _, v := range snapshots[ofOrders] {
		b.goneUntil = max(b.goneUntil, v.GoneUntil(0))
	}
	if b.saved.IDs != nil && b.goneUntil > math.MinInt64 {
		rules := &orderRun{PerSecond: r.PerSecond} // r itself may be large
		size += b.unsure.take(rules.newUnsureSearch(b.saved.IDs, b.goneUntil))
	}
	return b.mem.Reserve(size)
}

// open makes the base the opening of a run. That opening renumbers no record, because the view's records keep their own
// sequence numbers.
func (b *liveBase) open(r *orderRun) {
	if b.saved == nil {
		return
	}
	r.opening, r.HasOpening = &orderOpening{unsure: map[orders.Place]bool{}}, true
	r.IsOpeningWhole = !r.keepsStored() && !b.saved.Partial && !b.saved.LacksStarts
	for _, p := range b.parts[ofOrders] {
		r.opening.orders = append(r.opening.orders, carriedPart{savedPart: p.savedPart, includes: p.includes})
	}
	for _, p := range b.parts[ofFills] {
		r.opening.fills = append(r.opening.fills, carriedPart{savedPart: p.savedPart, includes: p.includes})
	}
}

// part returns what the base has saved of one partition, or nil if the base lacks that partition.
func (b *liveBase) part(source, partition int) *carriedPart {
	if partition >= len(b.parts[source]) {
		return nil
	}
	return &b.parts[source][partition]
}

// hidden returns the records of a partition that the saved ones stand for.
func (b *liveBase) hidden(source, partition int) (records journal.Ranges) {
	for _, run := range cmp.Or(b.part(source, partition), new(carriedPart)).runs {
		records = append(records, journal.Range{From: uint64(run.from), To: uint64(run.end)})
	}
	return records
}

// hides reports whether a record is gone, although it may be saved.
func (b *liveBase) hides(source int, at orders.Place) bool {
	return b.hidden(source, at.Stream).Has(at.Seq)
}

// renumbered returns amended fills under their original sequence numbers, in place of those that they have in a
// liveHistory.
func (b *liveBase) renumbered(source int, amended map[orders.Place]*orders.NetFill) map[orders.Place]*orders.NetFill {
	own := make(map[orders.Place]*orders.NetFill, len(amended))
	for at, last := range amended {
		for net := last; net != nil; net = net.Before {
			net.Seq = b.part(source, net.Stream).original(net.Seq)
		}
		at.Seq = b.part(source, at.Stream).original(at.Seq)
		own[at] = last
	}
	return own
}

// A liveHistory shows the base and the stored records as one stream, during one call of LiveOrders. Most calls need
// none, so it opens its snapshots at the first use.
type liveHistory struct {
	l      *LiveOrders
	stored [][]*stream.Snapshot
	all    []*Query // by stream
	opened []*stream.Snapshot
}

func (h *liveHistory) close() { closeAll(h.opened) }

// queries returns a query of all records of each stream. The caller must copy one before it adds a condition.
func (h *liveHistory) queries() ([]*Query, error) {
	if h.all != nil {
		return h.all, nil
	}
	var all []*Query
	for source, s := range h.l.streams {
		var snapshots []*stream.Snapshot
		for i, stored := range h.stored[source] {
			v := streamAPI.Snapshots().Stored(stored)
			snapshots, h.opened = append(snapshots, v), append(h.opened, v)
			if err := h.l.base.part(source, i).showIn(v); err != nil {
				return nil, err
			}
		}
		all = append(all, s.all.bare(snapshots...).Within(h.l.mem))
	}
	h.all = all
	return all, nil
}

// records returns the records that the view has taken, and for which a condition holds. They have the numbers of the
// history, and no turns yet: see LiveOrders.place.
func (h *liveHistory) records(ctx context.Context, source int, where Pred) (found []linkedRecord, _ error) {
	queries, err := h.queries()
	if err != nil {
		return nil, err
	}
	for i, v := range queries[source].snapshots() {
		q := queries[source].bare(v).Where(And(Lt("seq", h.l.streams[source].partitions[i].next), where))
		// A gap that the base does not fill is an error, because a repeat of its records would pass for a new order.
		err := q.withHistory().eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
			for k := range rows.n {
				row, err := rows.Record(nil, k)
				if err != nil {
					return err
				}
				schema.PutSeq(row, uint64(rows.Seq(k)))
				found = append(found, linkedRecord{partition: i, row: row})
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// get returns a stored or saved record by its own number.
func (h *liveHistory) get(source int, at orders.Place) ([]byte, error) {
	queries, err := h.queries()
	if err != nil {
		return nil, err
	}
	seq := at.Seq
	if p := h.l.base.part(source, at.Stream); p != nil {
		seq, _ = p.present(seq) // the caller knows that it is not hidden
	}
	return queries[source].snapshots()[at.Stream].Get(nil, stream.Seq(seq))
}

// Rebase continues from the checkpoint that a drop has saved. from is nil if Orders would need none. seen has, by
// stream and partition, the first record that the drop may have missed. w, which may be nil, learns what those mean now.
func (l *LiveOrders) Rebase(ctx context.Context, snapshots [][]*stream.Snapshot, from *OrderCheckpoint,
	seen [][]stream.Seq, w FillWatcher) error {
	if from == nil && l.base.saved == nil {
		return nil
	}
	if err := l.checkBase(ctx, snapshots, from); err != nil {
		return err
	}
	if err := l.base.take(from, snapshots, l.rules); err != nil {
		return err
	}
	if ids := from.saved.IDs; ids != nil {
		for i := range seen[ofOrders] {
			seen[ofOrders][i] = min(seen[ofOrders][i], openingEnds(ids.Seen).end(i))
		}
	}
	h := &liveHistory{l: l, stored: snapshots}
	defer h.close()
	wanted := l.forgetIncluded(seen[ofOrders], w)
	if err := l.readTimes(ctx, h); err != nil {
		return err
	}
	if err := l.rebind(ctx, h); err != nil {
		return err
	}
	if err := l.readClears(ctx, h); err != nil {
		return err
	}
	if err := l.touchDoubted(h, wanted); err != nil {
		return err
	}
	if err := l.touchUnseen(ctx, h, seen, wanted); err != nil {
		return err
	}
	if _, err := l.recall(ctx, h, wanted); err != nil {
		return err
	}
	for session := range l.rules.Days {
		l.days.outdate(session)
	}
	if err := l.refreshDays(ctx, h); err != nil {
		return err
	}
	return l.replayChanged(seen[ofOrders], w)
}

// checkBase fails unless Orders would list the view's orders after a checkpoint, which may be nil.
func (l *LiveOrders) checkBase(ctx context.Context, snapshots [][]*stream.Snapshot, from *OrderCheckpoint) error {
	if from == nil || l.rules.isUnordered { // the record that has decided the order may be gone
		return ErrNotLive
	}
	r := newOrderRun(l.streams[ofOrders].all.on(snapshots[ofOrders]), &OrderOptions{From: from,
		FillFields: l.rules.o.FillFields})
	var fills *Query
	if len(l.streams) > 1 {
		fills = l.streams[ofFills].all.on(snapshots[ofFills])
	}
	if err := r.checkOpening(ctx, fills, r.describeEnds(fills)); err != nil {
		return err
	}
	if !r.keepsStored() && from.saved.LacksStarts { // a request for a closed order then begins another
		return ErrNotLive
	}
	for source, s := range l.streams {
		for i, p := range [][]savedPart{from.saved.Orders, from.saved.Fills}[source] {
			if p.End > s.partitions[i].next {
				return fmt.Errorf("%w: the checkpoint has records that the view lacks", ErrNotLive)
			}
		}
	}
	return nil
}

// forgetIncluded forgets the groups of which the base has only some records, or knows less. It returns the IDs of
// those that may have open orders. w is told of those with a record that the base has not seen.
func (l *LiveOrders) forgetIncluded(seen []stream.Seq, w FillWatcher) (wanted map[orderKey]bool) {
	wanted = map[orderKey]bool{}
	for g := range l.groups.all {
		if l.base.keepsWhole(g) {
			continue
		}
		isUnseen := func(r linkedRecord) bool { return r.seq() >= seen[r.partition] }
		if w != nil && slices.ContainsFunc(g.records[ofOrders], isUnseen) {
			for _, record := range g.records[ofOrders] {
				w.Linked(record.row, true)
			}
		}
		if len(g.open) > 0 || !l.base.omits(g) {
			for _, key := range g.keys {
				wanted[key] = true
			}
		}
		l.withdraw(g)
		l.groups.forget(g)
	}
	return wanted
}

// keepsWhole reports whether a replay from the base has the records of a group as they are, and in the same turns.
func (b *liveBase) keepsWhole(g *orderGroup) bool {
	for source, records := range g.records {
		for _, record := range records {
			hasWaited := record.turn > schema.Time(record.row)
			if hasWaited && record.turn <= max(b.goneUntil, b.saved.Latest) { // perhaps for a record that is gone
				return false
			}
			p := b.part(source, record.partition)
			if p == nil || !p.includes.Has(uint64(record.seq())) {
				continue
			}
			index, isSaved := slices.BinarySearch(p.Seqs, record.seq())
			if !isSaved || !slices.Contains([]recordUse{ofOpen, asPunctualFill, ofContinued}, p.Uses[index]) {
				return false
			}
		}
	}
	return true
}

// omits reports whether the base includes all records of the orders of a group, and has saved none.
func (b *liveBase) omits(g *orderGroup) bool {
	for _, record := range g.records[ofOrders] {
		p := b.part(ofOrders, record.partition)
		if p == nil || !p.includes.Has(uint64(record.seq())) {
			return false
		}
		if _, isSaved := slices.BinarySearch(p.Seqs, record.seq()); isSaved {
			return false
		}
	}
	return true
}

// touchDoubted has the groups replayed that the base has saved with a doubt, because their orders may be listed again.
// It adds the IDs of the groups that are not in memory to wanted.
func (l *LiveOrders) touchDoubted(h *liveHistory, wanted map[orderKey]bool) error {
	for partition, p := range l.base.parts[ofOrders] {
		for i, use := range []recordUse(p.Uses) {
			if use < ofUnsure {
				continue
			}
			row, err := h.get(ofOrders, orders.Place{Stream: partition, Seq: uint64(p.Seqs[i])})
			if err != nil {
				return err
			}
			l.touch(ofOrders, row, wanted)
		}
	}
	return nil
}

// touchUnseen has the groups replayed that have a record which the view has taken, but which the base has not seen. It
// adds the IDs of the groups that are not in memory to wanted.
func (l *LiveOrders) touchUnseen(ctx context.Context, h *liveHistory, seen [][]stream.Seq,
	wanted map[orderKey]bool) error {
	for source, s := range l.streams {
		for i, p := range s.partitions {
			if p.next <= seen[source][i] {
				continue
			}
			if p.next-seen[source][i] > replayedMax {
				return fmt.Errorf("%w: too many records have followed the checkpoint", ErrNotLive)
			}
			var row []byte
			q := From(h.stored[source][i]).Seqs(seen[source][i], p.next)
			err := q.withHistory().eachRows(ctx, []string{"seq"}, func(rows *Rows) (err error) {
				for k := range rows.n {
					if row, err = rows.Record(row[:0], k); err != nil {
						return err
					}
					l.touch(source, row, wanted)
				}
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	for _, g := range l.groups.changed {
		g.mayBeUnsure = slices.ContainsFunc(g.records[ofOrders], l.mayBeUnsure)
	}
	return nil
}
