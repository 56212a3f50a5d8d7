package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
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
type LiveOrders struct {
	rules   *orderRun // without a table
	run     *orderRun // of the last replay
	streams []*liveSource
	groups  orderGroups
	clears  []byte // the records that have emptied a book
	watcher OrderWatcher
	dropped idFilter // has the hashes of savedIDs

	// Scratch space.
	events, fills []orders.Event
	records       []byte
	keys          []orderKey
	order         Order
}

// A liveSource reads one of the streams.
type liveSource struct {
	*orderSource
	rows        recordRows
	first, next stream.Seq // of the records that a recall reads
	rebinds     *Filter    // holds for a record with which Orders would bind other rules
	clock       streamClock
	text        []byte // scratch space
}

// endOfSaved returns the number below which the first snapshot has had an opening's records, or 0.
func (s *liveSource) endOfSaved() stream.Seq {
	if p := s.run.opening.part(orders.Origin{IsFill: s.orderSource == s.run.fills}); p != nil && len(p.runs) > 0 {
		return p.runs[len(p.runs)-1].end
	}
	return 0
}

// An OrderWatcher gets each change. An order is known by its first record, which also sorts the list.
type OrderWatcher interface {
	// Opened gets an order that may be open. It is valid only during the call.
	Opened(first stream.Seq, o *Order)
	// Withdrawn takes back a call of Opened, because the order has changed.
	Withdrawn(first stream.Seq)
}

// A ReportEffect is what a new report means for the positions, besides its own fill.
type ReportEffect uint8

// The effects.
const (
	ReportCounts     ReportEffect = iota // its fill, if any, counts as it is stored
	ReportRepeats                        // its fill does not count
	ReportRevises                        // the position with its account and symbol has a bust or a doubt
	ReportRevisesAny                     // likewise, but its order has records of several positions
)

// Live continues a list of all open orders, while the list's snapshots are open. The watcher gets the
// list's orders first.
//
// Plumbing: exported only for package report, which notices changes of the meanings, the words and the retention.
func (list *OrderList) Live(ctx context.Context, mem *Budget, w OrderWatcher) (*LiveOrders, error) {
	l := &LiveOrders{watcher: w, groups: orderGroups{mem: mem, byID: map[orderKey]*orderGroup{}}}
	if err := l.bind(ctx, list, mem); err != nil {
		return nil, err
	}
	wanted, err := l.survey(ctx)
	if err != nil {
		return nil, err
	}
	listed := 0
	for o := range list.All {
		wanted[l.keyOfOrder(o)] = true
		listed++
	}
	snapshots := []*stream.Snapshot{l.rules.q.v}
	if l.rules.fills != nil {
		snapshots = append(snapshots, l.rules.fills.q.v)
	}
	if err := l.recall(ctx, snapshots, wanted); err != nil {
		return nil, err
	}
	if err := l.timeRecalled(ctx, snapshots, true); err != nil {
		return nil, err
	}
	for _, s := range l.streams {
		s.first = s.endOfSaved()
	}
	for _, g := range l.groups.takeChanged() {
		for i, s := range l.streams {
			g.isPinned = g.isPinned || (len(g.records[i]) > 0 && schema.Seq(g.records[i]) < uint64(s.first))
		}
		if err := l.replay(g, nil); err != nil {
			return nil, err
		}
		listed -= len(g.open)
	}
	if listed != 0 {
		return nil, fmt.Errorf("%w: the linked records give other open orders", ErrNotLive)
	}
	l.groups.evict()
	return l, nil
}

// bind copies the rules of a list, for records that do not exist yet.
func (l *LiveOrders) bind(ctx context.Context, list *OrderList, mem *Budget) (err error) {
	listed := list.run
	if listed == nil || list.Next != nil || listed.IsReports || listed.BySeq || listed.q.several != nil {
		return ErrNotLive
	}
	o := *listed.o
	if o.Amendments != nil {
		o.Amendments = &AmendmentOptions{Mode: o.Amendments.Mode}
	}
	r := newOrderRun(listed.upToEnd(listed.q).Within(mem), &o)
	r.opening, r.HasOpening, r.IsOpeningWhole = listed.opening, listed.HasOpening, listed.IsOpeningWhole
	var fills *Query
	if listed.fills != nil {
		fills = r.upToEnd(listed.fills.q)
		if naming, _ := statedNaming(fills, o.FillFields); naming != roles.ByID || fills.several != nil {
			return ErrNotLive // further fills could prove another naming
		}
	}
	r.isSearch = true // a search reads all words of an ID, also those that no record has used yet
	if err := r.openSources(ctx, fills); err != nil {
		return err
	}
	r.isSearch, r.KeepsHistory, l.rules = false, true, r
	for _, source := range []*orderSource{r.own, r.fills} {
		if source == nil {
			break
		}
		s := &liveSource{orderSource: source, next: source.q.v.End()}
		if s.rebinds, err = r.rebinding(ctx, source); err != nil {
			return err
		}
		if err := errors.Join(s.rows.bind(source.q, source.fields), s.bindClock()); err != nil {
			return err
		}
		l.streams = append(l.streams, s)
	}
	if err := l.noteDroppedIDs(); err != nil {
		return err
	}
	return l.readClears(ctx)
}

// rebinding returns a filter for the records that change what openSources and findScope have learnt.
func (r *orderRun) rebinding(ctx context.Context, s *orderSource) (*Filter, error) {
	var terms []Pred
	if s == r.own && r.HasKinds {
		terms = append(terms, oneOf(s.kind.Codes, uint8(shapes.Clear)))
		if !r.TradesInOrders {
			terms = append(terms, r.isTradeRecord())
		}
	}
	for _, column := range r.names[orders.OrderIDs].Scope {
		if s == r.fills && !r.HasDecisions {
			break
		}
		wasEmpty, err := r.isEverEmpty(ctx, column)
		if err != nil {
			return nil, err
		}
		if !wasEmpty {
			terms = append(terms, isEmpty(s.members[column]))
		}
	}
	return s.q.filter(Or(terms...))
}

func (l *LiveOrders) readClears(ctx context.Context) error {
	r := l.rules
	if !r.HasKinds {
		return nil
	}
	q := r.upToEnd(r.q).Where(oneOf(r.own.kind.Codes, uint8(shapes.Clear)))
	return eachRecord(ctx, q, func(record []byte) error {
		l.clears = append(l.clears, record...)
		return r.mem.Reserve(int64(len(record)))
	})
}

// UseDictionaries takes newer dictionaries of the orders and the fills. They must have the same sides, kinds, statuses
// and times in force.
func (l *LiveOrders) UseDictionaries(dictionaries ...Dictionary) {
	for i, s := range l.streams {
		s.strings = dictionaries[i]
	}
	l.dropTable()
}

// Advance takes the records that follow those so far, in row form, and the snapshots that have them. The first element
// of each list is that of the orders. If effects is not nil, it gets the effect of each new report. After an error, l
// is no longer usable.
func (l *LiveOrders) Advance(ctx context.Context, snapshots []*stream.Snapshot, records [][]byte,
	effects []ReportEffect) error {
	var wanted map[orderKey]bool
	for i, s := range l.streams {
		for record := range slices.Chunk(records[i], s.q.s.Width()) {
			if s.rebinds.Match(record) || (i == ofOrders && l.mayBeUnsure(record)) {
				return fmt.Errorf("%w after record %d", ErrNotLive, schema.Seq(record))
			}
			for _, key := range l.keysOf(i, record) {
				if l.groups.byID[key] != nil || !l.groups.seen.mayHave(key) {
					continue
				}
				if wanted == nil {
					wanted = map[orderKey]bool{}
				}
				wanted[key] = true
			}
		}
	}
	if err := l.recall(ctx, snapshots, wanted); err != nil {
		return err
	}
	if len(l.groups.changed) > 0 {
		if err := l.timeRecalled(ctx, snapshots, false); err != nil {
			return err
		}
	}
	for i, s := range l.streams {
		for record := range slices.Chunk(records[i], s.q.s.Width()) {
			keys := l.keysOf(i, record)
			if err := l.groups.add(i, record, keys); err != nil {
				return err
			}
			l.timeNew(i, record, keys)
		}
	}
	for _, g := range l.groups.takeChanged() {
		if err := l.replay(g, effects); err != nil {
			return err
		}
	}
	for i, s := range l.streams {
		s.next += stream.Seq(len(records[i]) / s.q.s.Width())
	}
	l.groups.evict()
	return nil
}

// replay tells the watcher the open orders of a group, in place of its earlier ones.
func (l *LiveOrders) replay(g *orderGroup, effects []ReportEffect) error {
	r := l.emptyRun()
	isMixed, err := l.applyGroup(r, g)
	if err != nil {
		return err
	}
	if effects != nil {
		l.noteEffects(r.table, g, isMixed, effects)
	}
	if err := r.table.Settle(false, nil); err != nil { // only executions need the habits
		return err
	}
	for _, first := range g.open {
		l.watcher.Withdrawn(first)
	}
	g.open = g.open[:0]
	r.table.Select(true, nil)
	for first, row := range r.table.AllWithFirsts {
		g.open = append(g.open, stream.Seq(first.Seq))
		l.watcher.Opened(stream.Seq(first.Seq), r.describe(&l.order, row))
	}
	l.groups.noteReplayed(g)
	return nil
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
	if r.needsMarks() {
		r.table.Mark = r.mark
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
func (l *LiveOrders) applyGroup(r *orderRun, g *orderGroup) (isMixed bool, err error) {
	l.fills = l.fills[:0]
	if r.fills != nil {
		s := l.streams[ofFills]
		for batch := range slices.Chunk(g.records[ofFills], rowsWindow*s.q.s.Width()) {
			if l.fills, err = r.fills.read(l.fills, s.rows.load(batch)); err != nil {
				return false, err
			}
		}
	}
	waiting := l.fills
	takeFills := func(last int64) (err error) {
		for ; len(waiting) > 0 && g.turnOf(&waiting[0]) <= last && err == nil; waiting = waiting[1:] {
			err = r.table.Apply(&waiting[0])
		}
		return err
	}
	var position *[2]int64
	s := l.streams[ofOrders]
	for batch := range slices.Chunk(l.withClears(g.records[ofOrders]), rowsWindow*s.q.s.Width()) {
		if l.events, err = r.own.read(l.events[:0], s.rows.load(batch)); err != nil {
			return false, err
		}
		for i := range l.events {
			e := &l.events[i]
			position = cmp.Or(position, &[2]int64{e.Account, e.Sym})
			isMixed = isMixed || *position != [2]int64{e.Account, e.Sym}
			if err := takeFills(g.turnOf(e) - 1); err != nil {
				return false, err
			}
			if err := r.table.Apply(e); err != nil {
				return false, err
			}
		}
	}
	if err := takeFills(math.MaxInt64); err != nil {
		return false, err
	}
	return isMixed, r.table.EndFills()
}

// withClears returns a group's records with the later ones that have emptied a book.
func (l *LiveOrders) withClears(records []byte) []byte {
	width := l.rules.q.s.Width()
	if len(records) == 0 || len(l.clears) == 0 {
		return records
	}
	later, _ := placeOfRecord(l.clears, width, schema.Seq(records))
	l.records = append(l.records[:0], records...)
	for record := range slices.Chunk(l.clears[later:], width) {
		l.records, _ = insertRecord(l.records, record)
	}
	return l.records
}

// noteEffects sets the effects of a group's new reports. The table must not be settled yet.
func (l *LiveOrders) noteEffects(t *orders.Table, g *orderGroup, isMixed bool, effects []ReportEffect) {
	next, width := uint64(l.streams[ofOrders].next), l.rules.q.s.Width()
	for _, at := range t.Edits.Omitted {
		if at.Seq >= next {
			effects[at.Seq-next] = ReportRepeats
		}
	}
	isNew := func(b orders.Bust) bool { return b.At.Seq >= next }
	if !slices.ContainsFunc(t.Edits.Busts, isNew) && !t.HasDoubts() {
		return
	}
	effect := ReportRevises
	if isMixed {
		effect = ReportRevisesAny
	}
	first, _ := placeOfRecord(g.records[ofOrders], width, next)
	for record := range slices.Chunk(g.records[ofOrders][first:], width) {
		effects[schema.Seq(record)-next] = effect
	}
}
