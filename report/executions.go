package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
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

// executionLifecycle prints the usual columns of a lifecycle, and then the IDs of each record.
func executionLifecycle(ctx context.Context, x *execution, columns []printing.ResultColumn,
	o query.LifecycleOptions, amendments *fills.Log) error {
	if x.args.has("fills") || x.args.has("fill_field") {
		return invalid("a stream of executions has its own fills: leave out FILLS and --fill-field")
	}
	o.Name, o.OrderFields = composer{}.Composed(x.args["order"]), x.args.fieldNames("order_field")
	q, err := x.selection(ctx)
	if err != nil {
		return err
	}
	events, err := findEvents(ctx, x, amendments, q, nil, 0, o)
	if err != nil {
		return err
	}
	if x.args.flag("state") {
		return new(orderQuery{x, nil, o, amendments}).print(ctx, append([]query.Event{}, events...))
	}
	x.noteOrders(slices.DeleteFunc(slices.Clone(events), func(e query.Event) bool { return e.Amendment != nil }))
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
	doubts := withholdEvents(x, events, amendments.Take())
	if doubts != nil {
		columns = append(columns, noteColumn())
	}
	kinds := x.roles().Codes(roles.Kind)
	p, err := x.begin(columns, nil)
	if err != nil {
		return err
	}
	for i, e := range events {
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
		if doubts != nil {
			p.Row.Text(x.doubts.cell(doubts[i]...))
		}
		if err := p.End(x.w.Write); err != nil {
			return err
		}
	}
	return nil
}

// noteOrders tells if the events are those of no order, or of several.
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
}

// checkExecutionScope refuses a reconciliation whose key has fills of several days or sessions in one stream, because
// it may have paired the wrong ones.
func checkExecutionScope(ctx context.Context, r *query.Reconciliation, left, right *comparedStream) error {
	for _, s := range []*comparedStream{left, right} {
		if !holdsExecutions(s.snapshot) {
			continue
		}
		var compared []string
		for _, pair := range r.Fields {
			if s == left {
				compared = append(compared, pair.Left)
			} else {
				compared = append(compared, pair.Right)
			}
		}
		for _, role := range []string{"day", "session"} {
			name := roleName(s.snapshot, role)
			if name == "" || slices.Contains(compared, name) {
				continue
			}
			varies, err := s.variesByKey(ctx, r, compared[:r.Keys], name)
			if err != nil {
				return err
			}
			if varies {
				return invalid("in the %s stream, fills of different %ss share an id; add %s to --key, or select one with "+
					"--where, --since or --until", s.side, role, name)
			}
		}
	}
	return nil
}

// differingKeys returns a condition that holds for the records whose key has a difference. Other keys have equal
// records in both streams, however those are paired.
func differingKeys(r *query.Reconciliation, key schema.Member) query.Pred {
	const most = 1 << 14
	if !key.Kind.IsID() || r.Len() > most {
		return query.And()
	}
	var ids []string
	for i := range r.Len() {
		d := r.At(i)
		record := cmp.Or(d.Left, d.Right)
		if record.IDs == nil || record.IDs[0] == "" { // its stream has no IDs in that field
			return query.And()
		}
		ids = append(ids, record.IDs[0])
	}
	return query.In(key.Name, ids...)
}

// variesByKey reports whether some selected fills have the same key, which has a difference, and other values in a field.
func (s *comparedStream) variesByKey(ctx context.Context, r *query.Reconciliation, keys []string,
	field string) (bool, error) {
	varies, q := fmt.Sprintf("min(%s) != max(%[1]s)", field), *s.query
	if found, err := s.HasGroup(ctx, q, nil, varies); !found {
		return false, err
	}
	first, _ := s.schema.Member(keys[0])
	q.Where(differingKeys(r, first)).Where(s.HasFillKind())
	if found, err := s.HasGroup(ctx, q, keys, varies); !found {
		return false, err
	}
	return s.HasGroup(ctx, *s.Amended(&q), keys, varies) // amending costs the most
}
