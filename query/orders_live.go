package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// An order's row depends only on the records that its IDs link. So the list of open orders stays current if each new
// record is replayed with those few, by the rules that Orders has bound. No rule about orders is repeated here.

// ErrNotLive means that only the query itself can continue its result: the streams are of a form that the live view
// does not follow, or a new record has changed the rules.
var ErrNotLive = errors.New("query: the result cannot be continued")

// The indexes of the two streams.
const ofOrders, ofFills = 0, 1

// namesPerTable is the number of IDs after which a table is replaced, because it forgets none.
const namesPerTable = 64

// LiveOrders continues a list of all open orders with new records. It is part of the live view of package report.
// Programs use store.Live.
//
// Its methods take the snapshots by stream and partition, first those of the orders. They must have all records that
// the view has taken, and no substitutes. After an error, the view is no longer usable.
type LiveOrders struct {
	mem     *Budget
	watcher OrderWatcher // nil if the orders are followed only for the positions
	streams []*liveSource
	rules   *orderRun // without a table
	run     *orderRun // of the last replay
	base    liveBase
	groups  orderGroups
	stored  storedIDs
	days    liveDays
	clears  []linkedRecord // the records that have emptied a book

	// Scratch space.
	events, fills []orders.Event
	records       []linkedRecord
	keys          []orderKey
	order         Order
}

// A liveSource reads one of the streams.
type liveSource struct {
	*orderSource
	all        *Query // its snapshots are closed: see liveHistory
	partitions []livePartition
	rows       recordRows
	rebinds    *Filter // holds for a record with which Orders would bind other rules
	isEvent    Pred    // holds for the records that later ones wait for: see orders_live_times.go
	eventTest  *Filter
	executions *executionRoles // nil for other streams
	text       []byte          // scratch space

	amendments      amendmentWatch
	hasNewAmendment bool // the rules must be bound again
}

// A livePartition says how far the view has come in one partition.
type livePartition struct {
	next   stream.Seq // the first record that it has not taken
	bound  stream.Seq // the rules know the records before this one
	latest int64      // the latest time of an event
}

// An OrderWatcher gets each change. An order is known by its place.
type OrderWatcher interface {
	// Opened gets an order that may be open. It is valid only during the call.
	Opened(OrderPlace, *Order)
	// Withdrawn takes back a call of Opened, because the order has changed.
	Withdrawn(OrderPlace)
}

// A FillWatcher learns what new reports mean for the positions, besides their own fills.
type FillWatcher interface {
	// Repeated gets a new report whose fill does not count.
	Repeated(partition int, seq stream.Seq)
	// Linked gets each record of an order with a new report, if the order has a bust or a doubt, which isRevised says.
	// It also gets those of an order with several positions, because the report may end a doubt about any of them.
	Linked(record []byte, isRevised bool)
}

// Live continues a list of all open orders, while the list's snapshots are open. The watcher gets the list's orders
// first. It is nil for a caller that needs only a FillWatcher.
//
// Plumbing: exported only for package report, which notices changes of the meanings, the words and the retention.
func (list *OrderList) Live(ctx context.Context, mem *Budget, w OrderWatcher) (*LiveOrders, error) {
	listed := list.run
	if listed == nil || list.Next != nil || listed.BySeq || len(listed.q.env.Others) > 0 {
		return nil, ErrNotLive
	}
	l := &LiveOrders{mem: mem, watcher: w, groups: orderGroups{mem: mem, byID: map[orderKey]*orderGroup{}},
		stored: storedIDs{mem: mem.Step()}, base: liveBase{mem: mem.Step()}}
	snapshots := l.addStreams(listed)
	defer closeAll(slices.Concat(snapshots...))
	h := &liveHistory{l: l, stored: snapshots}
	defer h.close()
	if err := l.begin(ctx, h, listed); err != nil {
		return nil, err
	}
	wanted, ids := map[orderKey]bool{}, []orderKey(nil)
	for o := range list.All {
		ids = append(ids, l.keyOfOrder(o))
		wanted[ids[len(ids)-1]] = true
	}
	if _, err := l.recall(ctx, h, wanted); err != nil {
		return nil, err
	}
	if err := l.replayChanged(nil, nil); err != nil {
		return nil, err
	}
	if w != nil && !l.lists(ids) {
		return nil, fmt.Errorf("%w: the linked records give other open orders", ErrNotLive)
	}
	return l, nil
}

// addStreams adds the streams that a list of orders has read to the view. It returns their snapshots without the saved
// records of the base. The caller closes those snapshots.
func (l *LiveOrders) addStreams(listed *orderRun) (snapshots [][]*stream.Snapshot) {
	queries := []*Query{listed.q}
	if listed.fills != nil {
		queries = append(queries, listed.fills.q)
	}
	for _, q := range queries {
		s := &liveSource{all: listed.upToEnd(q).Within(l.mem)}
		var stored []*stream.Snapshot
		for _, v := range q.snapshots() {
			stored = append(stored, streamAPI.Snapshots().Stored(v))
			s.partitions = append(s.partitions, livePartition{next: v.End()})
		}
		l.streams, snapshots = append(l.streams, s), append(snapshots, stored)
	}
	return snapshots
}

// begin reads what the view must know about the whole streams: the base, the rules, the latest times, the clears, the
// days of the sessions and the stored IDs.
func (l *LiveOrders) begin(ctx context.Context, h *liveHistory, listed *orderRun) error {
	if err := l.base.take(listed.o.From, h.stored, listed); err != nil {
		return err
	}
	if err := l.bind(ctx, h, listed); err != nil {
		return err
	}
	if err := l.readTimes(ctx, h); err != nil {
		return err
	}
	if err := l.readClears(ctx, h); err != nil {
		return err
	}
	if l.rules.IsReports {
		if err := l.learnSessions(ctx, h); err != nil {
			return err
		}
	}
	return l.readStoredIDs(ctx, h)
}

// lists reports whether the view's open orders are exactly those with the given IDs, in the same order.
func (l *LiveOrders) lists(ids []orderKey) bool {
	type openOrder struct {
		OrderPlace
		group *orderGroup
	}
	var all []openOrder
	for g := range l.groups.all {
		for _, place := range g.open {
			all = append(all, openOrder{place, g})
		}
	}
	slices.SortFunc(all, func(a, b openOrder) int { return a.Compare(b.OrderPlace) })
	return slices.EqualFunc(all, ids, func(o openOrder, id orderKey) bool { return l.groups.byID[id] == o.group })
}

// Advance takes the records that follow those so far, in row form and by stream and partition. w may be nil.
func (l *LiveOrders) Advance(ctx context.Context, snapshots [][]*stream.Snapshot, records [][][]byte,
	w FillWatcher) error {
	h := &liveHistory{l: l, stored: snapshots}
	defer h.close()
	taken := l.ends()
	if err := l.prepareFor(ctx, h, records); err != nil {
		return err
	}
	for source, s := range l.streams {
		for partition, rows := range records[source] {
			for row := range slices.Chunk(rows, s.q.s.Width()) {
				if err := l.take(source, partition, row); err != nil {
					return err
				}
			}
			s.partitions[partition].next += stream.Seq(len(rows) / s.q.s.Width())
		}
	}
	if err := l.followChangedRules(ctx, h, taken); err != nil {
		return err
	}
	return l.replayChanged(taken, w)
}

// ends returns the first record of each partition of the orders that the view has not taken.
func (l *LiveOrders) ends() []stream.Seq {
	ends := make([]stream.Seq, len(l.streams[ofOrders].partitions))
	for i, p := range l.streams[ofOrders].partitions {
		ends[i] = p.next
	}
	return ends
}

// prepareFor recalls the groups that new records need.
func (l *LiveOrders) prepareFor(ctx context.Context, h *liveHistory, records [][][]byte) error {
	if l.stored.isOutdated() {
		if err := l.readStoredIDs(ctx, h); err != nil {
			return err
		}
	}
	var wanted map[orderKey]bool
	for source, s := range l.streams {
		for _, rows := range records[source] {
			for row := range slices.Chunk(rows, s.q.s.Width()) {
				if s.rebinds.Match(row) {
					return fmt.Errorf("%w after record %d", ErrNotLive, schema.Seq(row))
				}
				for _, key := range l.keysOf(source, row) {
					if l.groups.byID[key] != nil || !l.mayBeStored(key) {
						continue
					}
					if wanted == nil {
						wanted = map[orderKey]bool{}
					}
					wanted[key] = true
				}
			}
		}
	}
	if wanted == nil {
		return nil
	}
	isFound, err := l.recall(ctx, h, wanted)
	if !isFound {
		l.stored.vainSearches++
	}
	return err
}

// take adds a new record to the groups of its IDs, and updates the view's times, IDs and days with the record.
func (l *LiveOrders) take(source, partition int, row []byte) error {
	record := linkedRecord{turn: l.timeNew(source, partition, row), partition: partition, row: slices.Clone(row)}
	keys := l.keysOf(source, row)
	for _, key := range keys {
		if l.groups.byID[key] == nil {
			if err := l.stored.add(key.table, []byte(key.id)); err != nil {
				return err
			}
		}
	}
	if s := l.streams[source]; record.seq() >= s.partitions[partition].bound {
		s.hasNewAmendment = s.hasNewAmendment || s.amendments.isAmendment(row) || s.amendments.isNamed(row)
	}
	if l.rules.IsReports {
		if err := l.followDays(record); err != nil {
			return err
		}
	}
	return l.add(source, record, keys)
}

// add gives a new or recalled record to the groups of its IDs.
func (l *LiveOrders) add(source int, record linkedRecord, keys []orderKey) error {
	g, err := l.groups.add(source, record, keys)
	if err == nil && source == ofOrders {
		g.mayBeUnsure = g.mayBeUnsure || l.mayBeUnsure(record)
	}
	return err
}

// replayChanged replays the groups that have got records. w, unless it is nil, learns what the records of the orders
// from some ends on mean.
func (l *LiveOrders) replayChanged(ends []stream.Seq, w FillWatcher) error {
	for _, g := range l.groups.takeChanged() {
		r, isMixed, err := l.applyGroup(g)
		if err != nil {
			return err
		}
		if w != nil {
			l.tellEffects(r.table, g, isMixed, ends, w)
		}
		if err := l.listGroup(r, g); err != nil {
			return err
		}
	}
	l.groups.evict()
	return nil
}

// listGroup tells the watcher the open orders of a group, in place of its earlier ones.
func (l *LiveOrders) listGroup(r *orderRun, g *orderGroup) error {
	habits := func() (map[int64]orders.BustHabit, error) { return *l.rules.habits, nil }
	if err := r.table.Settle(false, habits); err != nil {
		return err
	}
	if l.watcher != nil && l.dependsOnOthers(g) {
		return fmt.Errorf("%w: an order has late records in several partitions", ErrNotLive)
	}
	if r.IsReports {
		if !r.table.IsSelfContained() {
			return fmt.Errorf("%w: IDs are used again", ErrNotLive)
		}
		l.days.noteExpiries(r.table)
	}
	l.withdraw(g)
	r.table.Select(true, nil)
	for first, row := range r.table.AllWithFirsts {
		place := g.placeOf(first)
		g.open = append(g.open, place)
		if l.watcher != nil {
			l.watcher.Opened(place, r.describe(&l.order, row))
		}
	}
	if len(g.keys) == 0 && len(g.open) > 0 && l.watcher != nil {
		return fmt.Errorf("%w: an open order has no ID", ErrNotLive)
	}
	l.groups.noteReplayed(g)
	return nil
}

func (l *LiveOrders) withdraw(g *orderGroup) {
	if l.watcher != nil {
		for _, place := range g.open {
			l.watcher.Withdrawn(place)
		}
	}
	g.open = g.open[:0]
}

func (l *LiveOrders) emptyRun() *orderRun {
	const mostBytes = 1 << 20 // that a large group has left
	if r := l.run; r != nil {
		names := r.names[orders.OrderIDs].Len() + r.names[orders.ClientIDs].Len()
		if names < namesPerTable && r.mem.Used() < mostBytes {
			r.table.Reset()
			return r
		}
	}
	l.dropTable()
	r := l.rules.fork()
	r.table.Edits = new(orders.Edits)
	r.table.LearnDays = func(int64) error { return nil } // refreshDays has done that
	if r.needsAnnotations() {
		r.table.Annotate = r.annotate
	}
	l.run = r
	return r
}

func (l *LiveOrders) dropTable() {
	if l.run != nil {
		l.run.mem.Reset()
		l.run = nil
	}
}

// applyGroup is orderRun.replay for the records of a group. isMixed reports whether they differ in account or symbol.
func (l *LiveOrders) applyGroup(g *orderGroup) (r *orderRun, isMixed bool, err error) {
	l.findUnsure(g)
	r = l.emptyRun()
	l.fills = l.fills[:0]
	for batch := range slices.Chunk(g.records[ofFills], rowsWindow) {
		if l.fills, err = r.fills.read(l.fills, l.streams[ofFills].load(batch)); err != nil {
			return nil, false, err
		}
	}
	waiting, fillTurns := l.fills, turnFinder(g.records[ofFills])
	takeFills := func(last int64) (err error) {
		for ; len(waiting) > 0 && fillTurns.of(&waiting[0]) <= last && err == nil; waiting = waiting[1:] {
			err = r.table.Apply(&waiting[0])
		}
		return err
	}
	var position *[2]int64
	for batch := range slices.Chunk(l.withClears(g.records[ofOrders]), rowsWindow) {
		if l.events, err = r.own.read(l.events[:0], l.streams[ofOrders].load(batch)); err != nil {
			return nil, false, err
		}
		turns := turnFinder(batch)
		for i := range l.events {
			e := &l.events[i]
			position = cmp.Or(position, &[2]int64{e.Account, e.Sym})
			isMixed = isMixed || *position != [2]int64{e.Account, e.Sym}
			if err := takeFills(turns.of(e) - 1); err != nil {
				return nil, false, err
			}
			if err := r.table.Apply(e); err != nil {
				return nil, false, err
			}
		}
	}
	if err := takeFills(math.MaxInt64); err != nil {
		return nil, false, err
	}
	return r, isMixed, r.table.EndFills()
}

// load returns at most rowsWindow records as a scan would. The result is valid until the next call.
func (s *liveSource) load(records []linkedRecord) *Rows {
	s.rows.reset()
	for _, record := range records {
		s.rows.add(record.row)
		s.rows.from = append(s.rows.from, uint32(record.partition))
	}
	return &s.rows.Rows
}

// withClears returns a group's records with the later ones that have emptied a book.
func (l *LiveOrders) withClears(records []linkedRecord) []linkedRecord {
	if len(records) == 0 || len(l.clears) == 0 {
		return records
	}
	later, _ := slices.BinarySearchFunc(l.clears, records[0], linkedRecord.compare)
	l.records = append(l.records[:0], records...)
	for _, record := range l.clears[later:] {
		l.records, _ = insertRecord(l.records, record)
	}
	return l.records
}

// tellEffects tells w which new reports of a group are repeats, and whether they revise earlier fills. A report is new
// from ends on. The table must not be settled yet.
func (l *LiveOrders) tellEffects(t *orders.Table, g *orderGroup, isMixed bool, ends []stream.Seq, w FillWatcher) {
	isNew := func(at orders.Place) bool { return at.Seq >= uint64(ends[at.Stream]) }
	for _, at := range t.Edits.Omitted {
		if isNew(at) {
			w.Repeated(at.Stream, stream.Seq(at.Seq))
		}
	}
	hasNew, hasOvertaken := false, false // a report of another partition may count before those that were booked
	for _, record := range g.records[ofOrders] {
		hasOvertaken = hasOvertaken || (hasNew && !isNew(record.place()))
		hasNew = hasNew || isNew(record.place())
	}
	if !hasNew {
		return
	}
	hasBust := slices.ContainsFunc(t.Edits.Busts, func(b orders.Bust) bool { return isNew(b.At) })
	isRevised := hasBust || hasOvertaken || l.dependsOnOthers(g) || l.hasUnsure() || l.hasAmendment(g) || t.HasDoubts()
	if !isRevised && !isMixed {
		return
	}
	for _, record := range g.records[ofOrders] {
		w.Linked(record.row, isRevised)
	}
}
