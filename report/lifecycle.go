package report

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/stream"
)

var (
	fillsParam = Param{Name: "fills", Type: Stream, Positional: true,
		Help: "the stream with the fills, if it is another one"}
	fillFieldParam = Param{Name: "fill_field", Flag: "fill-field", Type: Fields,
		Help: "the `list` of fields of FILLS that hold the id (taker, maker, taker_order, maker_order)"}
)

var lifecycleQuery = Definition{
	Name:    "lifecycle",
	takes:   orderEvents,
	Usage:   "ORDERS [FILLS] ORDER [flags]",
	Summary: "Print what happened to one order",
	Help: `Print all records about the order with the ID ORDER, by time. These are the
records of ORDERS that have the ID in their field order, and the records of
FILLS that name it as taker or maker. The column filled is the quantity of the
order's fills so far. If FILLS has no fill of the order, filled counts the
executions in ORDERS, including hidden ones.

In the shape execution, give no FILLS. ORDER is the venue's ID or any client ID
of the order, and the command follows the order through its replacements.

--history lists each fill as it was first reported, and then the events bust and
correct. An order whose only records are busted fills is always listed that way.

If several venues use the same ID, select one with --where 'venue == 2'.
docs/reference/orders.md has the exact rules.`,
	Example: `  ledgerctl lifecycle data/orders data/fills 4711
  ledgerctl lifecycle data/aapl 16113575
  ledgerctl lifecycle data/orders data/fills DESK-1 \
    --order-field id --fill-field order_id`,
	Path: "/orders/{order}",
	Params: []Param{
		fillsParam,
		{Name: "order", Type: String, Positional: true, Help: "the order's number, or its id if ids are strings"},
		{Name: "where", Type: Expression, Help: "read only records of ORDERS that match this `condition`"},
		amendmentsParam, partialParam, rawParam,
		{Name: "exec", Type: Bool, Help: "also find the order by the ExecID of one of its reports"},
		{Name: "history", Type: Bool, Help: "list busts and corrections as events, after the fills as first reported"},
		{Name: "order_field", Flag: "order-field", Type: Fields,
			Help: "the `list` of fields of ORDERS that hold the id (order)"},
		fillFieldParam,
		{Name: "state", Type: Bool, Help: "print the rows of orders instead; events numbers their rows of --history from 0"},
	},
	check: func(a Args) error {
		if !a.has("order") {
			return invalid("which order? name a stream of orders, one of fills if there is one, and the order's number")
		}
		if a.flag("state") && (a.has("where") || a.has("order_field") || a.flag("history")) {
			return invalid("--state cannot be combined with --where, --order-field or --history")
		}
		if a.flag("history") && a["amendments"] == "ignore" {
			return invalid("--history shows what busts and corrections do: leave out --amendments ignore")
		}
		return nil
	},
}

// usualFillFields are those that package query looks for in a stream of fills.
var usualFillFields = []string{"taker", "maker", "taker_order", "maker_order"}

// fillFields returns the fields in which a stream of fills names its orders, also under a new name.
func fillFields(x *execution, fills *stream.Snapshot) []string {
	fields := roles.Read(x.rolesOf(fills)).NamingFields()
	for _, usual := range []string{"taker", "maker"} {
		if name := roleName(fills, usual); name != "" && name != usual && !slices.Contains(fields, name) {
			fields = append(fields, name)
		}
	}
	return fields
}

// setIDFields sets the fields that hold the order's id. fills may be nil.
func setIDFields(x *execution, o *query.LifecycleOptions, fills *stream.Snapshot) error {
	o.OrderFields, o.FillFields = x.args.fieldNames("order_field"), x.args.fieldNames("fill_field")
	if o.OrderFields == nil {
		if err := x.roles().Check(roles.Order); err != nil {
			return asInvalid(err)
		}
		o.OrderFields = []string{x.roles().Field(roles.Order)}
	}
	for _, name := range o.OrderFields {
		if !x.hasField(name) && name != "seq" {
			return invalid("orders: there is no field %.70q; --order-field names the field that holds the id", name)
		}
	}
	inFills := func(name string) bool { _, ok := fills.Schema().Member(name); return ok }
	for _, name := range o.FillFields {
		if fills == nil || !inFills(name) {
			return invalid("--fill-field: there is no stream of fills with a field %.70q", name)
		}
	}
	if fills != nil && o.FillFields == nil && roles.Read(x.rolesOf(fills)).NamingFields() == nil {
		ours, _ := x.schema.Member(o.OrderFields[0])
		theirs, found := fills.Schema().Member(x.rolesOf(fills).Field(roles.Order))
		if found && theirs.Kind == ours.Kind && !holdsExecutions(fills) {
			o.FillFields = []string{theirs.Name}
			return nil
		}
		return invalid("the fills have none of the fields %s; --fill-field names the field that holds the id",
			strings.Join(usualFillFields, ", "))
	}
	return nil
}

// orderName returns the argument order if it is an ID, or a string in one of the dictionaries. Otherwise
// it must be a number. With the argument raw, a number is always the stored value.
func orderName(x *execution, o query.LifecycleOptions, fills *stream.Snapshot) (string, error) {
	id, order := x.args["order"], o.OrderFields[0]
	if field, _ := x.schema.Member(order); field.Kind.IsID() {
		return composer{}.Composed(id), nil
	}
	numeric := isSequence(id)
	_, known := o.OrderDictionary.Number(order, id)
	fields := o.FillFields
	if fills != nil {
		fields = append(fillFields(x, fills), fields...)
	}
	for _, field := range fields {
		if !known && o.FillDictionary != nil {
			_, known = o.FillDictionary.Number(field, id)
		}
	}
	switch {
	case numeric && (!known || x.args.flag("raw")):
		if name, ok := o.OrderDictionary.Text(order, x.args.number("order")); ok && !x.args.flag("raw") {
			x.note("no order has the id %s; it is the code of order %q", id, name)
		}
		return "", nil
	case known:
		return id, nil
	case o.OrderDictionary.Has(order):
		return "", invalid("no order has the id %.40q", id)
	}
	return "", invalid("%.40q is no order's number, which is a whole number from 0", id)
}

// noteNamesakes tells that the events are those of several orders, as with one ID at several venues.
func noteNamesakes(x *execution, events []query.Event) {
	orders := 0
	for _, e := range events {
		orders = max(orders, e.Order+1)
	}
	if orders > 1 {
		x.note("%d orders have this id, and are listed one after the other; --where selects one", orders)
	}
}

func lifecycle(ctx context.Context, x *execution) error {
	x.named = roleNamesOf(x.roles(), false)
	if err := x.requireRoles(x.view.Snapshots[0], roles.Price, roles.Quantity); err != nil {
		return err
	}
	columns, err := printing.EventColumns(x.schema, x.px, x.qty)
	if err != nil {
		return asInvalid(err)
	}
	if err := new(x.roles().Codes(roles.Kind)).Check(); err != nil {
		return asInvalid(err)
	}
	amendments := x.own.NewLog()
	o := query.LifecycleOptions{Amendments: &amendments.AmendmentOptions, Exec: x.args.flag("exec"),
		History: x.args.flag("history") || x.args.flag("state")}
	if x.args.flag("partial") { // not x.missing: the two streams can have equal gaps
		o.OnMissing = func(d *stream.DroppedError) { x.events = append(x.events, Event{Gap: &Gap{DroppedError: *d}}) }
		o.OnMissingFills = func(d *stream.DroppedError) {
			x.events = append(x.events, Event{Gap: &Gap{DroppedError: *d, OfFills: true}})
		}
	}
	if x.holdsExecutions() {
		return executionLifecycle(ctx, x, columns, o, amendments)
	}
	return orderLifecycle(ctx, x, columns, o, amendments)
}

// openFills returns the stream of the argument fills or nil, and sets the fields and strings that name orders.
func openFills(ctx context.Context, x *execution, o *query.LifecycleOptions) (fills *View, err error) {
	var snap *stream.Snapshot
	if x.args.has("fills") {
		source, v, err := x.openOther(ctx, "fills", x.args["fills"])
		if err == nil {
			o.FillDictionary, err = x.idStrings(ctx, source)
		}
		if err != nil {
			return nil, err
		}
		x.surround(source, v)
		fills, snap = v, v.Snapshots[0]
		err = cmp.Or(x.checkStated(snap.Schema()), x.requireRoles(snap, roles.Price, roles.Quantity),
			x.streams[v].CheckAmounts(x.rolesOf(snap).Field(roles.Price), x.rolesOf(snap).Field(roles.Quantity)),
			checkSecondStream(roles.Read(x.rolesOf(snap)), x.args.fieldNames("fill_field")))
		if err != nil {
			return nil, invalid("fills: %v", err)
		}
	}
	if err := setIDFields(x, o, snap); err != nil {
		return nil, err
	}
	o.OrderDictionary, err = x.idStrings(ctx, x.source)
	return fills, err
}

// checkSecondStream refuses a stream of fills of which it is not known that each record is a fill, or has a kind.
func checkSecondStream(g roles.Reading, namingFields []string) error {
	if g.Form == roles.States && !g.Has(roles.Kind) && len(g.Statuses) > 0 {
		return fmt.Errorf("the field %s may tell fills from other records; state that with ledgerctl alter FILLS "+
			"--role kind=%[1]s, or that each record is a fill with ledgerctl alter FILLS --holds fills", g.Statuses[0])
	}
	return g.Ask([]string{roles.Kind}, namingFields)
}

// orderLifecycle prints an order's records from a stream of orders, and perhaps one of fills.
func orderLifecycle(ctx context.Context, x *execution, columns []printing.ResultColumn,
	o query.LifecycleOptions, amendments *fills.Log) error {
	v, err := openFills(ctx, x, &o)
	if err != nil {
		return err
	}
	var fills *query.Query
	var fillSnapshot *stream.Snapshot
	ordersSplit, fillsSplit := len(x.view.Snapshots) > 1, false
	if v != nil {
		fills, fillsSplit = x.from(v), len(v.Snapshots) > 1
		fillSnapshot = v.Snapshots[0]
		amendments.ReadsOther(x.streams[v])
	}
	if o.Name, err = orderName(x, o, fillSnapshot); err != nil {
		return err
	}
	orders, err := x.selection(ctx)
	if err != nil {
		return err
	}
	events, err := findEvents(ctx, x, amendments, orders, fills, x.args.number("order"), o)
	if err != nil {
		return err
	}
	if x.args.flag("state") {
		return new(orderQuery{x, v, o, amendments}).print(ctx, append([]query.Event{}, events...))
	}
	kinds := x.roles().Codes(roles.Kind)
	isUnlisted := func(e query.Event) bool { return !e.Fill && !kinds.IsStandard && kinds.In(e.Record) == 0 }
	if slices.ContainsFunc(events, isUnlisted) {
		if err := x.own.CheckCodes(ctx, x.holds, roles.Kind); err != nil {
			return err
		}
	}
	noteNamesakes(x, events)
	x.refuse(x.own.CheckUnapplied(ctx, x.from(x.view)))
	if fills != nil {
		x.refuse(x.streams[v].CheckUnapplied(ctx, fills))
	}
	doubts := withholdEvents(x, events, amendments.Take())
	if doubts != nil {
		columns = append(columns, noteColumn())
	}
	if ordersSplit || fillsSplit {
		columns = slices.Insert(columns, 0, countColumn("partition"))
	}
	p, err := x.begin(columns, nil)
	if err != nil {
		return err
	}
	for i, e := range events {
		if e.Fill && fillsSplit || !e.Fill && ordersSplit {
			p.Row.Int(int64(e.Stream))
		} else if ordersSplit || fillsSplit {
			p.Row.Empty()
		}
		write := func(row *Row) error {
			if doubts != nil {
				row.Text(x.doubts.cell(doubts[i]...))
			}
			return x.w.Write(row)
		}
		if err := p.Events(&kinds, events[i:i+1], write); err != nil {
			return err
		}
	}
	return nil
}

// findEvents is query.Lifecycle. If busts have left nothing of the order, it returns its history: an empty result would
// say that the order is unknown.
func findEvents(ctx context.Context, x *execution, l *fills.Log, orders, fills *query.Query, order uint64,
	o query.LifecycleOptions) ([]query.Event, error) {
	events, err := query.Lifecycle(ctx, orders, fills, order, o)
	if err != nil || len(events) > 0 || (!l.HasBusted && !x.own.NetsReports()) {
		return events, err
	}
	o.History, o.Amendments = true, &query.AmendmentOptions{Mode: l.Mode}
	return query.Lifecycle(ctx, orders, fills, order, o)
}
