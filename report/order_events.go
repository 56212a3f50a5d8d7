package report

import (
	"context"
	"regexp"
	"slices"

	"example.com/ledger/internal/roles"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// noteOrderEvents warns that a query takes the order events beside the fills too, unless its condition names the kind.
func (x *execution) noteOrderEvents(name string, snap *stream.Snapshot, flag, condition string) {
	r := x.rolesOf(snap)
	kind := r.Field(roles.Kind)
	if mentions(condition, kind) || r.Holds().FillKinds == nil {
		return
	}
	x.note(`%s holds order events as well as fills, and all of them count; --%s '%s == "execute"' takes the fills`,
		name, flag, kind)
}

// countsOrderEvents reports whether an aggregate takes an amount, such as a price, from a selected record that is no
// fill. An aggregate that names the kind has chosen its records.
func (x *execution) countsOrderEvents(ctx context.Context) bool {
	if x.roles().Holds().FillKinds == nil {
		return false
	}
	var counted []query.Pred
	for _, call := range aggregateCalls(x.args["select"] + " " + x.args["having"]) {
		if mentions(call, x.roles().Field(roles.Kind)) {
			continue
		}
		for _, m := range x.schema.Members() {
			isAmount := m.Name == x.px || m.Name == x.qty || m.Scale > 0 || m.Kind == schema.I64
			switch {
			case !isAmount || m.IsTime() || !mentions(call, m.Name):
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

var functionCall = regexp.MustCompile(`(\w+)\s*\(`)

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
