package query

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// An order in a stream of executions has several IDs, which other orders may use on other days. The search reads the
// records with the IDs that it knows, groups them into orders, and repeats that with the new IDs of the wanted ones.
// It ignores the query's condition, which would cut the chain of replacements.

// An orderName is an ID of an order: the sender's, or ours.
type orderName struct {
	id   string
	ours bool
}

// An orderReport is a record that the search has read.
type orderReport struct {
	tradeRecord
	event        orders.Event
	session, day uint64
	names        []orderName // from prior, order and client, as far as they are set
	amends       bool
	asked        bool   // it has the ID that the caller gave
	order        uint32 // its number in the Table
}

// isPlaceholder reports whether senders write id where they have none. "0" can also be a real ID.
func isPlaceholder(id string) bool {
	return slices.Contains([]string{"0", "NONE", "N/A", "UNKNOWN"}, strings.ToUpper(id))
}

// orderIDs returns the IDs that link a record to others. Placeholders would link all orders that have them.
func (r *executionRoles) orderIDs(rec []byte) (prior, order, client string) {
	kind := r.kindOf(rec)
	prior, order, client = textOf(r.prior, rec), r.orderOf(rec), textOf(r.client, rec)
	if prior == client || r.isCopy(rec) || isPlaceholder(prior) && kind != shapes.Replace {
		prior = ""
	}
	if isPlaceholder(order) && (kind == shapes.Reject || kind == shapes.Pending) {
		order = ""
	}
	if isPlaceholder(client) && client != "0" {
		client = ""
	}
	return prior, order, client
}

type orderSearch struct {
	q        *Query
	roles    *executionRoles
	grouping *orderRun
	name     string
	fields   []schema.Member // that may hold name
	days     Pred            // to which the search is limited
	records  []*orderReport
	read     map[recordPlace]bool
	searched map[orderName]bool
}

// executionLifecycle is Lifecycle for a stream of executions.
func (q *Query) executionLifecycle(ctx context.Context, o LifecycleOptions) ([]Event, error) {
	s, err := q.oneBudget().newOrderSearch(o)
	if err != nil {
		return nil, err
	}
	if err := s.openTable(ctx, o); err != nil {
		return nil, err
	}
	asked := s.holding(s.fields, []string{s.name})
	if err := s.narrowDays(ctx, asked); err != nil {
		return nil, err
	}
	if o.Exec {
		if asked, err = s.withAmendedFills(ctx, asked); err != nil {
			return nil, err
		}
	}
	wanted, err := s.run(ctx, asked)
	if err != nil {
		return nil, err
	}
	orders, numbers := map[recordPlace]int{}, map[uint32]int{}
	var sessions, days []uint64
	for _, r := range wanted {
		if _, ok := numbers[r.order]; !ok {
			numbers[r.order] = len(numbers)
		}
		orders[r.place()] = numbers[r.order]
		sessions, days = append(sessions, r.session), append(days, r.day)
	}
	// The condition has no sequence numbers, because they would hide dropped records and later amendments.
	named := Or(asked, s.naming(slices.Collect(maps.Keys(s.searched))))
	if len(wanted) > 0 {
		named = And(named, In(s.roles.session.Name, sessions...), In(s.roles.day.Name, days...))
	}
	list, err := events(ctx, s.q, named, o, false)
	if err != nil {
		return nil, err
	}
	return s.arrange(list, orders), nil
}

func (q *Query) newOrderSearch(o LifecycleOptions) (*orderSearch, error) {
	if err := q.checkRetired("kind", "session", "day", "order", "client", "prior"); err != nil {
		return nil, err
	}
	r := q.executionRoles()
	s := &orderSearch{q: q, roles: r, name: o.Name, read: map[recordPlace]bool{}, searched: map[orderName]bool{}}
	for _, m := range []schema.Member{r.order, r.client, r.prior} {
		if m.Name != "" && !m.Kind.IsID() {
			return nil, fmt.Errorf("%w: in executions, %s must be an ID, not %v", ErrInvalid, m.Name, m.Kind)
		}
		if len(o.OrderFields) == 0 {
			s.fields = append(s.fields, m)
		}
	}
	for _, name := range o.OrderFields {
		m, _ := q.s.Member(name)
		if !m.Kind.IsID() {
			return nil, fmt.Errorf("%w: in executions, an order is found by an ID, and %.70q is none", ErrInvalid, name)
		}
		s.fields = append(s.fields, m)
	}
	if o.Exec {
		s.fields = append(s.fields, r.exec)
	}
	if o.Name == "" || o.Name == "NONE" {
		return nil, fmt.Errorf("%w: %q stands for no ID: name an order", ErrInvalid, o.Name)
	}
	if !slices.ContainsFunc(s.fields, func(m schema.Member) bool { return fitsID(m, storedID(m, o.Name)) }) {
		return nil, fmt.Errorf("%w: %.70q fits none of the fields that hold the IDs of orders", ErrInvalid, o.Name)
	}
	return s, nil
}

func (s *orderSearch) openTable(ctx context.Context, o LifecycleOptions) error {
	r := newOrderRun(s.q, &OrderOptions{OrderDictionary: o.OrderDictionary,
		Amendments: &AmendmentOptions{Mode: IgnoreAmendments}})
	r.isSearch = true
	err := r.openSources(ctx, nil)
	if err == nil {
		s.grouping = r.fork()
	}
	return err
}

// storedID returns the short form of an ID that is too long for a field, as a FIX import may have stored it.
func storedID(m schema.Member, id string) string {
	if m.Name == "" || len(id) <= m.Kind.Size() {
		return id
	}
	return string(fixrecord.FitID([]byte(id), m.Kind.Size()))
}

// holding returns the condition that one of the fields has one of the IDs.
func (*orderSearch) holding(fields []schema.Member, ids []string) Pred {
	var terms []Pred
	for _, m := range fields {
		var fitting []string
		for _, id := range ids {
			if stored := storedID(m, id); fitsID(m, stored) {
				fitting = append(fitting, stored)
			}
		}
		if len(fitting) > 0 {
			terms = append(terms, In(m.Name, fitting...))
		}
	}
	return Or(terms...)
}

// naming returns the condition that a record has one of the names.
func (s *orderSearch) naming(names []orderName) Pred {
	ids := map[bool][]string{}
	for _, n := range names {
		ids[n.ours] = append(ids[n.ours], n.id)
	}
	return Or(s.holding([]schema.Member{s.roles.order}, ids[false]),
		s.holding([]schema.Member{s.roles.client, s.roles.prior}, ids[true]))
}

// run returns the records of the orders that have a record for which asked holds, by time.
func (s *orderSearch) run(ctx context.Context, asked Pred) ([]*orderReport, error) {
	if err := s.fetch(ctx, asked, true); err != nil {
		return nil, err
	}
	var ahead lookahead
	for {
		wanted, err := s.group()
		if err != nil {
			return nil, err
		}
		var fresh []orderName
		var last *orderReport // with a fresh name
		for _, r := range wanted {
			for _, name := range r.names {
				if !s.searched[name] {
					s.searched[name], fresh = true, append(fresh, name)
					last = r
				}
			}
		}
		if len(fresh) == 0 {
			return wanted, nil
		}
		fresh, err = ahead.extend(ctx, s, sessionDay{last.session, last.day}, fresh)
		if err != nil {
			return nil, err
		}
		if err := s.fetch(ctx, s.naming(fresh), false); err != nil {
			return nil, err
		}
	}
}

// fetch adds the records for which p holds. The last scan, in events, reports what is missing.
func (s *orderSearch) fetch(ctx context.Context, p Pred, asked bool) error {
	var events []orders.Event
	for rows, err := range s.query(p).storedRows(ctx, s.grouping.own.fields...) {
		if err == nil {
			events, err = s.grouping.own.read(events[:0], rows)
		}
		for i := 0; err == nil && i < rows.Len(); i++ {
			err = s.add(rows, i, &events[i], asked)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *orderSearch) add(rows *Rows, i int, e *orders.Event, asked bool) error {
	at := recordPlace{rows.Stream(i), rows.Seq(i)}
	if s.read[at] {
		return nil
	}
	if len(s.records) == eventsMax {
		return fmt.Errorf("%w: more than %d records with the IDs of the order", ErrTooMany, eventsMax)
	}
	rec, err := rows.Record(nil, i)
	if err != nil {
		return err
	}
	roles := s.roles
	s.read[at] = true
	s.records = append(s.records, &orderReport{
		rec: rec, stream: at.stream, seq: at.seq, event: *e,
		session: numberOf(roles.session, rec), day: numberOf(roles.day, rec),
		names: roles.orderNames(rec), amends: roles.amends(rec), asked: asked,
	})
	return s.q.budget.Reserve(3*amendedBytes + int64(len(rec)))
}

// group divides the records among orders, and returns those of the wanted orders by time.
func (s *orderSearch) group() ([]*orderReport, error) {
	slices.SortFunc(s.records, func(x, y *orderReport) int { return compareByTime(&x.tradeRecord, &y.tradeRecord) })
	t := s.grouping.table
	t.Clear()
	var asked []*orderReport
	for _, r := range s.records {
		order, isOwn, err := t.Assign(&r.event, r.amends)
		if err != nil {
			return nil, err
		}
		r.order = order
		if r.asked && isOwn {
			asked = append(asked, r)
		}
	}
	for _, r := range s.records {
		r.order = t.Survivor(r.order)
	}
	wanted := map[uint32]bool{}
	for _, r := range asked {
		wanted[r.order] = true
	}
	return slices.DeleteFunc(slices.Clone(s.records), func(r *orderReport) bool { return !wanted[r.order] }), nil
}

// arrange keeps the events of the numbered orders, sorts them by order and time, and sets Order and Filled.
func (s *orderSearch) arrange(list []Event, orders map[recordPlace]int) []Event {
	kept := list[:0]
	for _, e := range list {
		if number, ok := orders[e.place()]; ok {
			e.Order = number
			kept = append(kept, e)
		}
	}
	slices.SortStableFunc(kept, func(x, y Event) int {
		return cmp.Or(cmp.Compare(x.Order, y.Order), cmp.Compare(x.Time, y.Time))
	})
	var filled Value
	for i := range kept {
		e := &kept[i]
		if i == 0 || e.Order != kept[i-1].Order {
			filled = intValue(exact.Int{}, e.Quantity.scale)
		}
		if s.roles.kindOf(e.Record) == shapes.Execute {
			filled.num.Add(e.fills())
		}
		e.Filled = filled
	}
	return kept
}
