package report

import (
	"bytes"
	"context"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const amendmentsHelp = `In the shapes trade and mbo, a bust (flag 512) voids the trade with the same
trade, sym and venue, and a correction (flag 256) replaces it at its original
time. --where, --since and --until select among the amended trades. --to hides
later amendments. --amendments ignore takes all records as they are stored.
In the shape execution, they refer to their fill by ref.`

const netHelp = `Busts and corrections are applied: busts and their trades are left out, and
corrected trades have their final values. --amendments ignore takes all records
as they are stored, and so does a filter that selects the flags 256 or 512.`

var (
	amendmentsParam = choice("amendments",
		"apply or ignore: `what` to do with busts and corrections (by the stream's fields)", "apply", "ignore")
	amendmentModes = map[string]query.AmendmentMode{"apply": query.ApplyAmendments, "ignore": query.IgnoreAmendments}
)

// An amendmentLog turns the amendments that a query finds into doubts and statistics.
type amendmentLog struct {
	query.AmendmentOptions
	x          *execution
	executions bool
	busted     bool // a selected trade was
	isOfOther  bool // see readsOther
	hasDropped bool
	applied    int
	doubtful   []query.Amendment
}

func (x *execution) newAmendmentLog() *amendmentLog {
	l := &amendmentLog{x: x, executions: x.holdsExecutions(), hasDropped: x.view.HasDropped()}
	l.Mode, l.OnAmendment = amendmentModes[x.args["amendments"]], l.add
	return l
}

func (l *amendmentLog) add(a query.Amendment) {
	l.busted = l.busted || a.Bust && a.Matched && a.Selected
	if a.Selected && a.Matched {
		l.applied++
	}
	l.addDoubt(a)
}

func (l *amendmentLog) addDoubt(a query.Amendment) {
	if a.Doubt(false) != "" {
		l.doubtful = append(l.doubtful, a)
	}
}

func (l *amendmentLog) reportApplied() {
	if l.applied > 0 {
		l.x.events = append(l.x.events, Event{Stats: &Stats{AmendmentsApplied: l.applied}})
		l.applied = 0
	}
}

// takeDoubts reports the applied amendments, and returns the doubts about those since the last call.
func (l *amendmentLog) takeDoubts() (doubts []tradeDoubt) {
	l.reportApplied()
	for _, a := range l.doubtful {
		if d, isDoubted := l.doubtOf(a); isDoubted {
			doubts = append(doubts, d)
		}
	}
	l.doubtful = nil
	return doubts
}

// doubtOf returns the trades that an amendment leaves in doubt, if there are any.
func (l *amendmentLog) doubtOf(a query.Amendment) (_ tradeDoubt, isDoubted bool) {
	x := l.x
	day := int64(dayLength.Seconds()) * x.schema.Unit().PerSecond()
	d := tradeDoubt{doubt: doubt(a.Doubt(l.hasDropped)), from: a.TradeTime, to: a.TradeTime}
	d.symbol, d.anySymbol = l.symbolOf(a)
	switch {
	case !a.Matched: // a venue amends a trade on the same day or the next
		d.from, d.to = a.Time-day, a.Time
	case a.Ambiguous:
		d.from = a.TradeTime - day
	}
	return d, d.doubt != ""
}

// readsOther tells the log that the amendments may be those of another stream than the query's own.
func (l *amendmentLog) readsOther(v *View) {
	l.isOfOther, l.hasDropped = true, l.hasDropped || v.HasDropped()
}

// symbolOf returns the symbol of an amendment's trade. isUnknown means that any symbol may be concerned.
func (l *amendmentLog) symbolOf(a query.Amendment) (symbol uint64, isUnknown bool) {
	x := l.x
	m, ok := x.schema.Member(x.sym)
	if !ok || m.Kind.IsID() || a.Stream >= len(x.view.Snapshots) || x.joined != nil || l.isOfOther {
		return 0, true
	}
	if a.Matched {
		return a.TradeSymbol, a.Moved
	}
	record, err := x.view.Snapshots[a.Stream].Get(nil, a.Seq)
	if err != nil {
		return 0, true
	}
	symbol = uint64(m.Kind.Int(m.Bytes(record)))
	return symbol, symbol == 0
}

// ofSelectedOrders returns the log for a list of orders. That query amends the fills of all orders, and applies its
// condition afterwards. So the amendments are counted again, for the part of it that an order shares with its fills.
func (l *amendmentLog) ofSelectedOrders(ctx context.Context, where query.Pred) *amendmentLog {
	x := l.x
	f, err := x.filter(where)
	if err != nil || !l.executions || l.applied+len(l.doubtful) == 0 {
		return l
	}
	var shared []string
	var unstated []query.Pred // a fill may leave a value to the order's other records
	for _, role := range []string{roles.Account, roles.Symbol, roles.Order} {
		m, ok := x.schema.Member(x.roles().Field(role))
		if !ok || !mentions(x.args["where"], m.Name) {
			continue
		}
		none := query.Eq(m.Name, 0)
		if m.Kind.IsID() {
			none = query.Eq(m.Name, "")
		}
		shared, unstated = append(shared, m.Name), append(unstated, none)
	}
	if shared == nil {
		return l
	}
	selected, _, _ := f.Split(shared...)
	memory := x.memory.Step()
	defer memory.Reset()
	_, to := x.bounds()
	narrow := x.newAmendmentLog()
	q := x.from(x.view).Within(memory).Seqs(0, to).Where(query.Or(append(unstated, selected)...))
	for _, err := range q.Amend(narrow.AmendmentOptions).Limit(1).Rows(ctx, "ts") {
		if err != nil {
			return l
		}
	}
	return narrow
}

// noteUnapplied refuses flags that look like amendments in a schema that does not define them. q reads the stream of
// snap. The result reports whether it has refused.
func (l *amendmentLog) noteUnapplied(ctx context.Context, snap *stream.Snapshot, q *query.Query) bool {
	if l.Mode != query.AmendmentsBySchema || l.x.amends(l.Mode, snap) {
		return false
	}
	found, _ := q.HasAmendments(ctx) // an error here concerns values that the result does not depend on
	if found {
		l.x.refuse(invalid("records have the flag of a bust (512) or a correction (256), but the stream lacks flags:u32 " +
			"or trade:u64; give --amendments apply if they are such, and otherwise --amendments ignore"))
	}
	return found
}

// amendByDefault applies the busts and corrections to a query of the stream of snap, unless the argument amendments has
// decided that. Without any, the query keeps its faster ways of reading.
func (l *amendmentLog) amendByDefault(ctx context.Context, q *query.Query, snap *stream.Snapshot) {
	x := l.x
	if x.args.has("amendments") || !x.amends(query.ApplyAmendments, snap) || l.noteUnapplied(ctx, snap, q) {
		return
	}
	found, _ := q.HasAmendments(ctx) // an error here concerns values that the result does not depend on
	if found || x.around[snap.Position(0).Stream].others != nil {
		q.Amend(l.AmendmentOptions)
	}
}

// amendRecords applies the amendments to a query that need not be about trades, and to its join.
func (x *execution) amendRecords(ctx context.Context, q *query.Query) *amendmentLog {
	l, snap := x.newAmendmentLog(), x.view.Snapshots[0]
	if j := x.joined; j != nil {
		l.amendBoth(q, snap, j.Right, j.snapshot)
		l.amendByDefault(ctx, j.Right, j.snapshot)
	} else if x.args.has("amendments") {
		q.Amend(l.AmendmentOptions)
	}
	if !x.asksForAmendments(ctx) {
		l.amendByDefault(ctx, q, snap)
	}
	return l
}

var amendmentFlag = lazyregexp.New(`\bflags\s*&\s*(256|512|768)\b`)

// asksForAmendments reports whether the arguments are about the records of busts and corrections themselves.
func (x *execution) asksForAmendments(ctx context.Context) bool {
	if mentions(x.args["by"], "flags") || amendmentFlag.MatchString(x.args["select"]+" "+x.args["having"]) {
		return true
	}
	flags, ok := x.schema.Member("flags")
	where := x.conditionOn(ctx, "flags")
	if !ok || where == nil {
		return false
	}
	none, others := make([]byte, x.schema.Width()), bytes.Repeat([]byte{0xff}, x.schema.Width())
	if field := flags.Bytes(others); len(field) > 1 {
		field[1] &^= (shapes.FlagBust | shapes.FlagCorrect) >> 8
	}
	return !where.MayHold(none, "flags") && !where.MayHold(others, "flags")
}

// amendBoth passes the argument amendments to each of two queries whose stream can have any. If neither can, the
// first query refuses it.
func (l *amendmentLog) amendBoth(left *query.Query, ofLeft *stream.Snapshot, right *query.Query,
	ofRight *stream.Snapshot) {
	if !l.x.args.has("amendments") {
		return
	}
	if l.x.amends(query.ApplyAmendments, ofRight) {
		right.Amend(l.AmendmentOptions)
	}
	if l.x.amends(query.ApplyAmendments, ofLeft) || !l.x.amends(query.ApplyAmendments, ofRight) {
		left.Amend(l.AmendmentOptions)
	}
}
