package query

import (
	"context"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
)

// This file applies a filter to a list of orders. It splits the filter into three kinds of condition: on the order's
// state (status == open, filled > 0), on the order's own fields (px > 10), and on any other field, which at least one
// of the order's records must match.

// rowRoles are the record fields that an Order also has, in the order that orderRun.putTerms uses.
var rowRoles = []string{roles.Account, roles.Symbol, roles.Side, roles.Price, roles.Quantity}

// stateNamesOf returns the names that a filter can use for an order's state, such as status, filled and open. If the
// stream has an unrelated field with such a name, the name means that field.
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
			n.roleOf[own.Name] = role
			fields = append(fields, schema.Field{Name: own.Name, Kind: schema.I64, Scale: scale})
		}
	}
	n.amounts, err = schema.New(q.s.Unit(), fields...)
	return n, err
}

// ParseOrderCondition parses the filter of a list of orders. It adds the conditions on an order's state to o, and
// returns the other conditions as a predicate for the orders query. fills may be nil.
func ParseOrderCondition(scope Scope, text string, orders, fills *Query, o *OrderOptions) (Pred, error) {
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

// A testedOrder is an order with its values encoded as records, so that a Filter can match them.
type testedOrder struct {
	*orders.Row
	terms, amounts []byte // the order's own fields and its computed amounts, each encoded as a record
}

// An orderTest reports whether an order passes one part of a filter.
type orderTest func(*testedOrder) bool

// A recordSet is one bitmap per snapshot, with a bit set for each record that matches a condition.
type recordSet [][]uint64

// bindSelection splits the query's filter into tests of orders and tests of records, and finds the matching records.
func (r *orderRun) bindSelection(ctx context.Context) error {
	p, err := r.q.recordPlan()
	if err != nil {
		return err
	}
	if !r.IsReports && r.fills == nil { // filter early on fields, such as the symbol, that an order never changes
		ofScope := p.where.on(r.columnsOf(r.scope))
		r.own.q.Where(ofScope.pred())
		r.isPrefiltered = ofScope != always
	}
	terms := []*tree{p.where}
	if p.where.op == opAnd {
		terms = p.where.kids
	}
	var ofRow, ofRecords []*tree
	for _, t := range terms {
		if r.isOfTerms(t) {
			ofRow, r.tests = append(ofRow, t), append(r.tests, r.termsTest(t))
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
	r.leads = r.leadsOf(combine(opAnd, ofRow), combine(opAnd, ofRecords))
	if len(ofRecords) > 0 {
		r.matches, err = r.findRecords(ctx, combine(opAnd, ofRecords))
	}
	return err
}

// cutOrderTerms divides a condition into its terms on the account, the symbol and the side, which no order changes,
// and the others. ofOrder is nil if there is no such term.
func (q *Query) cutOrderTerms(where *tree) (ofOrder, others *tree) {
	var columns []int
	for _, role := range []string{roles.Account, roles.Symbol, roles.Side} {
		columns = append(columns, q.columnsOf(q.role(role))...)
	}
	terms := []*tree{where}
	if where.op == opAnd {
		terms = where.kids
	}
	var fixed, rest []*tree
	for _, t := range terms {
		tested := t.columns(nil)
		if len(tested) > 0 && !slices.ContainsFunc(tested, func(id int) bool { return !slices.Contains(columns, id) }) {
			fixed = append(fixed, t)
		} else {
			rest = append(rest, t)
		}
	}
	if fixed == nil {
		return nil, where
	}
	return combine(opAnd, fixed), combine(opAnd, rest)
}

// isOfTerms reports whether a condition uses only fields that an Order also has (rowRoles).
func (r *orderRun) isOfTerms(t *tree) bool {
	inRow := r.columnsOf(rowRoles)
	return !slices.ContainsFunc(t.columns(nil), func(id int) bool { return !slices.Contains(inRow, id) })
}

func (r *orderRun) termsTest(t *tree) orderTest {
	f := &Filter{s: r.q.s, t: t}
	return func(row *testedOrder) bool { return f.Match(row.terms) }
}

// bindTest compiles the filter expression n into an orderTest. If negate is set, the test is inverted.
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
	decisive := (n.op == opOr) != negate // the operand result that short-circuits: true for OR, false for AND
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
	case !slices.Contains(v.statuses, row.Status):
		return false
	case v.key == nil:
		return true
	case r.IsReports:
		// v.key is a status value as the stream stores it, but an order built from execution reports does not keep that
		// value. The order's standard status has matched above, so accept any key that stands for a known status.
		return r.o.stateNames.own.Of(*v.key) != 0
	}
	return row.StatusKey != nil && *row.StatusKey == *v.key
}

// otherTest compiles a filter part that ignores the order's state, such as venue == 3 in filled > 0 || venue == 3.
func (r *orderRun) otherTest(ctx context.Context, n *node, negate bool) (orderTest, error) {
	const most = 64 // each such condition takes one bit of a uint64 per order
	f, err := r.q.filter(negatedIf(negate, n))
	if err != nil {
		return nil, err
	}
	if r.isOfTerms(f.t) {
		return r.termsTest(f.t), nil
	}
	if len(r.alternatives) == most {
		return nil, fmt.Errorf("%w: a filter can join an order's state with at most %d other comparisons",
			ErrInvalid, most)
	}
	f, _ = r.q.filter(Pred{n}) // cannot fail, because the same node was bound above
	records, err := r.findRecords(ctx, f.t)
	bit := uint64(1) << len(r.alternatives)
	r.alternatives = append(r.alternatives, records)
	return func(row *testedOrder) bool { return (row.Matched&bit != 0) != negate }, err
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
			word, mask := r.bitOf(records, placeIn(rows, i))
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

func (r *orderRun) bitOf(records recordSet, at orders.Place) (word *uint64, mask uint64) {
	n := at.Seq - uint64(r.q.snapshots()[at.Stream].Oldest())
	return &records[at.Stream][n/64], 1 << (n % 64)
}

func (r *orderRun) isAmong(records recordSet, e *orders.Event) bool {
	if e.IsFill {
		return false
	}
	word, mask := r.bitOf(records, e.Place)
	return *word&mask != 0
}

// selects reports whether an order in its final state passes all conditions except OrderOptions.Open.
func (r *orderRun) selects(row *orders.Row) bool {
	if r.o.Since != nil && row.Last < *r.o.Since {
		return false
	}
	if len(r.tests) == 0 {
		return true
	}
	if r.passesTests(row) {
		return true
	}
	if r.o.stateTerms == nil || r.isDoubted == nil || !r.table.IsDoubted(row) {
		return false
	}
	withheld := *row
	withheld.Status, withheld.StatusKey, withheld.KnowsFills, withheld.Open = "unknown", nil, false, -1
	return r.passesTests(&withheld)
}

func (r *orderRun) passesTests(row *orders.Row) bool {
	r.row.Row = row
	r.putTerms(&r.row)
	if r.o.stateNames != nil {
		r.putState(&r.row)
	}
	return !slices.ContainsFunc(r.tests, func(test orderTest) bool { return !test(&r.row) })
}

func (r *orderRun) putTerms(row *testedOrder) {
	rec := sized(&row.terms, r.q.s.Width())
	terms := [...]int64{row.Account, row.Symbol, int64(row.Side), row.Price, row.Quantity / r.own.qtyFactor}
	for i, value := range terms {
		if i == ofSide && !r.own.side.IsStandard {
			putValue(rec, &r.own.side.Codes, row.SidePlace)
		} else if texts := r.own.texts[i]; texts != nil {
			texts.put(r.own.members[i].Bytes(rec), value)
		} else if m := &r.own.members[i]; m.Name != "" {
			if i != ofSide {
				value = exchanged(value, r.own.q.nulls[m.Name]) // a row has a null as 0, so convert it back
			}
			_ = r.q.s.PutBits(rec, m.Index, value) // the value came from that field, so it fits
		}
	}
}

// putState sets row.amounts to the values that Orders returns. An unknown amount matches no comparison.
func (r *orderRun) putState(row *testedOrder) {
	names := r.o.stateNames
	rec := sized(&row.amounts, names.amounts.Width())
	for i := range names.amounts.NumFields() {
		value, isKnown := row.Price, row.Price != 0
		switch names.roleOf[names.amounts.Field(i).Name] {
		case roles.Filled:
			value, isKnown = row.Filled, row.KnowsFills
		case roles.Leaves:
			value, isKnown = row.Open, row.Open >= 0
		case roles.Quantity:
			value, isKnown = row.Quantity, row.Quantity > 0
		}
		if !isKnown {
			value = math.MinInt64
		}
		_ = names.amounts.PutBits(rec, i, value) // the field has 64 bits
	}
}
