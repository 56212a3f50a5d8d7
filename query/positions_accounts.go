package query

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
)

// withParties returns o with the fields of the accounts that the roles give, unless o names its own.
func (q *Query) withParties(o PositionOptions) (PositionOptions, error) {
	r := q.resolver()
	if o.Taker != "" || r.IsOneAccount() {
		return o, nil
	}
	parties := r.Parties()
	lacksTaker := parties.First == "" && q.checkRole(roles.Taker, "") == nil
	switch {
	case parties.IsFirstBuyer && (parties.First == "" || parties.Second == ""):
		return o, fmt.Errorf("%w: a trade needs both a buyer and a seller; state the other, as in --role "+
			"buyer=FIELD,seller=FIELD", ErrInvalid)
	case q.holdsExecutions(), lacksTaker && q.hasRole(roles.Account):
		o.Taker = cmp.Or(q.role(roles.Account).Name, roles.Account)
	default:
		o.Taker, o.Maker = parties.First, cmp.Or(o.Maker, parties.Second)
	}
	return o, nil
}

// areBuyerAndSeller reports whether the accounts of o tell the side by themselves.
func (q *Query) areBuyerAndSeller(o PositionOptions) bool {
	return o.Taker == q.field(roles.Buyer) && o.Maker == q.field(roles.Seller) && o.Maker != ""
}

// ofAccounts leaves out the positions of the accounts that PositionOptions.Accounts does not select.
func ofAccounts(list iter.Seq[Position], selects func(account uint64) bool) iter.Seq[Position] {
	if selects == nil || list == nil {
		return list
	}
	return func(yield func(Position) bool) {
		for p := range list {
			if selects(p.Account) && !yield(p) {
				return
			}
		}
	}
}

// CutTerms divides the text of a condition at its outermost && into the terms that have a name, and the others. A text
// that is no condition is left for the parser to refuse.
func CutTerms(text, name string) (with, without string) {
	toks, err := lex(text)
	if err != nil {
		return "", text
	}
	var named, others []string
	for _, term := range termsOf(toks) {
		own := strings.TrimSpace(text[term[0].pos:term[len(term)-1].pos])
		if slices.ContainsFunc(term, func(t token) bool { return t.kind == tokWord && t.text == name }) {
			named = append(named, own)
		} else {
			others = append(others, own)
		}
	}
	if named == nil || slices.Contains(others, "") {
		return "", text
	}
	return strings.Join(named, " && "), strings.Join(others, " && ")
}

// termsOf returns the operands of the outermost &&, each with the token that follows it.
func termsOf(toks []token) (terms [][]token) {
	depth, start, awaitsBound := 0, 0, false
	for i, t := range toks {
		switch {
		case t.is("("), t.is("["):
			depth++
		case t.is(")"), t.is("]"):
			depth--
		case depth > 0:
		case t.is("||"), t.word("or"):
			return [][]token{toks}
		case t.word("between"):
			awaitsBound = true
		case t.word("and") && awaitsBound:
			awaitsBound = false
		case t.is("&&"), t.word("and"):
			terms, start = append(terms, toks[start:i+1]), i+1
		}
	}
	return append(terms, toks[start:])
}
