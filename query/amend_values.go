package query

import (
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A correction of an execution changes only what it states. A record has no absent values, so this file decides what
// its zeros mean. An account, a string or an ID without a value is absent. A number may have been corrected to 0, so
// it becomes 0, and the query reports that.

// inherited returns the fields by which a fill's corrections are found. Only sym can change: see movesTo.
func (r *executionRoles) inherited() []schema.Member {
	return []schema.Member{r.exec, r.ref, r.order, r.client, r.prior, r.day, r.sym, r.session, r.kind}
}

// hasRoomForFIXFlags reports whether the flags of executions can have the bits of package fixrecord.
func (q *Query) hasRoomForFIXFlags() bool {
	flags := q.role("flags")
	return flags.Kind.Size() >= 4 && flags.Kind != schema.I32
}

// correctable returns the fields among some columns whose values a correction may replace or omit.
func (a *amender) correctable(columns []int) (fields []schema.Member) {
	for _, m := range a.q.s.Members() {
		identifies := a.roles != nil && slices.Contains(a.roles.inherited(), m)
		isListed := slices.ContainsFunc(a.q.columnsOf(m), func(id int) bool { return slices.Contains(columns, id) })
		if m.Index != a.flags && !identifies && isListed {
			fields = append(fields, m)
		}
	}
	return fields
}

// mayOmit reports whether a record has the value that stands for none in a field.
func (a *amender) mayOmit(m schema.Member, rec []byte) bool {
	if m == a.sides.Field {
		return a.sides.In(rec) == int64(shapes.NoSide)
	}
	return isZeroBytes(m.Bytes(rec))
}

// zeroIsAbsent reports whether no correction can mean the value for which mayOmit holds.
func (a *amender) zeroIsAbsent(m schema.Member) bool {
	if a.roles == nil { // a correction of a trade replaces all its fields
		return false
	}
	hasStrings := a.q.env.Names != nil && a.q.env.Names.Has(m.Name)
	return m == a.roles.account || m == a.sides.Field || m.Kind.IsID() || hasStrings
}

// complete gives a correction what it does not state, from the previous version of its trade.
func (a *amender) complete(m *Amendment, correction, previous []byte) {
	for _, field := range a.values {
		switch {
		case !a.mayOmit(field, correction) || a.mayOmit(field, previous):
		case a.zeroIsAbsent(field):
			copy(field.Bytes(correction), field.Bytes(previous))
		case m.Cleared == "":
			m.Cleared = field.Name
		default:
			m.Cleared += ", " + field.Name
		}
	}
	if a.roles == nil {
		return
	}
	m.Moved = a.movesTo(correction, previous)
	flags := numberOf(a.roles.flags, correction)
	if a.q.hasRoomForFIXFlags() { // a correction stays the report of its party
		flags = flags&^fixrecord.SecondParty | numberOf(a.roles.flags, previous)&fixrecord.SecondParty
		_ = a.q.s.PutBits(correction, a.flags, int64(flags)) // the field has room for that bit
	}
	mayBeDuplicate := numberOf(a.roles.flags, previous)&fixrecord.Duplicate == fixrecord.Duplicate
	if mayBeDuplicate && flags&fixrecord.Confirms == 0 { // no correction of the sender settles that
		_ = a.q.s.PutBits(correction, a.flags, int64(flags|fixrecord.Duplicate)) // previous has shown that it fits
	}
	for _, field := range a.roles.inherited() {
		if field != a.roles.sym || !m.Moved {
			copy(roleBytes(field, correction), roleBytes(field, previous))
		}
	}
}

// movesTo reports whether a correction names another complete instrument than the previous version of its fill. Many
// senders repeat only a part of it, as in ES for "ES 202612" or ESZ6. A FIX import marks each symbol that may be such a
// part. The names, if they are known, tell more exactly.
func (a *amender) movesTo(correction, previous []byte) bool {
	r := a.roles
	from, to := numberOf(r.sym, previous), numberOf(r.sym, correction)
	if to == 0 || to == from {
		return false
	}
	isVague := numberOf(r.flags, correction)&fixrecord.Vague != 0
	if a.q.env.Names == nil {
		return !isVague
	}
	was, _ := a.q.env.Names.Text(r.sym.Name, from)
	named, _ := a.q.env.Names.Text(r.sym.Name, to)
	terms, isPart := strings.CutPrefix(was, named)
	if named != "" && isPart && isTerms(terms) {
		return false
	}
	// An outright symbol such as EUR/USD is marked too, and is complete in place of another one of its form.
	hasSameForm := was != "" && len(was) == len(named) && !strings.Contains(was, " ")
	return !isVague || hasSameForm
}

// isTerms reports whether the rest of a symbol has the terms of a contract, as " 202612" and "Z6" do.
func isTerms(rest string) bool {
	const monthCodes = "FGHJKMNQUVXZ"
	if strings.HasPrefix(rest, " ") {
		return true
	}
	if len(rest) < len("Z6") {
		return false
	}
	return digits(rest[1:2]) && (strings.Contains(monthCodes, rest[:1]) || len(rest) > len("261218"))
}
