package report

import (
	"cmp"
	"context"
	"strconv"

	"example.com/ledger/internal/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

const amendmentsHelp = `In the shapes trade and mbo, a bust (flag 512) voids the trade with the same
trade, sym and venue, and a correction (flag 256) replaces it at its original
time. --where, --since and --until select among the amended trades. --to hides
later amendments. --amendments ignore takes all records as they are stored.
In the shape execution, they refer to their fill by ref.`

const storedAmendmentsHelp = `Busts and corrections count as stored, with a warning. --amendments apply leaves
out busts and their trades, and gives corrected trades their final values.`

var (
	amendmentsParam = choice("amendments",
		"apply or ignore: `what` to do with busts and corrections (by the stream's fields)", "apply", "ignore")
	storedAmendmentsParam = choice("amendments",
		"apply or ignore: `what` to do with busts and corrections (take them as stored, and warn)", "apply", "ignore")
	amendmentModes = map[string]query.AmendmentMode{"apply": query.ApplyAmendments, "ignore": query.IgnoreAmendments}
)

// An amendmentLog turns the amendments that a query finds into notes and statistics.
type amendmentLog struct {
	query.AmendmentOptions
	x                             *execution
	executions                    bool
	busted                        bool // a selected trade was
	applied                       int
	unmatched, ambiguous, late    amendmentCount
	cleared, moved, beforeOpening amendmentCount
}

type amendmentCount struct {
	n       int
	example query.Amendment
}

func (c *amendmentCount) add(a query.Amendment) {
	if c.n++; c.n == 1 {
		c.example = a
	}
}

func (x *execution) newAmendmentLog() *amendmentLog {
	l := &amendmentLog{x: x, executions: x.holdsExecutions()}
	l.Mode, l.OnAmendment = amendmentModes[x.args["amendments"]], l.add
	return l
}

func (l *amendmentLog) add(a query.Amendment) {
	l.busted = l.busted || a.Bust && a.Matched && a.Selected
	if a.Selected && a.Cleared != "" {
		l.cleared.add(a)
	}
	if a.Selected && a.Moved {
		l.moved.add(a)
	}
	if a.Selected && a.Matched {
		l.applied++
	}
	switch {
	case !a.Matched && (a.Selected || a.Ambiguous):
		l.unmatched.add(a)
	case a.Ambiguous:
		l.ambiguous.add(a)
	}
}

// note reports what q did with amendments.
func (l *amendmentLog) note(ctx context.Context, q *query.Query) {
	l.noteUnapplied(ctx, l.x.view.Snapshots[0], q)
	l.noteCounts()
}

// noteCounts reports and resets the counts.
func (l *amendmentLog) noteCounts() {
	note := func(c *amendmentCount, what string) {
		if c.n > 0 {
			l.x.noteAs(NoteAmendments, "busts and corrections: %d %s (see record %d, trade %s)",
				c.n, what, c.example.Seq, cmp.Or(c.example.ID, strconv.FormatUint(c.example.Trade, 10)))
		}
		c.n = 0
	}
	if l.applied > 0 {
		l.x.events = append(l.x.events, Event{Stats: &Stats{AmendmentsApplied: l.applied}})
		l.applied = 0
	}
	ambiguous := "applied to the latest of several trades with the same id"
	if l.executions {
		ambiguous = "applied to the likeliest fill or in stored order, because IDs, symbols and times are ambiguous"
	}
	note(&l.ambiguous, ambiguous)
	note(&l.cleared, "set "+l.cleared.example.Cleared+" to 0, although the sender may only have omitted the value")
	note(&l.moved, "moved the fill to another symbol")
	note(&l.unmatched, "left out, because the trade is unknown or was dropped")
	note(&l.beforeOpening, "not applied to a fill from before --opening; correct the statement unless it reflects them")
	note(&l.late, "too late for the open candles; earlier candles are not printed again")
}

// ofSelectedOrders returns the log for a list of orders. That query amends the fills of all orders, and applies its
// condition afterwards. So the amendments are counted again, for the part of it that an order shares with its fills.
func (l *amendmentLog) ofSelectedOrders(ctx context.Context, where query.Pred) *amendmentLog {
	x := l.x
	f, err := x.filter(where)
	if err != nil || !l.executions || l.applied+l.unmatched.n+l.ambiguous.n == 0 {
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
	selected, _, _ := queries.Split(f, shared...)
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

// judgeAmendments reports whether the records of q need a warning of busts or corrections, and whether that is certain.
func (x *execution) judgeAmendments(ctx context.Context, q query.Query,
	isUnaffected func() bool) (warns, isCertain bool) {
	// An error here concerns values that the result does not depend on.
	if found, _ := q.HasAmendments(ctx); !found {
		return false, true
	}
	memory := x.memory.Step()
	defer memory.Reset()
	return queries.JudgeAmendments(ctx, q.Within(memory), isUnaffected)
}

// noteUnapplied warns of flags that look like amendments in a schema that does not define them. q reads
// the stream of snap. The result reports whether there was a warning.
func (l *amendmentLog) noteUnapplied(ctx context.Context, snap *stream.Snapshot, q *query.Query) bool {
	if l.Mode != query.AmendmentsBySchema || l.x.amends(l.Mode, snap) {
		return false
	}
	found, _ := l.x.judgeAmendments(ctx, *q, nil)
	if found {
		l.x.noteAs(NoteAmendments,
			"records with the flag of a bust (512) or a correction (256) count as stored, because the stream "+
				"lacks flags:u32 or trade:u64; --amendments apply accepts other types and names, and ignore hides this note")
	}
	return found
}

// amendOnRequest passes the argument amendments to a query that otherwise takes records as stored, and to its join.
func (x *execution) amendOnRequest(q *query.Query) *amendmentLog {
	l := x.newAmendmentLog()
	if x.joined != nil {
		l.amendBoth(q, x.view.Snapshots[0], x.joined.Right, x.joined.snapshot)
	} else if x.args.has("amendments") {
		q.Amend(l.AmendmentOptions)
	}
	return l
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

// noteStored warns that a query takes the busts and corrections of a stream as ordinary records. q reads
// that stream, of which snap is a snapshot. effect says what the query does with them. isUnaffected, which may be nil,
// reports whether the result is the same if they are applied.
func (x *execution) noteStored(ctx context.Context, name string, snap *stream.Snapshot, q *query.Query,
	effect string, isUnaffected func() bool) {
	if x.args.has("amendments") || !x.amends(query.ApplyAmendments, snap) {
		return
	}
	if !x.amends(query.AmendmentsBySchema, snap) {
		bySchema := amendmentLog{x: x}
		bySchema.noteUnapplied(ctx, snap, q)
		return
	}
	warns, isCertain := x.judgeAmendments(ctx, *q, isUnaffected)
	if !isCertain {
		effect += ", so busts may concern the result"
	}
	if warns {
		x.warnOfStored(name, effect)
	}
}

func (x *execution) warnOfStored(name, effect string) {
	x.noteAs(NoteAmendments, "%s has busts or corrections, and %s; --amendments apply applies them", name, effect)
}

// amendmentTest returns the fields that tell a bust or a correction in the stream, and a function that reads them in a
// record. It returns nil unless noteStored is sure to warn of such a record in a result.
func (x *execution) amendmentTest() (fields []schema.Member, isAmendment func(rec []byte) bool) {
	if x.args.has("amendments") || !x.amends(query.AmendmentsBySchema, x.view.Snapshots[0]) {
		return nil, nil
	}
	flags, ok := x.schema.Member("flags")
	if !ok || flags.Kind.IsID() {
		return nil, nil
	}
	isFlagged := func(rec []byte) bool {
		return flags.Kind.Int(flags.Bytes(rec))&(shapes.FlagBust|shapes.FlagCorrect) != 0
	}
	if !x.holdsExecutions() {
		return []schema.Member{flags}, isFlagged
	}
	kinds := x.roles().Codes(roles.Kind)
	kind, ok := x.schema.Member(kinds.Field.Name)
	if !ok { // a later version has dropped it
		return nil, nil
	}
	return []schema.Member{flags, kind}, func(rec []byte) bool {
		return isFlagged(rec) && kinds.In(rec) == int64(shapes.Execute)
	}
}

// noteAmendments is noteStored for the streams of an aggregate. Call it after selection and before begin.
func (x *execution) noteAmendments(ctx context.Context, isUnaffected func() bool) {
	q := x.from(x.view).Seqs(x.bounds()).Where(x.holds)
	if j := x.joined; j != nil {
		if mentions(x.args["where"], j.Name) {
			q.AsOf(j.Join)
		}
		x.noteStored(ctx, "the joined stream "+j.Name, j.snapshot, j.Right, "the join matches all records as stored", nil)
		x.noteOrderEvents("the joined stream "+j.Name, j.snapshot, "asof-where", x.args["asof_where"])
	}
	x.noteStored(ctx, "the stream", x.view.Snapshots[0], q, "aggregates count all records as stored", isUnaffected)
	kind := x.roles().Field(roles.Kind)
	if x.chosenBy(x.condition(ctx), kind) == nil && !mentions(x.args["by"], kind) && x.countsOrderEvents(ctx) {
		x.noteOrderEvents("the stream", x.view.Snapshots[0], "where", "")
	}
	x.noteSummedOrders(ctx)
}
