package report

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/printing"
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
of the order's records.

--save keeps all open orders in a file, whatever the filters select. --opening
continues from that file, even if the older records have been dropped. The list
then lacks the orders that were closed by then.`,
	Example: `  ledgerctl orders data/executions --open
  ledgerctl orders data/orders data/fills --where account==7
  ledgerctl orders data/executions --where status==cancelled
  ledgerctl orders data/executions --open --opening mon.json --save tue.json`,
	Params: append([]Param{
		fillsParam, fillFieldParam,
		{Name: "open", Type: Bool, Help: "print only the orders that can still trade, or may"},
		{Name: "limit", Shorthand: "n", Type: Integer, check: between(0, 1<<63),
			Help: "print at most `n` orders (0: all)"},
		{Name: "opening", Type: Input, Help: "begin with the open orders in this `file`"},
		{Name: "save", Type: Output, Help: "also write all open orders to this `file`"},
		amendmentsParam, partialParam, rawParam,
	}, RangeParams()...),
	check: checkOrderArgs,
}

func orders(ctx context.Context, x *execution) error {
	r := x.roles()
	x.named = roleNamesOf(r, true)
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
	if err := x.checkOrderMeanings(ctx); err != nil {
		return err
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
	if fills != nil && of.FillFields == nil {
		o.FillFields = x.fillFields(fills.Snapshots[0])
	}
	return o, err
}

// orderCondition returns the condition of the argument where, and adds its terms on the state of an order to o.
func (x *execution) orderCondition(ctx context.Context, fills *query.Query, o *query.OrderOptions) (query.Pred, error) {
	if o.Events != nil { // the filter has selected the records of a lifecycle
		return x.parseWhere(ctx)
	}
	scope, codes := x.scope(ctx)
	holds, err := query.ParseOrderCondition(scope, x.args["where"], x.from(x.view), fills, o)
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
	o.Events, o.InParts = events, true
	holds, err := x.orderCondition(ctx, ofFills, &o)
	if err != nil {
		return err
	}
	selected := x.from(x.view).Where(holds).Where(query.Ge("seq", x.args.number("from")))
	saved, err := x.bindSavedOrders(&o, amendments)
	if err != nil {
		return err
	}
	if fills != nil {
		amendments.readsOther(fills)
	}
	stored, err := x.storedOrderDoubts(ctx, o.Until)
	if err != nil {
		return err
	}
	var amended orderDoubts
	if events == nil {
		o.Doubts = func() func(*query.Order) bool {
			amended = amendments.ofSelectedOrders(ctx, holds).doubtsOfOrders(stored)
			return amended.selection(o.Open)
		}
	}
	list, err := query.Orders(ctx, selected, ofFills, o)
	if err != nil {
		return x.explainOrders(err)
	}
	traded := cmp.Or(fills, x.view)
	columns := x.orderColumns(traded.Snapshots[0])
	amendments.noteUnapplied(ctx, traded.Snapshots[0], x.from(traded))
	if events == nil {
		x.noteOrderList(ctx, list)
	} else {
		if err := amendments.findBeside(ctx, events, traded); err != nil {
			return err
		}
		amended, columns = amendments.doubtsOfOrders(stored), append(columns, textColumn("events"))
	}
	if err := saved.write(x, amended); err != nil {
		return err
	}
	return x.writeOrders(list, columns, amended, events != nil)
}

// writeOrders prints a list. withEvents adds the column events.
func (x *execution) writeOrders(list *query.OrderList, columns []printing.ResultColumn, amended orderDoubts,
	withEvents bool) error {
	x.nulls = map[string]int64{x.roles().Field(roles.Account): 0, x.sym: 0}
	_, keys := x.symbolColumn()
	begin := x.begin
	if list.Next != nil {
		begin = x.beginWithView
	}
	p, err := begin(columns, keys)
	if err != nil {
		return err
	}
	left := x.args.number("limit")
	for order, err := range x.ordersOf(list) {
		if err != nil {
			return err
		}
		amended.withhold(order)
		x.printOrder(p, order)
		if withEvents {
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

// ordersOf yields the orders of a list and of its further parts. It takes a scan slot for each of those.
func (x *execution) ordersOf(list *query.OrderList) iter.Seq2[*query.Order, error] {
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
			err := x.admit()
			if err == nil {
				list, err = list.Next(x.scan)
				err = x.failure(err)
			}
			x.yieldSlot()
			if err == nil {
				err = x.writeEvents()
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
func (x *execution) checkOrderMeanings(ctx context.Context) error {
	r := x.roles()
	lacks := func(role string) bool { return !x.hasField(r.Field(role)) && r.Field(role) != "" }
	if !r.HoldsStates() {
		if lacks(roles.Kind) && r.HasUnknownStatuses() {
			return invalid("the statuses are not understood; %s", x.remedy(ctx, r.Codes(roles.Status)))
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
	if lacks(roles.Filled) && lacks(roles.Leaves) && !x.args.has("fills") {
		return invalid("no field is known to have the filled or the remaining quantity, so a partly filled order " +
			"would count as untouched; state it: ledgerctl alter DIR --role filled=FIELD or --role leaves=FIELD, " +
			"or --role filled= if there is none")
	}
	return nil
}

// noteOrderList tells what would fill the empty cells of a list.
func (x *execution) noteOrderList(ctx context.Context, list *query.OrderList) {
	if list.Notes["fills missing"] > 0 {
		x.note("the stream has no fills; if another stream has them, name that too")
	}
	if list.Strays > 0 {
		x.note("fills of orders that the stream lacks: %d", list.Strays)
	}
	r := x.roles()
	if !r.HoldsStates() {
		return
	}
	quantity := r.Field(r.OfOrder(roles.Quantity))
	if quantity != "" && !x.hasField(quantity) && !x.hasField(r.Field(roles.Leaves)) {
		x.note("no field is known to have the order's quantity, so qty and open are empty; state it: " +
			"ledgerctl alter DIR --role order_quantity=FIELD")
	}
	statuses := r.Codes(roles.Status)
	if statuses.Field.Name == "" || list.Notes["unclear event"]+list.Notes["later report overruled"] == 0 {
		return
	}
	if seq, value, found := x.findUnlisted(ctx, statuses, query.Pred{}); found {
		x.note("record %d has the status %.40q, which leaves its order in doubt; %s", seq, value,
			x.remedy(ctx, statuses))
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

func (x *execution) printOrder(p *printing.Results, o *query.Order) {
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
	note := strings.Join(o.Notes, "; ")
	if o.IsUndecided {
		note = x.doubts.cell(doubt(cmp.Or(note, "no report has the order's quantity or how it ended")))
	}
	p.Row.Text(note)
}
