package query

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// HoldsExecutions reports whether the records of a stream are those of shapes.Execution. s is a version of the
// history h. It, or an earlier version, must have the IDs exec and ref, and the numbers kind, flags, session and day.
//
// Candles, bars, volume at price, positions and Reconcile then take only the fills, which have the kind
// shapes.Execute, and Lifecycle follows an order through its replacements.
func HoldsExecutions(h *schema.History, s *schema.Schema) bool { return roles.HoldsExecutions(h, s) }

func (q *Query) holdsExecutions() bool {
	return q.s != nil && HoldsExecutions(q.v.Versions(), q.s)
}

// role returns the field that has a role, or has or had a name. Its Name is empty if there is none.
func (q *Query) role(name string) schema.Member {
	m, _ := q.v.Versions().Member(q.s, q.field(name))
	return m
}

// columnsOf returns the stored columns of a field that role has returned.
func (q *Query) columnsOf(m schema.Member) (ids []int) {
	for id := range q.s.NumFields() {
		if q.s.MemberOf(id).Name == m.Name {
			ids = append(ids, id)
		}
	}
	return ids
}

// checkRetired is checkRoles for fields that role finds after they were renamed.
func (q *Query) checkRetired(names ...string) error {
	retired := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return q.role(name).Name != "" })
	return q.checkRoles(retired...)
}

// trades returns q, or for executions a copy without the order events.
func (q *Query) trades() *Query {
	if q.err != nil || !q.holdsExecutions() {
		return q
	}
	fills := *q
	kinds := q.codes(roles.Kind)
	fills.err = cmp.Or(q.checkRetired("kind"), checkCodes(kinds))
	return fills.Where(oneOf(kinds, uint8(shapes.Execute)))
}

// executionRoles are the fields that relate executions to each other. The optional ones may have no Name.
type executionRoles struct {
	exec, ref, kind, flags, session, day     schema.Member
	order, client, prior, sym, account, side schema.Member // optional
	px, qty                                  schema.Member // optional

	kinds, sides roles.Codes
}

func (q *Query) executionRoles() *executionRoles {
	return &executionRoles{
		exec: q.role("exec"), ref: q.role("ref"), kind: q.role("kind"), flags: q.role("flags"),
		session: q.role("session"), day: q.role("day"), order: q.role("order"), client: q.role("client"),
		prior: q.role("prior"), sym: q.role("sym"), account: q.role("account"), side: q.role("side"),
		px: q.role("px"), qty: q.role("qty"), kinds: q.codes(roles.Kind), sides: q.codes(roles.Side),
	}
}

// roleBytes returns a field of a record, or nothing if the stream lacks it.
func roleBytes(m schema.Member, rec []byte) []byte {
	if m.Name == "" {
		return nil
	}
	return m.Bytes(rec)
}

// numberOf returns a field that is no ID, without extending its sign.
func numberOf(m schema.Member, rec []byte) (n uint64) {
	for i, b := range roleBytes(m, rec) {
		n |= uint64(b) << (8 * i)
	}
	return n
}

func isZeroBytes(stored []byte) bool {
	return !slices.ContainsFunc(stored, func(b byte) bool { return b != 0 })
}

// textOf returns an ID or a number as text. It is empty if all bits are zero.
func textOf(m schema.Member, rec []byte) string {
	stored := roleBytes(m, rec)
	switch {
	case isZeroBytes(stored):
		return ""
	case m.Kind.IsID():
		var text [idSizeMax]byte
		return string(m.AppendID(text[:0], stored))
	}
	return fmt.Sprint(numberOf(m, rec))
}

// orderOf returns the sender's ID of a record's order. FIX requires one, so senders write NONE for none.
func (r *executionRoles) orderOf(rec []byte) string {
	if id := textOf(r.order, rec); id != "NONE" {
		return id
	}
	return ""
}

func (r *executionRoles) kindOf(rec []byte) shapes.Kind {
	return shapes.Kind(min(uint64(r.kinds.In(rec)), 255))
}

func (r *executionRoles) amends(rec []byte) bool {
	return r.kindOf(rec) == shapes.Execute && numberOf(r.flags, rec)&amendmentBits != 0
}
