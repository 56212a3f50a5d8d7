package query

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// This file binds the rules of LiveOrders, which Orders learns from the streams as a whole. A new status, an amendment
// and a drop bind them again. The groups stay if the new rules give all other records the meaning that they had.

// bind prepares the rules by which the view reads the present snapshots, and the records that do not exist yet. earlier
// has the rules so far.
func (l *LiveOrders) bind(ctx context.Context, h *liveHistory, earlier *orderRun) error {
	queries, err := h.queries()
	if err != nil {
		return err
	}
	var amendments []Amendment
	o := OrderOptions{FillFields: earlier.o.FillFields, OrderDictionary: queries[ofOrders].env.Names,
		Amendments: &AmendmentOptions{OnAmendment: func(m Amendment) { amendments = append(amendments, m) }}}
	mem := l.mem.Step()
	r := newOrderRun(new(*queries[ofOrders]).Within(mem), &o)
	r.SidesAgree, r.isUnordered = earlier.SidesAgree, earlier.isUnordered
	l.base.open(r)
	var fills *Query
	if len(queries) > 1 {
		fills = r.upToEnd(queries[ofFills])
		o.FillDictionary = fills.env.Names
		if naming, _ := statedNaming(fills, o.FillFields); naming != roles.ByID {
			return ErrNotLive // further fills could prove another naming
		}
	}
	r.isSearch = true // a search reads all words of an ID, also those that no record has used yet
	if err := r.openSources(ctx, fills); err != nil {
		return err
	}
	r.isSearch, r.KeepsHistory = false, true
	if err := l.checkRules(ctx, r, amendments); err != nil {
		return err
	}
	for source, s := range l.streams {
		if err := s.bind(ctx, []*orderSource{r.own, r.fills}[source], amendments); err != nil {
			return err
		}
		s.amended = l.base.renumbered(source, s.amended)
	}
	l.dropTable()
	if l.rules != nil {
		l.rules.mem.Reset()
		r.Days = l.rules.Days
	}
	l.rules = r
	return nil
}

// checkRules fails unless the orders that the view has, or lacks, are the same under new rules.
func (l *LiveOrders) checkRules(ctx context.Context, r *orderRun, amendments []Amendment) error {
	if l.rules != nil && !r.continuesLive(l.rules) {
		return fmt.Errorf("%w: the rules have changed", ErrNotLive)
	}
	if l.watcher == nil {
		return nil
	}
	if slices.ContainsFunc(amendments, func(m Amendment) bool { return m.Doubt(r.HasOpening) != "" }) {
		return fmt.Errorf("%w: an amendment is in doubt", ErrNotLive)
	}
	if !r.IsReports || len(r.own.amended) == 0 {
		return nil
	}
	habits, err := r.bustHabits(ctx)
	if err == nil && l.rules != nil && !maps.Equal(habits, *l.rules.habits) {
		return fmt.Errorf("%w: a session treats busts in another way", ErrNotLive)
	}
	return err
}

// continuesLive reports whether r only adds statuses, amendments or an opening to some rules.
func (r *orderRun) continuesLive(old *orderRun) bool {
	describe := func(r *orderRun) string {
		rules := r.Rules
		rules.Days, rules.HasOpening, rules.IsOpeningWhole = nil, false, false
		return fmt.Sprint(rules, r.scope, r.own.fields)
	}
	if describe(r) != describe(old) {
		return false
	}
	if old.own.states == nil || r.own.states == nil {
		return old.own.states == r.own.states
	}
	isGone := func(v roles.Value) bool { return !slices.Contains(r.own.states.status.Values, v) }
	return !slices.ContainsFunc(old.own.states.status.Values, isGone)
}

func (s *liveSource) bind(ctx context.Context, source *orderSource, amendments []Amendment) (err error) {
	s.orderSource, s.rows = source, recordRows{}
	for i, v := range s.q.snapshots() {
		s.partitions[i].bound = v.End()
	}
	if s.run.IsReports {
		s.executions = s.q.executionRoles()
	}
	s.amendments = newAmendmentWatch(s.q, s.amends)
	for _, m := range amendments {
		s.amendments.add(m)
	}
	if s.rebinds == nil { // later rules have the same scope and the same kinds
		if s.rebinds, err = s.run.rebinding(ctx, source); err != nil {
			return err
		}
	}
	return errors.Join(s.rows.bind(s.q, s.fields), s.bindEvents())
}

// rebinding returns a filter for the records that can change how all orders are read, such as the first trade, a clear,
// or the first ID without a scope. After such a record, the rules must be prepared again.
func (r *orderRun) rebinding(ctx context.Context, s *orderSource) (*Filter, error) {
	if r.IsReports { // the scope is always the session
		return s.q.filter(Or())
	}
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

func (l *LiveOrders) readClears(ctx context.Context, h *liveHistory) error {
	if !l.rules.HasKinds || l.rules.IsReports {
		return nil
	}
	found, err := h.records(ctx, ofOrders, oneOf(l.rules.own.kind.Codes, uint8(shapes.Clear)))
	if err == nil {
		err = l.place(ctx, h, ofOrders, found)
	}
	if err != nil {
		return err
	}
	l.mem.Release(bytesOfRecords(l.clears))
	l.clears = found
	slices.SortFunc(l.clears, linkedRecord.compare)
	return l.mem.Reserve(bytesOfRecords(l.clears))
}

// UseDictionaries takes newer dictionaries of the orders and the fills. They must have the same sides, kinds and times
// in force.
func (l *LiveOrders) UseDictionaries(ctx context.Context, snapshots [][]*stream.Snapshot,
	dictionaries ...Dictionary) error {
	own := l.streams[ofOrders]
	status := own.q.field(roles.Status)
	hasNewStatus := own.strings == nil || own.strings.Len(status) != dictionaries[ofOrders].Len(status)
	for i, s := range l.streams {
		s.strings, s.all = dictionaries[i], s.all.withNames(dictionaries[i])
	}
	l.dropTable()
	if !hasNewStatus {
		return nil
	}
	h := &liveHistory{l: l, stored: snapshots}
	defer h.close()
	if err := l.rebind(ctx, h); err != nil {
		return err
	}
	return l.replayChanged(nil, nil)
}

// followChangedRules learns again what the records from some ends on may have changed for other orders.
func (l *LiveOrders) followChangedRules(ctx context.Context, h *liveHistory, ends []stream.Seq) error {
	if err := l.refreshDays(ctx, h); err != nil {
		return err
	}
	amends := false
	for source, s := range l.streams {
		amends = amends || s.hasNewAmendment
		s.hasNewAmendment = false
		if source == ofOrders && s.run.IsReports { // the next report of an amended order shows its session's habit
			isNew := func(r linkedRecord) bool { return r.seq() >= ends[r.partition] }
			amends = amends || slices.ContainsFunc(l.groups.changed, func(g *orderGroup) bool {
				return l.hasAmendment(g) && slices.ContainsFunc(g.records[ofOrders], isNew)
			})
		}
	}
	if !amends {
		return nil
	}
	return l.rebind(ctx, h)
}

// hasAmendment reports whether a group of executions has a bust or a correction. Any further fill may be its target.
func (l *LiveOrders) hasAmendment(g *orderGroup) bool {
	isAmendment := func(r linkedRecord) bool { return l.streams[ofOrders].amendments.isAmendment(r.row) }
	return l.rules.IsReports && slices.ContainsFunc(g.records[ofOrders], isAmendment)
}

// rebind prepares the rules again, and has the groups replayed whose fills are amended in another way now.
func (l *LiveOrders) rebind(ctx context.Context, h *liveHistory) error {
	source := len(l.streams) - 1 // that has the trades
	s := l.streams[source]
	before := s.amended
	if err := l.bind(ctx, h, l.rules); err != nil || l.watcher == nil {
		return err
	}
	var changed []orders.Place
	for at, net := range s.amended {
		if !isSameNet(net, before[at]) {
			changed = append(changed, at)
		}
	}
	for at := range before {
		if s.amended[at] == nil && !l.base.hides(source, at) {
			changed = append(changed, at)
		}
	}
	if len(changed) > 0 && l.rules.IsReports {
		if hasCopies, err := l.rules.hasCopiedFills(ctx); hasCopies || err != nil {
			return errors.Join(err, fmt.Errorf("%w: an amendment may concern the copy of its fill", ErrNotLive))
		}
	}
	wanted := map[orderKey]bool{}
	for _, at := range changed {
		if stream.Seq(at.Seq) >= s.partitions[at.Stream].next {
			continue
		}
		row, err := h.get(source, at)
		if err != nil {
			return err
		}
		l.touch(source, row, wanted)
	}
	_, err := l.recall(ctx, h, wanted)
	return err
}

// touch has the groups of a stored record replayed. It adds the IDs of the groups that are not in memory to wanted.
func (l *LiveOrders) touch(source int, row []byte, wanted map[orderKey]bool) {
	for _, key := range l.keysOf(source, row) {
		if g := l.groups.byID[key]; g != nil {
			l.groups.noteChanged(g)
		} else {
			wanted[key] = true
		}
	}
}

func isSameNet(a, b *orders.NetFill) bool {
	for ; a != nil && b != nil; a, b = a.Before, b.Before {
		if a.Place != b.Place {
			return false
		}
	}
	return a == b
}

// An amendmentWatch tells the new records that may change which fills are amended.
type amendmentWatch struct {
	flags schema.Member // has no Name if the stream has no amendments
	// Partitions and FIX logs have no order, so a fill may come after its amendment. id is then the field by which an
	// amendment names its fill, and named has the values that amendments have.
	id    schema.Member
	named map[string]bool
}

func newAmendmentWatch(q *Query, amends bool) (w amendmentWatch) {
	if !amends {
		return w
	}
	w.flags, w.named = q.role("flags"), map[string]bool{}
	if q.holdsExecutions() {
		w.id = q.role("exec")
	} else if q.several != nil {
		w.id = q.role(roles.Trade)
	}
	return w
}

func (w amendmentWatch) add(m Amendment) {
	switch {
	case w.id.Name == "":
	case w.id.Kind.IsID():
		w.named[m.ID] = true
	default:
		w.named[fmt.Sprint(m.Trade)] = true
	}
}

func (w amendmentWatch) isAmendment(row []byte) bool {
	return w.flags.Name != "" && numberOf(w.flags, row)&amendmentBits != 0
}

// isNamed reports whether an earlier amendment may be meant for a new record.
func (w amendmentWatch) isNamed(row []byte) bool {
	switch {
	case len(w.named) == 0:
		return false
	case w.id.Kind.IsID():
		id := textOf(w.id, row)
		return id != "" && w.named[id]
	}
	return w.named[fmt.Sprint(uint64(numberOf(w.id, row)))]
}
