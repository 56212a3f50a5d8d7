package query

import (
	"fmt"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// Trading queries use some fields only if the schema has them. If such a field is retired, or is renamed and has no
// role in package roles, the same records would give another result, so the query is refused.

func (q *Query) resolver() roles.Resolver {
	r := roles.Resolve(q.v.Versions(), q.s, q.env.Names, q.env.Roles)
	r.HoldsFlag = q.env.Holds
	return r
}

// field returns the name of the field with a role. If there is none, the schema lacks that name.
func (q *Query) field(role string) string { return q.resolver().Field(role) }

func (q *Query) hasRole(role string) bool { return hasField(q.s, q.field(role)) }

// guessesPrice reports whether a query that was given this price relies on usual names. Only then does it look for
// fields that it can do without: a caller that names its fields has left those out on purpose.
func (q *Query) guessesPrice(given string) bool {
	return given == "" && q.field(roles.Price) != roles.Price
}

// volumeField returns the default quantity of candles and bars, or "".
func (q *Query) volumeField(price string) string {
	field := q.field(roles.Quantity)
	if hasField(q.s, field) && (field == roles.Quantity || q.guessesPrice(price)) {
		return field
	}
	return ""
}

// checkSymbol refuses to count all instruments as one where several fields may be the symbol.
func (q *Query) checkSymbol(price, instrument string) error {
	if q.guessesPrice(price) && instrument == "" && q.resolver().Check(roles.Symbol) != nil {
		return fmt.Errorf("%w: several fields may be the symbol: set Instrument", ErrInvalid)
	}
	return nil
}

// applies is AmendmentMode.Applies, but ApplyAmendments also finds the trade's ID by its role. The default does not,
// because in a schema of the user's own the bits of flags may mean anything.
func (q *Query) applies(m AmendmentMode) bool {
	_, hasFlags := amendmentFlags(q.s)
	isRequested := m == ApplyAmendments && hasFlags && q.hasRole(roles.Trade)
	return isRequested || m.Applies(q.s)
}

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
	has := func(s *schema.Schema) bool { return hasField(s, name) || hasField(s, q.field(name)) }
	if q.hasRole(name) || q.field(name) == "" {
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
	if err := m.check(q); err != nil || q.applies(m) {
		return err
	}
	if n := q.lastVersionWith(m.Applies); n > 0 {
		return fmt.Errorf("%w: busts and corrections need the fields flags:u32 and trade:u64, which have changed; "+
			"use schema version %d (--schema-version %[2]d), or choose --amendments apply or ignore", ErrInvalid, n)
	}
	return nil
}

// checkEventRoles is checkRoles for the fields that tell whether the field side is that of a resting order.
func (q *Query) checkEventRoles() error {
	hadOrderEvents := q.holdsOrderEvents() || q.lastVersionWith(hasOrderEvents) != 0
	if q.holdsExecutions() || !hadOrderEvents {
		return nil
	}
	return q.checkRoles(roles.Kind, roles.Order, "venue_seq")
}

func (q *Query) holdsOrderEvents() bool { return q.hasRole(roles.Kind) && q.hasRole(roles.Order) }

func hasOrderEvents(s *schema.Schema) bool {
	return hasField(s, "kind") && hasField(s, "order")
}
