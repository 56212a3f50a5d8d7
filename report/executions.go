package report

import (
	"cmp"
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// This file has what the queries add for a stream of the shape execution. Package query selects and amends its fills.

func holdsExecutions(snap *stream.Snapshot) bool {
	return query.HoldsExecutions(snap.Versions(), snap.Schema())
}

func (x *execution) holdsExecutions() bool { return holdsExecutions(x.view.Snapshots[0]) }

// roleName returns the present name of a field that may have been renamed, or "".
func roleName(snap *stream.Snapshot, name string) string {
	m, _ := snap.Versions().Member(snap.Schema(), name)
	return m.Name
}

// amends is AmendmentMode.Applies, which cannot recognize executions or a trade's ID under other names.
func (x *execution) amends(m query.AmendmentMode, snap *stream.Snapshot) bool {
	_, hasFlags := snap.Schema().Index("flags")
	if m == query.ApplyAmendments && hasFlags && x.rolesOf(snap).Field(roles.Trade) != roles.Trade {
		return true
	}
	return m.Applies(snap.Schema()) || m != query.IgnoreAmendments && holdsExecutions(snap)
}

// executionLifecycle prints the usual columns of a lifecycle, and then the IDs of each record.
func executionLifecycle(ctx context.Context, x *execution, columns []printing.ResultColumn,
	o query.LifecycleOptions, amendments *amendmentLog) error {
	if x.args.has("fills") || x.args.has("fill_field") {
		return invalid("a stream of executions has its own fills: leave out FILLS and --fill-field")
	}
	o.Name, o.OrderFields = composer{}.Composed(x.args["order"]), x.args.fieldNames("order_field")
	q, err := x.selection(ctx)
	if err != nil {
		return err
	}
	events, err := amendments.lifecycle(ctx, q, nil, 0, o)
	if err != nil {
		return err
	}
	if x.args.flag("state") {
		return x.listOrders(ctx, nil, o, amendments, append([]query.Event{}, events...))
	}
	x.noteOrders(slices.DeleteFunc(slices.Clone(events), func(e query.Event) bool { return e.Amendment != nil }))
	amendments.noteCounts()
	snap, split := x.view.Snapshots[0], len(x.view.Snapshots) > 1
	if split {
		columns = slices.Insert(columns, 0, countColumn("partition"))
	}
	var ids []func(rec []byte) string
	names := []string{"order", "client", "exec"}
	if o.History {
		names = append(names, "ref", "prior")
	}
	for _, name := range names {
		if m, ok := snap.Versions().Member(x.schema, x.roles().Field(name)); ok {
			ids = append(ids, func(rec []byte) string { return string(m.AppendID(nil, m.Bytes(rec))) })
			columns = append(columns, textColumn(name))
		}
	}
	kinds := x.roles().Codes(roles.Kind)
	p, err := x.begin(columns, nil)
	if err != nil {
		return err
	}
	for _, e := range events {
		if split {
			p.Row.Int(int64(e.Stream))
		}
		p.Time(e.Time)
		p.Row.Text(cmp.Or(printing.AmendmentName(e), printing.KindName(&kinds, e.Record)))
		p.Row.Uint(uint64(e.Seq))
		p.Cells(e.Price, e.Quantity, e.Filled)
		for _, id := range ids {
			p.Row.Text(id(e.Record))
		}
		if err := p.End(x.w.Write); err != nil {
			return err
		}
	}
	return nil
}

// noteOrders warns if the events are those of several orders, or may be.
func (x *execution) noteOrders(events []query.Event) {
	snap := x.view.Snapshots[0]
	day, _ := snap.Versions().Member(x.schema, "day")
	orders := min(1, len(events))
	for i := 1; i < len(events); i++ {
		if events[i].Order != events[i-1].Order {
			orders++
		}
	}
	if orders == 0 {
		hint := "; --exec also searches ExecIDs"
		if x.args.flag("exec") {
			hint = ""
		}
		x.note("no selected record has the id %.70q%s", x.args["order"], hint)
	}
	if orders > 1 {
		x.note("%d orders have this id, and are listed one after the other; --where selects one by %s, %s or %s",
			orders, day.Name, roleName(snap, "session"), cmp.Or(roleName(snap, "order"), "order"))
	}
	if sym, ok := x.schema.Member(x.sym); ok && variesInOrder(events, sym) {
		x.note("records of several symbols count as one order, and filled adds them up; --where selects one by %s",
			sym.Name)
	}
	if variesInOrder(events, day) {
		x.note("records of several days count as one order; if the id was reused, --where %s==N shows one day",
			day.Name)
	}
}

// variesInOrder reports whether two events of one order differ in a field.
func variesInOrder(events []query.Event, m schema.Member) bool {
	for i := 1; i < len(events); i++ {
		before, e := events[i-1], events[i]
		if e.Order == before.Order && !slices.Equal(m.Bytes(e.Record), m.Bytes(before.Record)) {
			return true
		}
	}
	return false
}

// noteExecutionScope warns if a reconciliation can have paired equal ExecIDs of different days or sessions.
func (x *execution) noteExecutionScope(ctx context.Context, r *query.Reconciliation, left, right *comparedStream) {
	s, other, used := left, right, func(p query.FieldPair) string { return p.Left }
	if !holdsExecutions(left.snapshot) {
		s, other, used = right, left, func(p query.FieldPair) string { return p.Right }
	}
	if !holdsExecutions(s.snapshot) {
		return
	}
	for _, role := range []string{"day", "session"} {
		name := roleName(s.snapshot, role)
		if slices.ContainsFunc(r.Fields, func(p query.FieldPair) bool { return used(p) == name }) {
			continue
		}
		lowest, highest := s.span(ctx, name)
		if holdsExecutions(other.snapshot) || lowest != highest || role == "day" && exceedOneDay(ctx, s, other) {
			x.note("the %s is not compared, so fills of different %[1]ss that share an id can be paired; "+
				"add it to --key, or select one with --where, --since or --until", role)
		}
	}
}

// span returns the lowest and the highest value of a field among the selected records. If they
// cannot be read, it returns a wide range, so that the caller warns.
func (s *comparedStream) span(ctx context.Context, field string) (lowest, highest int64) {
	r, err := s.query.OnMissing(nil).Run(ctx, query.Min(field), query.Max(field))
	if err != nil || r.Len() == 0 {
		return 0, math.MaxInt64
	}
	lowest, _ = r.At(0, 0).Int64()
	highest, _ = r.At(0, 1).Int64()
	return lowest, highest
}

// exceedOneDay reports whether the selected records of the streams span 24 hours or more.
func exceedOneDay(ctx context.Context, streams ...*comparedStream) bool {
	var seconds []int64
	for _, s := range streams {
		first, last := s.span(ctx, "ts")
		perSecond := s.schema.Unit().PerSecond()
		seconds = append(seconds, first/perSecond, last/perSecond)
	}
	return slices.Max(seconds)-slices.Min(seconds) >= 24*60*60
}
