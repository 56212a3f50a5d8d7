package query

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/budget"
	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
)

// A filter of orders means the row. This file divides it into the comparisons that test the state of an order, such as
// status == open or filled > 0, those that test its terms, such as px > 10, and those that any of its records may pass.

// orderStatuses are the values of Order.Status. The first three can trade.
var orderStatuses = []string{"pending", "open", "partial", "filled", "cancelled", "rejected", "expired", "unknown"}

// rowRoles are the fields that an Order has too, in the order of orderRun.putTerms.
var rowRoles = []string{roles.Account, roles.Symbol, roles.Side, roles.Price, roles.Quantity}

// A stateComparison is a comparison of an order's status, or else of its quantities.
type stateComparison struct {
	statuses []statusValue
	amounts  *node // on stateNames.amounts
}

// A statusValue is what a status is compared with.
type statusValue struct {
	statuses []string // of the row
	key      *int64   // if not nil, the report that has decided must have this stored value
}

// stateNames are the names by which a filter means the state of an order.
type stateNames struct {
	statuses []string
	own      roles.Codes       // without a Field unless the stream has a status that the query reads
	amounts  *schema.Schema    // has a field for each name in roleOf
	roleOf   map[string]string // roles.Filled, roles.Leaves, roles.Quantity or roles.Price
}

// stateNamesOf returns the names for a stream. A field that is called open, say, and is not read as that keeps its name.
func stateNamesOf(q *Query, qtyScale uint8) (_ *stateNames, err error) {
	r := q.resolver()
	n := &stateNames{roleOf: map[string]string{}}
	if r.HoldsStates() || (r.ReportsStates() && r.HasStatusBesideKind()) {
		n.own = r.Codes(roles.Status)
		n.statuses = append(n.statuses, n.own.Field.Name)
	}
	if !hasField(q.s, "status") {
		n.statuses = append(n.statuses, "status")
	}
	var fields []schema.Field
	for column, role := range map[string]string{"filled": roles.Filled, "open": roles.Leaves, "qty": roles.Quantity,
		"px": roles.Price} {
		own, scale := q.role(r.OfOrder(role)), qtyScale
		if role == roles.Price {
			scale = own.Scale
		}
		if !hasField(q.s, column) {
			n.roleOf[column], fields = role, append(fields, schema.Field{Name: column, Kind: schema.I64, Scale: scale})
		}
		if own.Name != "" && !own.Kind.IsID() && (r.ReportsStates() || !isStateRole(role)) {
			n.roleOf[own.Name], fields = role, append(fields, schema.Field{Name: own.Name, Kind: schema.I64, Scale: scale})
		}
	}
	n.amounts, err = schema.New(q.s.Unit(), fields...)
	return n, err
}

func isStateRole(role string) bool { return role == roles.Filled || role == roles.Leaves }

// ParseOrderCondition reads the filter of a list of orders. It returns the terms that do not test an order's state, as
// the condition for orders, and adds the others to o. fills may be nil.
func (internalAPI) ParseOrderCondition(scope Scope, text string, orders, fills *Query, o *OrderOptions) (Pred, error) {
	names, err := stateNamesOf(orders, quantityScale(orders, fills))
	if err != nil {
		return Pred{}, err
	}
	whole, err := parse(scope, text, func(p *parser) (*node, error) {
		p.stateNames = names
		return p.condition()
	})
	if err != nil || whole == nil || !whole.testsState() {
		return Pred{whole}, err
	}
	terms, others := []*node{whole}, &node{op: opAnd}
	if whole.op == opAnd {
		terms = whole.kids
	}
	for _, term := range terms {
		switch {
		case term.asksForOpen():
			o.Open = true
		case term.testsState():
			o.stateNames, o.stateTerms = names, append(o.stateTerms, term)
		default:
			others.kids = append(others.kids, term)
		}
	}
	return Pred{others}, nil
}

func (n *node) testsState() bool {
	return n.ofState != nil || slices.ContainsFunc(n.kids, (*node).testsState)
}

// asksForOpen reports whether a term is status == open.
func (n *node) asksForOpen() bool {
	if n.ofState == nil || len(n.ofState.statuses) != 1 {
		return false
	}
	v := n.ofState.statuses[0]
	return v.key == nil && slices.Equal(v.statuses, statusesOf("open"))
}

// orderComparison is comparison in the filter of a list of orders.
func (p *parser) orderComparison() (*node, error) {
	from, first := p.at, p.peek()
	read := p.amountComparison
	if first.kind == tokWord && slices.Contains(p.stateNames.statuses, first.text) {
		read = p.statusComparison
	}
	n, err := read()
	isOnlyOfRow := !p.isName(first) && slices.ContainsFunc([]string{"status", "filled", "open"}, first.word)
	if err == nil && n != nil {
		return n, nil
	} else if err != nil && isOnlyOfRow {
		return nil, err
	}
	p.at = from
	return p.comparison()
}

// amountComparison returns nil unless a comparison has the filled or the open quantity, and only amounts of the row.
func (p *parser) amountComparison() (*node, error) {
	ofRow := *p
	ofRow.scope = Scope{Schema: p.stateNames.amounts}
	n, err := ofRow.comparison()
	if err != nil {
		return nil, err
	}
	tokens := p.toks[p.at:ofRow.at]
	isOfState := func(t token) bool { return t.kind == tokWord && isStateRole(p.stateNames.roleOf[t.text]) }
	isOfRecord := func(t token) bool { return t.word("ts") || t.word("seq") }
	if !slices.ContainsFunc(tokens, isOfState) || slices.ContainsFunc(tokens, isOfRecord) {
		return nil, nil
	}
	p.at = ofRow.at
	return &node{op: opTest, ofState: &stateComparison{amounts: n}}, nil
}

func (p *parser) statusComparison() (*node, error) {
	name := p.next()
	c := &comparand{parser: p, left: &expr{op: xNumber, tok: name}, name: name.text, takesAnyWord: true}
	negate, err := c.read()
	if err != nil {
		return nil, err
	}
	if c.op != opEq && c.op != opNe && c.op != opIn {
		return nil, badAt(name.pos, "compare %s with ==, != or in", name.text)
	}
	n := &node{op: opTest, ofState: &stateComparison{}}
	for _, e := range c.right {
		v, err := c.statusValue(e.tok)
		if err != nil {
			return nil, err
		}
		n.ofState.statuses = append(n.ofState.statuses, v)
	}
	if negate || c.op == opNe {
		n = &node{op: opNot, kids: []*node{n}}
	}
	return n, nil
}

// statusValue reads a status of the row, a plain word such as canceled, or a value that the stream stores.
func (c *comparand) statusValue(t token) (statusValue, error) {
	own := &c.stateNames.own
	isHeld := t.kind != tokWord && slices.ContainsFunc(own.Values, func(v roles.Value) bool { return v.Text == t.text })
	switch word := roles.PlainWord(roles.Status, t.text); {
	case slices.Contains(orderStatuses, t.text):
		return statusValue{statuses: statusesOf(t.text)}, nil
	case word != "" && !isHeld && isPartialWord(t.text):
		return statusValue{statuses: statusesOf("partial")}, nil
	case word != "" && !isHeld:
		return statusValue{statuses: statusesOf(word)}, nil
	case own.Field.Name == "", t.kind == tokWord:
		return statusValue{}, badAt(t.pos, "%v is no status; an order is %s", t, strings.Join(orderStatuses, ", "))
	}
	key, err := c.storedStatus(t)
	switch code := uint8(own.Of(key)); code {
	case 0:
		return statusValue{orderStatuses, &key}, err
	case roles.StatusOpen: // "NEW" and "PARTIALLY_FILLED" are both open, and differ
		return statusValue{statusesOf("open"), &key}, err
	default:
		return statusValue{statuses: statusesOf(own.Word(code))}, err
	}
}

// storedStatus returns the key of a literal: see roles.Value.
func (c *comparand) storedStatus(t token) (int64, error) {
	own := &c.stateNames.own
	if own.Field.Kind.IsID() {
		return own.KeyOfText([]byte(t.text)), nil
	}
	f, _ := c.scope.field(own.Field.Name, t.pos) // the stream has it
	l, err := c.literal(f, t)
	if err != nil || l.form == formInt {
		return int64(l.mag), err
	}
	key, err := own.Field.ParseValue(t.text)
	if err != nil {
		return 0, badAt(t.pos, "%v", err)
	}
	return key, nil
}

// statusesOf returns the statuses that a word selects.
func statusesOf(word string) []string {
	if word == "open" {
		return orderStatuses[:3]
	}
	return []string{word}
}

// A testedOrder is an order as a filter sees it.
type testedOrder struct {
	*orderState
	status         string
	terms, amounts []byte // records of the stream's schema, and of stateNames.amounts
}

// An orderTest is a part of a filter, bound to a run.
type orderTest func(*testedOrder) bool

// A recordSet has, by snapshot, a bit for each record that passes some condition.
type recordSet [][]uint64

// bindSelection divides the query's condition between orders and records, and finds the records.
func (r *orderRun) bindSelection(ctx context.Context) error {
	p, err := r.q.recordPlan()
	if err != nil {
		return err
	}
	if !r.isReports && r.fills == nil { // all records of an order agree in these fields
		r.own.q.Where(p.where.on(r.columnsOf(r.scope)).pred())
	}
	terms := []*tree{p.where}
	if p.where.op == opAnd {
		terms = p.where.kids
	}
	var ofRecords []*tree
	for _, t := range terms {
		if r.isOfTerms(t) {
			r.tests = append(r.tests, r.termsTest(t))
		} else {
			ofRecords = append(ofRecords, t)
		}
	}
	for _, term := range r.o.stateTerms {
		test, err := r.bindTest(ctx, term, false)
		if err != nil {
			return err
		}
		r.tests = append(r.tests, test)
	}
	if len(ofRecords) > 0 {
		r.matches, err = r.findRecords(ctx, combine(opAnd, ofRecords))
	}
	return err
}

// isOfTerms reports whether a condition has only the fields of rowRoles.
func (r *orderRun) isOfTerms(t *tree) bool {
	inRow := r.columnsOf(rowRoles)
	return !slices.ContainsFunc(t.columns(nil), func(id int) bool { return !slices.Contains(inRow, id) })
}

func (r *orderRun) termsTest(t *tree) orderTest {
	f := &Filter{s: r.q.s, t: t}
	return func(row *testedOrder) bool { return f.Match(row.terms) }
}

// bindTest binds a part of a term that tests the state, or the negation of that part.
func (r *orderRun) bindTest(ctx context.Context, n *node, negate bool) (orderTest, error) {
	switch {
	case n.ofState != nil:
		return r.stateTest(n.ofState, negate)
	case !n.testsState():
		return r.otherTest(ctx, n, negate)
	case n.op == opNot:
		return r.bindTest(ctx, n.kids[0], !negate)
	}
	var tests []orderTest
	for _, kid := range n.kids {
		test, err := r.bindTest(ctx, kid, negate)
		if err != nil {
			return nil, err
		}
		tests = append(tests, test)
	}
	decisive := (n.op == opOr) != negate // one part with this result gives it to the whole
	return func(row *testedOrder) bool {
		isDecided := slices.ContainsFunc(tests, func(test orderTest) bool { return test(row) == decisive })
		return isDecided == decisive
	}, nil
}

func (r *orderRun) stateTest(c *stateComparison, negate bool) (orderTest, error) {
	if c.amounts == nil {
		return func(row *testedOrder) bool {
			return slices.ContainsFunc(c.statuses, func(v statusValue) bool { return r.hasStatus(row, v) }) != negate
		}, nil
	}
	f, err := r.o.stateNames.filter(negatedIf(negate, c.amounts))
	return func(row *testedOrder) bool { return f.Match(row.amounts) }, err
}

func negatedIf(negate bool, n *node) Pred {
	if negate {
		return Not(Pred{n})
	}
	return Pred{n}
}

func (r *orderRun) hasStatus(row *testedOrder, v statusValue) bool {
	switch {
	case !slices.Contains(v.statuses, row.status):
		return false
	case v.key == nil:
		return true
	case r.isReports: // an order of executions keeps only the word
		return r.o.stateNames.own.Of(*v.key) != 0
	}
	return row.more != nil && row.more.report.key == *v.key
}

// otherTest binds the part beside the state in a term such as status == filled || venue == 3.
func (r *orderRun) otherTest(ctx context.Context, n *node, negate bool) (orderTest, error) {
	const most = 64 // the bits of rareOrderState.matched
	f, err := r.q.filter(negatedIf(negate, n))
	if err != nil {
		return nil, err
	}
	if r.isOfTerms(f.t) {
		return r.termsTest(f.t), nil
	}
	if len(r.alternatives) == most {
		return nil, fmt.Errorf("%w: a filter can join an order's state with at most %d other comparisons", ErrInvalid, most)
	}
	f, _ = r.q.filter(Pred{n}) // as its negation was
	records, err := r.findRecords(ctx, f.t)
	bit := uint64(1) << len(r.alternatives)
	r.alternatives = append(r.alternatives, records)
	return func(row *testedOrder) bool { return (row.more != nil && row.more.matched&bit != 0) != negate }, err
}

func (r *orderRun) findRecords(ctx context.Context, where *tree) (records recordSet, _ error) {
	for _, v := range r.q.snapshots() {
		set, err := budget.Make[uint64](r.mem, int((v.End()-v.Oldest())/64+1))
		if err != nil {
			return nil, err
		}
		records = append(records, set)
	}
	matching := From(r.q.snapshots()...).Workers(r.q.workers).Within(r.mem).Where(where.pred())
	return records, matching.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
		for i := range rows.Len() {
			word, mask := r.bitOf(records, recordPlace{rows.Stream(i), rows.Seq(i)})
			*word |= mask
		}
		return nil
	})
}

func (r *orderRun) columnsOf(names []string) (ids []int) {
	for _, name := range names {
		ids = append(ids, r.q.columnsOf(r.q.role(r.q.resolver().OfOrder(name)))...)
	}
	return ids
}

func (r *orderRun) bitOf(records recordSet, at recordPlace) (word *uint64, mask uint64) {
	n := at.seq - r.q.snapshots()[at.stream].Oldest()
	return &records[at.stream][n/64], 1 << (n % 64)
}

func (r *orderRun) isAmong(records recordSet, e *orderEvent) bool {
	if e.isFill {
		return false
	}
	word, mask := r.bitOf(records, e.recordPlace)
	return *word&mask != 0
}

// selects reports whether a settled order passes all but OrderOptions.Open.
func (r *orderRun) selects(s *orderState) bool {
	isOld := r.o.Since != nil && s.lastEvent < *r.o.Since
	if !s.isSelected || isOld {
		return false
	}
	if len(r.tests) == 0 {
		return true
	}
	r.row.orderState = s
	r.putTerms(&r.row)
	if r.o.stateNames != nil {
		r.putState(&r.row)
	}
	return !slices.ContainsFunc(r.tests, func(test orderTest) bool { return !test(&r.row) })
}

func (r *orderRun) putTerms(row *testedOrder) {
	rec := sized(&row.terms, r.q.s.Width())
	for i, value := range [...]int64{row.account, row.sym, int64(row.side), row.px, row.qty / r.own.qtyFactor} {
		if i == ofSide && !r.own.side.IsStandard {
			putValue(rec, &r.own.side.Codes, row.sidePlace)
		} else if texts := r.own.texts[i]; texts != nil {
			texts.put(r.own.members[i].Bytes(rec), value)
		} else if m := &r.own.members[i]; m.Name != "" {
			if i != ofSide {
				value = exchanged(value, r.own.q.nulls[m.Name]) // the state has 0 for a null
			}
			_ = r.q.s.PutBits(rec, m.Index, value) // it has come from that field
		}
	}
}

// putState gives a row the values that Orders returns, so that an empty cell passes no comparison.
func (r *orderRun) putState(row *testedOrder) {
	names := r.o.stateNames
	rec := sized(&row.amounts, names.amounts.Width())
	status, open := r.statusOf(row.orderState)
	row.status = status
	for i := range names.amounts.NumFields() {
		value, isKnown := row.px, row.px != 0
		switch names.roleOf[names.amounts.Field(i).Name] {
		case roles.Filled:
			value, isKnown = row.filled, row.knowsFills()
		case roles.Leaves:
			value, isKnown = open, open >= 0
		case roles.Quantity:
			value, isKnown = row.qty, row.qty > 0
		}
		if !isKnown {
			value = math.MinInt64
		}
		_ = names.amounts.PutBits(rec, i, value) // the field has 64 bits
	}
}
