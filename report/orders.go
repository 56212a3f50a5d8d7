package report

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

var ordersQuery = Definition{
	Name:    "orders",
	takes:   orderEvents,
	Usage:   "ORDERS [FILLS] [flags]",
	Summary: "Print the state of each order",
	Help: `Print one row for each order, after its replacements, busts and corrections.
status is pending, open, partial, filled, cancelled, rejected, expired or
unknown. If the records do not decide a cell, that cell is empty, and the column
note says why.

FILLS is the output of a matching engine. Besides fills, it may contain the
engine's own decisions, such as rejections and expiries.

--until and --to give the state at that point. The other filters select whole
orders. In --where, the names account, sym, side, px, qty, status, filled and
open mean the cells of the order's row. Any other field must match in one of the
order's records.

--save writes all open orders to a file, whatever the filters select. --opening
continues from that file, even if the older records have been dropped. The list
then lacks the orders that were closed before the file was saved.

docs/reference/orders.md has the exact rules. docs/reference/state.md explains
--keep, and docs/live.md explains --follow.`,
	Example: `  ledgerctl orders data/executions --open
  ledgerctl orders data/executions --open --follow
  ledgerctl orders data/orders data/fills --where 'account == "bob"'
  ledgerctl orders data/executions --where status==cancelled
  ledgerctl orders data/executions --open --opening mon.json --save tue.json`,
	Params: append([]Param{
		fillsParam, fillFieldParam,
		{Name: "open", Type: Bool, Help: "print only the orders that can still trade, or may"},
		{Name: "limit", Shorthand: "n", Type: Integer, check: between(0, 1<<63),
			Help: "print at most `n` orders (0: all)"},
		{Name: "opening", Type: Input, Help: "begin with the open orders in this `file`"},
		{Name: "save", Type: Output, Help: "also write all open orders to this `file`"},
		accountParam, followRowsParam, amendmentsParam, partialParam, rawParam,
	}, RangeParams()...),
	check: checkOrderArgs,
}

// An orderQuery finds the states of orders, for orders, book and lifecycle.
type orderQuery struct {
	*execution
	fills      *View                  // may be nil
	names      query.LifecycleOptions // has the fields and strings that name orders
	amendments *fills.Log
}

// foundOrders are the result of an orderQuery.
type foundOrders struct {
	*query.OrderList
	doubts orderDoubts
}

func orders(ctx context.Context, x *execution) error {
	q, found, err := findOrders(ctx, x)
	if err != nil {
		return err
	}
	return q.writeOrders(found.OrderList, q.orderColumns(), found.doubts, false)
}

// findOrders finds the selected orders and their doubts, for the command, for retention and for a live view. It writes
// the argument save.
func findOrders(ctx context.Context, x *execution) (*orderQuery, foundOrders, error) {
	x.named = roleNamesOf(x.roles(), true)
	if err := x.takeNamedOrders(); err != nil {
		return nil, foundOrders{}, err
	}
	q, err := openOrderQuery(ctx, x)
	if err != nil {
		return nil, foundOrders{}, err
	}
	found, err := q.list(ctx, q.args.flag("open"), nil)
	return q, found, err
}

// openOrderQuery checks what the streams mean, and opens that of the fills.
func openOrderQuery(ctx context.Context, x *execution) (*orderQuery, error) {
	r := x.roles()
	needed := []string{roles.Order, r.OfOrder(roles.Price), r.OfOrder(roles.Quantity)}
	if r.HoldsStates() && r.Check(needed...) == nil { // a state may have only the rest of its order
		needed = needed[:1]
	}
	err := x.requireRoles(x.view.Snapshots[0], needed...)
	if err = cmp.Or(err, x.askRoles(roles.Symbol, roles.Side, roles.Account, roles.Client, roles.Prior)); err != nil {
		return nil, err
	}
	if x.args.has("from") || x.args.has("to") {
		if err := x.view.CheckSequenceRange(); err != nil {
			return nil, err
		}
	}
	q := &orderQuery{execution: x, amendments: x.own.NewLog()}
	if err := cmp.Or(q.checkOrderMeanings(ctx), askTimeInForce(ctx, x)); err != nil {
		return nil, err
	}
	q.names.Amendments = &q.amendments.AmendmentOptions
	q.fills, err = openFills(ctx, x, &q.names)
	return q, err
}

// options returns those for the arguments.
func (q *orderQuery) options() (query.OrderOptions, error) {
	c, err := q.args.Condition(q.schema.Unit())
	o := query.OrderOptions{FillFields: q.names.FillFields, OrderDictionary: q.names.OrderDictionary,
		Amendments: q.names.Amendments, FillDictionary: q.names.FillDictionary, Since: c.Since, Until: c.Until,
		InParts: true}
	if _, to := q.bounds(); q.args.has("to") {
		o.To = &to
	}
	if q.args.flag("partial") {
		o.OnMissing = q.missing
	}
	if q.fills != nil && o.FillFields == nil {
		o.FillFields = fillFields(q.execution, q.fills.Snapshots[0])
	}
	return o, err
}

// condition returns the condition of the argument where, and adds its terms on the state of an order to o.
func (q *orderQuery) condition(ctx context.Context, fills *query.Query, o *query.OrderOptions) (query.Pred, error) {
	if o.Events != nil { // the filter has selected the records of a lifecycle
		return q.parseWhere(ctx)
	}
	scope, codes := q.scope(ctx)
	holds, err := query.ParseOrderCondition(scope, q.args["where"], q.from(q.view), fills, o)
	if err = codes.failure("where", err); err != nil {
		return holds, err
	}
	q.holds = Condition{Since: o.Since, Until: o.Until}.inTimes(holds)
	if err := q.checkFilter(ctx, holds); err != nil {
		return holds, err
	}
	if err := q.checkOrderCodes(ctx); err != nil {
		return holds, err
	}
	return holds, checkTimesInForce(ctx, q.execution)
}

// askTimeInForce refuses requests with a spare field that may end an order at once. A venue's events need none.
func askTimeInForce(ctx context.Context, x *execution) error {
	if recordKinds[x.args["records"]] == query.Events {
		return nil
	}
	return x.ask(ctx, roles.TimeInForce)
}

// checkTimesInForce refuses a limit order whose time in force or whose type has no word.
func checkTimesInForce(ctx context.Context, x *execution) error {
	r := x.roles()
	if err := x.askRoles(roles.TimeInForce); err != nil {
		return err
	}
	if r.HoldsStates() || x.holdsExecutions() { // such records say by themselves when an order has ended
		return nil
	}
	if err := x.own.CheckOrderTypes(ctx, x.holds); err != nil || !r.Has(roles.TimeInForce) {
		return err
	}
	limits := x.own.Known(r.Field(roles.TimeInForce), query.And())
	if r.Has(roles.Kind) {
		limits = query.And(limits, fills.HasCode(r, roles.Kind, shapes.Limit))
	}
	return x.own.CheckCodes(ctx, query.And(x.holds, limits), roles.TimeInForce)
}

// traded returns the stream with the fills.
func (q *orderQuery) traded() *View { return cmp.Or(q.fills, q.view) }

// list returns the selected orders, or those of a lifecycle if events is not nil. It writes the argument save.
func (q *orderQuery) list(ctx context.Context, onlyOpen bool, events []query.Event) (found foundOrders, _ error) {
	o, err := q.options()
	if err != nil {
		return found, err
	}
	var ofFills *query.Query
	if q.fills != nil {
		ofFills = q.from(q.fills)
	}
	o.Open, o.Events = onlyOpen, events
	holds, err := q.condition(ctx, ofFills, &o)
	if err != nil {
		return found, err
	}
	selected := q.from(q.view).Where(holds).Where(query.Ge("seq", q.args.number("from")))
	saved, err := q.bindSavedOrders(ctx, &o)
	if err != nil {
		return found, err
	}
	if q.fills != nil {
		q.amendments.ReadsOther(q.streams[q.fills])
	}
	stored, err := storedOrderDoubts(ctx, *q.own, o.Until)
	if err != nil {
		return found, err
	}
	if events == nil {
		o.Doubts = func() func(*query.Order) bool {
			ofOrders := holds
			if o.OnEnd != nil { // all open orders are saved, each with its doubts
				ofOrders = query.And()
			}
			narrow, err := q.amendments.OfSelectedOrders(ctx, ofOrders)
			q.refuse(err)
			found.doubts, err = doubtsOfOrders(narrow, stored)
			q.refuse(err)
			return found.doubts.selection(o.Open)
		}
		o.Withholds = func(order *query.Order) bool {
			return orderDoubts{byID: found.doubts.byID, trades: found.doubts.trades}.causeOf(order) != ""
		}
	}
	if found.OrderList, err = query.Orders(ctx, selected, ofFills, o); err != nil {
		return found, q.explainOrders(err)
	}
	q.refuse(q.streams[q.traded()].CheckUnapplied(ctx, q.from(q.traded())))
	if events == nil {
		q.noteOrderList(ctx, found.OrderList)
	} else {
		if err := q.amendments.FindBeside(ctx, events, q.streams[q.traded()]); err != nil {
			return found, err
		}
		if found.doubts, err = doubtsOfOrders(q.amendments, stored); err != nil {
			return found, err
		}
	}
	return found, saved.write(q.execution)
}

// print prints the orders that the events of a lifecycle belong to.
func (q *orderQuery) print(ctx context.Context, events []query.Event) error {
	found, err := q.list(ctx, false, events)
	if err != nil {
		return err
	}
	return q.writeOrders(found.OrderList, append(q.orderColumns(), textColumn("events")), found.doubts, true)
}

// writeOrders prints a list. withEvents adds the column events.
func (q *orderQuery) writeOrders(list *query.OrderList, columns []printing.ResultColumn, amended orderDoubts,
	withEvents bool) error {
	q.nulls = q.absentKeys()
	_, keys := q.symbolColumn()
	begin := q.begin
	if list.Next != nil {
		begin = q.beginWithView
	}
	p, err := begin(columns, keys)
	if err != nil {
		return err
	}
	left := q.args.number("limit")
	for order, err := range q.ordersOf(list) {
		if err != nil {
			return err
		}
		amended.withhold(order)
		q.printOrder(p, order)
		if withEvents {
			p.Row.Text(strings.Trim(fmt.Sprint(order.Events), "[]"))
		}
		if err := cmp.Or(p.End(q.w.Write), q.request.Err()); err != nil {
			return err
		}
		left--
		if left == 0 {
			break
		}
	}
	return nil
}

// absentKeys returns the codes that stand for no account and no symbol.
func (q *orderQuery) absentKeys() map[string]int64 {
	return map[string]int64{q.roles().Field(roles.Account): 0, q.sym: 0}
}

// ordersOf yields the orders of a list and of its further parts. It takes a scan slot for each of those.
func (q *orderQuery) ordersOf(list *query.OrderList) iter.Seq2[*query.Order, error] {
	return func(yield func(*query.Order, error) bool) {
		for {
			for order := range list.All {
				if !yield(order, nil) {
					return
				}
			}
			if list.Next == nil {
				return
			}
			err := q.admit()
			if err == nil {
				list, err = list.Next(q.scan)
				err = q.failure(err)
			}
			q.yieldSlot()
			if err == nil {
				err = q.writeEvents()
			}
			if err != nil {
				yield(nil, err)
				return
			}
		}
	}
}

// checkOrderMeanings refuses a stream in which nothing is known to tell what has become of an order. A role that is
// stated to have no field ends the refusal.
func (q *orderQuery) checkOrderMeanings(ctx context.Context) error {
	r := q.roles()
	lacks := func(role string) bool { return !q.hasField(r.Field(role)) && r.Field(role) != "" }
	if !r.HoldsStates() {
		if lacks(roles.Kind) && r.HasUnknownStatuses() {
			if slices.Max(q.view.ends()) == 0 { // the first record will bring the first word
				return nil
			}
			return invalid("the statuses are not understood; %s", q.own.Remedy(ctx, r.Codes(roles.Status)))
		}
		if lacks(roles.Kind) {
			return invalid("no field is known to tell an order from its cancellation; state it: ledgerctl alter DIR " +
				"--role kind=FIELD or --role status=FIELD, or --role kind= if each record enters an order")
		}
		return nil
	}
	if err := r.Check(roles.Status, roles.Filled, roles.Leaves); err != nil {
		return asInvalid(err)
	}
	if lacks(roles.Filled) && lacks(roles.Leaves) && !q.args.has("fills") {
		return invalid("no field is known to have the filled or the remaining quantity, so a partly filled order " +
			"would count as untouched; state it: ledgerctl alter DIR --role filled=FIELD or --role leaves=FIELD, " +
			"or --role filled= if there is none")
	}
	return nil
}

// The notes of an order for which noteOrderList has a remedy.
const lacksFills, hasUnclearEvent, isOverruled = "fills missing", "unclear event", "later report overruled"

// noteOrderList tells what would fill the empty cells of a list.
func (q *orderQuery) noteOrderList(ctx context.Context, list *query.OrderList) {
	if list.Notes[lacksFills] > 0 {
		q.note("the stream has no fills; if another stream has them, name that too")
	}
	if list.Strays > 0 {
		q.note("fills of orders that the stream lacks: %d", list.Strays)
	}
	r := q.roles()
	if !r.HoldsStates() {
		return
	}
	quantity := r.Field(r.OfOrder(roles.Quantity))
	if quantity != "" && !q.hasField(quantity) && !q.hasField(r.Field(roles.Leaves)) {
		q.note("no field is known to have the order's quantity, so qty and open are empty; state it: " +
			"ledgerctl alter DIR --role order_quantity=FIELD")
	}
	statuses := r.Codes(roles.Status)
	if statuses.Field.Name == "" || list.Notes[hasUnclearEvent]+list.Notes[isOverruled] == 0 {
		return
	}
	if v, _ := q.own.FindUnlisted(ctx, statuses, q.holds); v.IsFound { // the rows have the doubt in any case
		q.note("record %d has the status %.40q, which leaves its order in doubt; %s", v.Seq, v.Text,
			q.own.Remedy(ctx, statuses))
	}
}

func textColumn(name string) printing.ResultColumn {
	return printing.ResultColumn{Name: name, Text: true}
}

// quantityDecimals returns the most that the fills and the states of the orders have.
func (q *orderQuery) quantityDecimals() uint8 {
	traded := q.traded().Snapshots[0]
	qty, _ := traded.Schema().Member(q.rolesOf(traded).Field(roles.Quantity))
	if r := q.roles(); r.ReportsStates() {
		for _, role := range []string{roles.Quantity, roles.Filled, roles.Leaves} {
			m, _ := r.Schema.Member(r.Field(role))
			qty.Scale = max(qty.Scale, m.Scale)
		}
	}
	return qty.Scale
}

// orderColumns returns the columns of printOrder.
func (q *orderQuery) orderColumns() (columns []printing.ResultColumn) {
	field := func(name string) printing.ResultColumn {
		if name == roles.Side && !q.roles().Codes(roles.Side).IsStandard { // the query has translated it
			return printing.ResultColumn{Name: name, Kind: schema.U8}
		}
		if own := roleName(q.view.Snapshots[0], q.roles().Field(q.roles().OfOrder(name))); own != "" {
			found, _ := q.columns([]string{name, own})
			return found[0]
		}
		return textColumn(name)
	}
	for _, name := range []string{"order", "client", "account", "sym", "side", "px"} {
		columns = append(columns, field(name))
	}
	traded := q.traded().Snapshots[0]
	px, _ := traded.Schema().Member(q.rolesOf(traded).Field(roles.Price))
	for _, name := range []string{"qty", "filled", "open"} {
		c := field("qty")
		c.Column = query.Column{Name: name, Kind: schema.I64, Scale: max(c.Scale, q.quantityDecimals())}
		columns = append(columns, c)
	}
	average := query.Column{Name: "avg_px", Scale: px.Scale + printing.AverageDigits}
	columns = append(columns, printing.ResultColumn{Column: average}, textColumn("status"))
	for _, name := range []string{"entry_ts", "first_fill_ts", "last_ts"} {
		columns = append(columns, printing.ResultColumn{Name: name, Kind: schema.I64, Time: true})
	}
	if q.holdsExecutions() {
		return append(columns, field("session"), textColumn("note"))
	}
	return append(columns, field("venue"), textColumn("note"))
}

func (q *orderQuery) printOrder(p *printing.Results, o *query.Order) {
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
	p.Row.Text(q.noteOf(o))
}

// noteOf returns an order's cell in the column note.
func (q *orderQuery) noteOf(o *query.Order) string {
	if !o.IsUndecided {
		return strings.Join(o.Notes, "; ")
	}
	return q.doubts.cell(doubtsAbout(o)...)
}

// doubtsAbout returns nil unless an order is undecided. Each of its notes is then a doubt of its own, so that the
// query's error names a cause once, however many orders have it.
func doubtsAbout(o *query.Order) (doubts []doubt) {
	switch {
	case !o.IsUndecided:
		return nil
	case len(o.Notes) == 0:
		return []doubt{"no report has the order's quantity or how it ended"}
	}
	for _, note := range o.Notes {
		doubts = append(doubts, doubt(note))
	}
	return doubts
}
