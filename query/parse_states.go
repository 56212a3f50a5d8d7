package query

import (
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/format/syntax"
	"example.com/ledger/internal/trading/orders"
	"example.com/ledger/schema"
)

// This file reads the comparisons of an order's state, such as status == open. orders_where.go applies them.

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

func isStateRole(role string) bool { return role == roles.Filled || role == roles.Leaves }

// orderComparison is comparison in the filter of a list of orders.
func (p *parser) orderComparison() (*node, error) {
	from, first := p.at, p.peek()
	read := p.amountComparison
	if first.Kind == syntax.Word && slices.Contains(p.stateNames.statuses, first.Text) {
		read = p.statusComparison
	}
	n, err := read()
	isOnlyOfRow := !p.isName(first) && slices.ContainsFunc([]string{"status", "filled", "open"}, first.IsWord)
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
	isOfState := func(t syntax.Token) bool { return t.Kind == syntax.Word && isStateRole(p.stateNames.roleOf[t.Text]) }
	isOfRecord := func(t syntax.Token) bool { return t.IsWord("ts") || t.IsWord("seq") }
	if !slices.ContainsFunc(tokens, isOfState) || slices.ContainsFunc(tokens, isOfRecord) {
		return nil, nil
	}
	p.at = ofRow.at
	return &node{op: opTest, ofState: &stateComparison{amounts: n}}, nil
}

func (p *parser) statusComparison() (*node, error) {
	name := p.next()
	c := &comparand{parser: p, left: &expr{op: xNumber, tok: name}, name: name.Text, takesAnyWord: true}
	negate, err := c.read()
	if err != nil {
		return nil, err
	}
	if c.op != opEq && c.op != opNe && c.op != opIn {
		return nil, syntax.BadAt(name.Pos, "compare %s with ==, != or in", name.Text)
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
func (c *comparand) statusValue(t syntax.Token) (statusValue, error) {
	own := &c.stateNames.own
	isHeld := t.Kind != syntax.Word &&
		slices.ContainsFunc(own.Values, func(v roles.Value) bool { return v.Text == t.Text })
	switch word := roles.PlainWord(roles.Status, t.Text); {
	case slices.Contains(orders.Statuses, t.Text):
		return statusValue{statuses: statusesOf(t.Text)}, nil
	case word != "" && !isHeld && isPartialWord(t.Text):
		return statusValue{statuses: statusesOf("partial")}, nil
	case word != "" && !isHeld:
		return statusValue{statuses: statusesOf(word)}, nil
	case own.Field.Name == "", t.Kind == syntax.Word:
		return statusValue{}, syntax.BadAt(t.Pos, "%v is no status; an order is %s", t,
			strings.Join(orders.Statuses, ", "))
	}
	key, err := c.storedStatus(t)
	switch code := uint8(own.Of(key)); code {
	case 0:
		return statusValue{orders.Statuses, &key}, err
	case roles.StatusOpen: // "NEW" and "PARTIALLY_FILLED" are both open, and differ
		return statusValue{statusesOf("open"), &key}, err
	default:
		return statusValue{statuses: statusesOf(own.Word(code))}, err
	}
}

// storedStatus returns the key of a literal: see roles.Value.
func (c *comparand) storedStatus(t syntax.Token) (int64, error) {
	own := &c.stateNames.own
	if own.Field.Kind.IsID() {
		return own.KeyOfText([]byte(t.Text)), nil
	}
	f, _ := c.scope.field(own.Field.Name, t.Pos) // the stream has it
	l, err := c.literal(f, t)
	if err != nil || l.form == formInt {
		return int64(l.mag), err
	}
	key, err := own.Field.ParseValue(t.Text)
	if err != nil {
		return 0, syntax.BadAt(t.Pos, "%v", err)
	}
	return key, nil
}

// statusesOf returns the statuses that a word selects.
func statusesOf(word string) []string {
	if word == "open" {
		return orders.Statuses[:3]
	}
	return []string{word}
}

func isPartialWord(text string) bool {
	const word = "partial"
	return len(text) >= len(word) && strings.EqualFold(text[:len(word)], word)
}
