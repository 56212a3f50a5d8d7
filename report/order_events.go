package report

import (
	"context"
	"slices"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// countsOrderEvents reports whether an aggregate takes an amount, such as a price, from a selected record that is no
// fill. A filter, a key or an aggregate that names the kind has chosen its records. Call it after selection.
func (x *execution) countsOrderEvents(ctx context.Context) bool {
	kind := x.roles().Field(roles.Kind)
	if x.roles().Holds().FillKinds == nil || mentions(x.args["by"], kind) || x.chosenBy(x.condition(ctx), kind) != nil {
		return false
	}
	var counted []query.Pred
	for _, call := range aggregateCalls(x.args["select"] + " " + x.args["having"]) {
		if mentions(call, kind) {
			continue
		}
		for _, m := range x.schema.Members() {
			isAmount := m.Name == x.px || m.Name == x.qty || m.Scale > 0 || m.Kind == schema.I64
			switch {
			case !isAmount || m.IsTime() || !mentionsQualified(call, m.Name):
			case call == "sum("+m.Name+")":
				counted = append(counted, query.Ne(m.Name, 0))
			default:
				counted = append(counted, query.And())
			}
		}
	}
	if counted == nil || x.joined != nil { // the condition of a join cannot be tested alone
		return counted != nil
	}
	_, _, found := x.findLast(ctx, query.And(x.holds, query.Not(x.isFill()), query.Or(counted...)), "ts")
	return found
}

var functionCall = lazyregexp.New(`(\w+)\s*\(`)

// aggregateCalls returns the calls of aggregate functions in a text that has been parsed.
func aggregateCalls(text string) (calls []string) {
	for _, at := range functionCall.FindAllStringSubmatchIndex(text, -1) {
		if slices.Contains([]string{"if", "abs", "round"}, text[at[2]:at[3]]) {
			continue
		}
		end := at[1]
		for depth := 1; depth > 0 && end < len(text); end++ {
			switch text[end] {
			case '(':
				depth++
			case ')':
				depth--
			}
		}
		calls = append(calls, text[at[0]:end])
	}
	return calls
}
