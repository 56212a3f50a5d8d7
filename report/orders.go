package report

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

var ordersQuery = Definition{
	Name:    "orders",
	takes:   orderEvents,
	Usage:   "ORDERS [FILLS] [flags]",
	Summary: "Print the state of each order",
	Help: `Print one row for each order, after its replacements, busts and corrections.
status is pending, open, partial, filled, cancelled, rejected, expired or
unknown. What the records do not tell is empty, and note says why.

--until and --to give the state at that point. The other filters select whole
orders. In --where, account, sym, side, px, qty, status, filled and open are
those of the row, and status == open is --open. Other fields must match in one
of the order's records.`,
	Example: `  ledgerctl orders data/executions --open
  ledgerctl orders data/orders data/fills --where account==7
  ledgerctl orders data/executions --where status==cancelled`,
	Params: append([]Param{
		fillsParam, fillFieldParam,
		{Name: "open", Type: Bool, Help: "print only the orders that can still trade"},
		{Name: "limit", Shorthand: "n", Type: Integer, check: between(0, 1<<63),
			Help: "print at most `n` orders (0: all)"},
		amendmentsParam, partialParam, rawParam,
	}, RangeParams()...),
}

func orders(ctx context.Context, x *execution) error {
	r := x.roles()
	needed := []string{roles.Order, r.OfOrder(roles.Price), r.OfOrder(roles.Quantity)}
	if r.HoldsStates() && r.Check(needed...) == nil { // a state may have only the rest of its order
		needed = needed[:1]
	}
	err := x.requireRoles(x.view.Snapshots[0], needed...)
	if err = cmp.Or(err, x.askRoles(roles.Symbol, roles.Side, roles.Account, roles.Client, roles.Prior)); err != nil {
		return err
	}
	if x.args.has("from") || x.args.has("to") {
		if err := x.view.CheckSequenceRange(); err != nil {
			return err
		}
	}
	amendments := x.newAmendmentLog()
	o := query.LifecycleOptions{Amendments: &amendments.AmendmentOptions}
	fills, err := x.openFills(ctx, &o)
	if err != nil {
		return err
	}
	return x.listOrders(ctx, fills, o, amendments, nil)
}

// orderOptions returns the options for the arguments. of has the fields and strings that name orders.
func (x *execution) orderOptions(fills *View, of query.LifecycleOptions) (query.OrderOptions, error) {
	c, err := x.args.Condition(x.schema.Unit())
	o := query.OrderOptions{FillFields: of.FillFields, OrderDictionary: of.OrderDictionary, Amendments: of.Amendments,
		FillDictionary: of.FillDictionary, Since: c.Since, Until: c.Until, Open: x.args.flag("open")}
	if _, to := x.bounds(); x.args.has("to") {
		o.To = &to
	}
	if x.args.flag("partial") {
		o.OnMissing = x.missing
	}
	for i := 0; fills != nil && of.FillFields == nil && i < len(usualFillFields); i++ {
		if name := roleName(fills.Snapshots[0], usualFillFields[i]); name != "" {
			o.FillFields = append(o.FillFields, name)
		}
	}
	return o, err
}

// orderCondition returns the condition of the argument where, and adds its terms on the state of an order to o.
func (x *execution) orderCondition(ctx context.Context, fills *query.Query, o *query.OrderOptions) (query.Pred, error) {
	if o.Events != nil { // the filter has selected the records of a lifecycle
		return x.parseWhere(ctx)
	}
	scope, codes := x.scope(ctx)
	holds, err := queries.ParseOrderCondition(scope, x.args["where"], x.from(x.view), fills, o)
	if err = codes.failure("where", err); err != nil {
		return holds, err
	}
	x.holds = Condition{Since: o.Since, Until: o.Until}.inTimes(holds)
	return holds, x.checkOrderCodes(ctx)
}

// listOrders prints all selected orders, or those of a lifecycle if events is not nil. fills may be nil.
func (x *execution) listOrders(ctx context.Context, fills *View, of query.LifecycleOptions, amendments *amendmentLog,
	events []query.Event) error {
	o, err := x.orderOptions(fills, of)
	if err != nil {
		return err
	}
	var ofFills *query.Query
	if fills != nil {
		ofFills = x.from(fills)
	}
	o.Events = events
	holds, err := x.orderCondition(ctx, ofFills, &o)
	if err != nil {
		return err
	}
	selected := x.from(x.view).Where(holds).Where(query.Ge("seq", x.args.number("from")))
	list, err := query.Orders(ctx, selected, ofFills, o)
	if err != nil {
		return err
	}
	traded := cmp.Or(fills, x.view)
	columns := x.orderColumns(traded.Snapshots[0])
	if events == nil {
		amendments.noteUnapplied(ctx, traded.Snapshots[0], x.from(traded))
		amendments.ofSelectedOrders(ctx, holds).noteCounts()
		x.noteOrderList(ctx, list, o.Open)
	} else {
		columns = append(columns, textColumn("events"))
	}
	x.nulls = map[string]int64{x.roles().Field(roles.Account): 0, x.sym: 0}
	_, keys := x.symbolColumn()
	p, err := x.begin(columns, keys)
	if err != nil {
		return err
	}
	left := x.args.number("limit")
	for order := range list.All {
		printOrder(p, order)
		if events != nil {
			p.Row.Text(strings.Trim(fmt.Sprint(order.Events), "[]"))
		}
		if err := cmp.Or(p.End(x.w.Write), x.request.Err()); err != nil {
			return err
		}
		left--
		if left == 0 {
			break
		}
	}
	return nil
}

func (x *execution) noteOrderList(ctx context.Context, list *query.OrderList, onlyOpen bool) {
	if x.roles().HoldsStates() {
		x.noteStates(ctx, list)
	} else if !x.hasField(x.roles().Field(roles.Kind)) {
		x.note("the stream has no field kind, so each record enters an order, and none cancels one")
		if r := x.roles(); r.HasUnknownStatuses() {
			x.note("the list ignores the status; %s", x.remedy(ctx, r.Codes(roles.Status)))
		}
	}
	var counts []string
	for _, note := range slices.Sorted(maps.Keys(list.Notes)) {
		counts = append(counts, fmt.Sprintf("%s (%d)", note, list.Notes[note]))
	}
	if counts != nil {
		x.note("orders with a note: %s", strings.Join(counts, ", "))
	}
	if list.Notes["fills missing"] > 0 {
		x.note("the stream has no fills; if another stream has them, name that too")
	}
	if list.Notes["some fills missing"] > 0 {
		x.note("where some fills are missing, filled is the sender's CumQty; positions lack those fills")
	}
	if list.Unknown > 0 && onlyOpen {
		x.note("the list of open orders leaves out %s with the status unknown",
			units.Plural(uint64(list.Unknown), "order"))
	}
	if list.Notes["same ID as another order"] > 0 && onlyOpen {
		x.note("where orders have the same ID, the list of open ones may lack one; compare the list of all orders")
	}
	if list.Strays > 0 {
		x.note("fills of orders that the stream lacks are left out: %d", list.Strays)
	}
}

// noteStates tells what a list from the states of orders has guessed, and which status it could not read.
func (x *execution) noteStates(ctx context.Context, list *query.OrderList) {
	r := x.roles()
	if h := r.Holds(); !h.IsStated && !h.HasLastFill {
		x.note("because of the field %s, each record counts as the whole state of its order; confirm that: "+
			"ledgerctl alter DIR --holds orders", h.Fields[0])
	}
	if err := r.Check(roles.Status, roles.Filled, roles.Leaves); err != nil {
		x.note("the result uses neither field, because %v", err)
	}
	x.noteMissingAmounts()
	statuses := r.Codes(roles.Status)
	if statuses.Field.Name == "" || list.Notes["unclear event"]+list.Notes["later report overruled"] == 0 {
		return
	}
	if seq, value, found := x.findUnlisted(ctx, statuses, query.Pred{}); found {
		x.note("record %d has the status %.40q, which leaves its order in doubt; %s", seq, value,
			x.remedy(ctx, statuses))
	}
}

// noteMissingAmounts warns if the states of orders lack a quantity that the list needs. A role that is stated to have
// no field ends the warning.
func (x *execution) noteMissingAmounts() {
	r := x.roles()
	has := func(role string) bool { return x.hasField(r.Field(role)) }
	lacks := func(role string) bool { return !has(role) && r.Field(role) != "" }
	if lacks(r.OfOrder(roles.Quantity)) && !has(roles.Leaves) {
		x.note("no field is known to have the order's quantity, so qty and open are empty; state it: " +
			"ledgerctl alter DIR --role order_quantity=FIELD")
	}
	if lacks(roles.Filled) && lacks(roles.Leaves) && !x.args.has("fills") {
		x.note("no field is known to have the filled or the remaining quantity, so a partly filled order may " +
			"count as untouched; state it: ledgerctl alter DIR --role filled=FIELD or --role leaves=FIELD, " +
			"or --role filled= if there is none")
	}
}

func textColumn(name string) printing.ResultColumn {
	return printing.ResultColumn{Column: query.Column{Name: name}, Text: true}
}

// orderColumns returns the columns of printOrder. traded is the stream with the fills.
func (x *execution) orderColumns(traded *stream.Snapshot) (columns []printing.ResultColumn) {
	field := func(name string) printing.ResultColumn {
		if name == roles.Side && !x.roles().Codes(roles.Side).IsStandard { // the query has translated it
			return printing.ResultColumn{Column: query.Column{Name: name, Kind: schema.U8}}
		}
		if own := roleName(x.view.Snapshots[0], x.roles().Field(x.roles().OfOrder(name))); own != "" {
			found, _ := x.columns([]string{name, own})
			return found[0]
		}
		return textColumn(name)
	}
	for _, name := range []string{"order", "client", "account", "sym", "side", "px"} {
		columns = append(columns, field(name))
	}
	px, _ := traded.Schema().Member(x.rolesOf(traded).Field(roles.Price))
	qty, _ := traded.Schema().Member(x.rolesOf(traded).Field(roles.Quantity))
	if r := x.roles(); r.ReportsStates() {
		for _, role := range []string{roles.Quantity, roles.Filled, roles.Leaves} {
			m, _ := r.Schema.Member(r.Field(role))
			qty.Scale = max(qty.Scale, m.Scale)
		}
	}
	for _, name := range []string{"qty", "filled", "open"} {
		c := field("qty")
		c.Column = query.Column{Name: name, Kind: schema.I64, Scale: max(c.Scale, qty.Scale)}
		columns = append(columns, c)
	}
	average := query.Column{Name: "avg_px", Scale: px.Scale + printing.AverageDigits}
	columns = append(columns, printing.ResultColumn{Column: average}, textColumn("status"))
	for _, name := range []string{"entry_ts", "first_fill_ts", "last_ts"} {
		columns = append(columns, printing.ResultColumn{Column: query.Column{Name: name, Kind: schema.I64, Time: true}})
	}
	if x.holdsExecutions() {
		return append(columns, field("session"), textColumn("note"))
	}
	return append(columns, field("venue"), textColumn("note"))
}

func printOrder(p *printing.Results, o *query.Order) {
	p.Begin(func(int) query.Value { return o.Symbol })
	p.Row.Buf = append(p.Row.Buf, o.IDText...) // of the text and the value, one is empty
	p.Cell(o.ID)
	p.Row.Buf = append(p.Row.Buf, o.ClientText...)
	p.Cell(o.Client)
	p.Row.Buf = append(p.Row.Buf, o.AccountText...)
	p.Cell(o.Account)
	p.Row.Buf = append(p.Row.Buf, o.SymbolText...)
	p.Cells(o.Symbol, o.Side, o.Price, o.Quantity, o.Filled, o.Open, o.Average)
	p.Row.Text(o.Status)
	p.Cells(o.Entry, o.FirstFill, o.Last)
	p.Row.Buf = append(p.Row.Buf, o.SourceText...)
	p.Cell(o.Source)
	p.Row.Text(strings.Join(o.Notes, "; "))
}
