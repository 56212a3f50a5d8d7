package query

import (
	"fmt"

	"example.com/ledger/schema"
)

// Trading queries use some fields only if the schema has them, and find them by name. If such a field is
// renamed or retired, the same records would give another result, so the query is refused.

// lastVersionWith returns the newest version before the query's own for which holds is true, or 0.
func (q *Query) lastVersionWith(holds func(*schema.Schema) bool) int {
	h := q.snapshots()[0].Versions()
	_, own := h.Find(q.s)
	for n := own - 1; n >= 1; n-- {
		if holds(h.Version(n).Schema) {
			return n
		}
	}
	return 0
}

// checkRoles returns ErrInvalid if an earlier version had one of the fields and the query's version lacks it.
func (q *Query) checkRoles(names ...string) error {
	for _, name := range names {
		if err := q.checkRole(name, ""); err != nil {
			return err
		}
	}
	return nil
}

// checkRole is checkRoles for one field. flag, unless empty, is the one that selects another field.
func (q *Query) checkRole(name, flag string) error {
	has := func(s *schema.Schema) bool { return hasField(s, name) }
	if has(q.s) {
		return nil
	}
	n := q.lastVersionWith(has)
	if n == 0 {
		return nil
	}
	change, choice := "was retired", ""
	if m, ok := q.snapshots()[0].Versions().Member(q.s, name); ok {
		change = "is now named " + m.Name
	}
	if flag != "" {
		choice = "name the field with " + flag + ", "
	}
	return fmt.Errorf("%w: the result depends on the field %s, which %s; %suse schema version %d "+
		"(--schema-version %[5]d), or migrate the stream", ErrInvalid, name, change, choice, n)
}

// checkDefault is checkRole for a field that an option can replace.
func (q *Query) checkDefault(option, byDefault, flag string) error {
	if option != "" {
		return nil
	}
	return q.checkRole(byDefault, flag)
}

// checkAmendments validates m. It also refuses the query if busts and corrections applied in an earlier
// version, and would now count as trades.
func (q *Query) checkAmendments(m AmendmentMode) error {
	if m < IgnoreAmendments && q.holdsExecutions() {
		return q.checkRoles("flags")
	}
	if err := m.check(q.s); err != nil || m.Applies(q.s) {
		return err
	}
	if n := q.lastVersionWith(m.Applies); n > 0 {
		return fmt.Errorf("%w: busts and corrections need the fields flags:u32 and trade:u64, which have changed; "+
			"use schema version %d (--schema-version %[2]d), or choose --amendments apply or ignore", ErrInvalid, n)
	}
	return nil
}

// checkEventRoles is checkRoles for the fields that tell whether the field side is that of a resting order.
func (q *Query) checkEventRoles(side string) error {
	if q.holdsExecutions() || !hasOrderEvents(q.s) && q.lastVersionWith(hasOrderEvents) == 0 {
		return nil
	}
	names := []string{"kind", "order", "venue_seq"}
	if q.snapshots()[0].Versions().Original(side) == "side" {
		names = append(names, "side")
	}
	return q.checkRoles(names...)
}

func hasOrderEvents(s *schema.Schema) bool {
	return hasField(s, "kind") && hasField(s, "order")
}
