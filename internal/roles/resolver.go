package roles

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// Stated has the fields that a user has named, by role. "" means that no field has the role.
type Stated map[string]string

// Parse reads a list such as "price=paid,symbol=isin".
func Parse(list string) (Stated, error) {
	stated := Stated{}
	for item := range strings.SplitSeq(list, ",") {
		name, field, isPair := strings.Cut(item, "=")
		role, field := Of(name), strings.TrimSpace(field)
		earlier, isRepeated := stated[role]
		switch {
		case !isPair || role == "" || role == Exec:
			return nil, fmt.Errorf("%.40q is not ROLE=FIELD with one of the roles price, quantity, symbol, account, "+
				"side, order, trade, client and prior", item)
		case field == "" && slices.Contains([]string{Price, Order}, role):
			return nil, fmt.Errorf("the %s needs a field", Word(role))
		case isRepeated && earlier != field:
			return nil, fmt.Errorf("the %s cannot be both %.40q and %.40q", Word(role), earlier, field)
		}
		stated[role] = field
	}
	return stated, nil
}

// A Resolver finds the roles in one version of a stream's schema.
type Resolver struct {
	History *schema.History
	Schema  *schema.Schema
	Stated  Stated // fields that Schema lacks do not count: they may be those of a query's other stream
}

// Field returns the field with a role. If there is not exactly one, the result is a name that the schema lacks: the
// role's own for messages, or "" if the user has ruled the role out. A name that is no role stands for itself.
func (r Resolver) Field(role string) string {
	if found := r.candidates(role); len(found) == 1 {
		return found[0]
	}
	return role
}

// All returns the field of each role that has one.
func (r Resolver) All() map[string]string {
	all := map[string]string{}
	for role := range usualNames {
		if field := r.Field(role); r.has(field) {
			all[role] = field
		}
	}
	return all
}

// Check returns an error that asks for the field, if several may have one of the roles.
func (r Resolver) Check(roles ...string) error {
	for _, role := range roles {
		if found := r.candidates(role); len(found) > 1 {
			return fmt.Errorf("the %s may be the field %s; say which, as in --role %[1]s=%[3]s",
				Word(role), strings.Join(found, " or "), found[0])
		}
	}
	return nil
}

// IsGuessed reports whether a role's field was found by a usual name alone.
func (r Resolver) IsGuessed(role string) bool {
	_, isStated := r.Stated[role]
	return !isStated && r.Field(role) != role && r.History.Names(role) == nil
}

// IsOneAccount reports whether all fills belong to one account, because no field has ever named a party.
func (r Resolver) IsOneAccount() bool {
	wasDeclared := func(name string) bool { return r.History.Names(name) != nil }
	isMatch := wasDeclared("taker") && wasDeclared("maker")
	if isMatch || wasDeclared("taker_acct") || wasDeclared("maker_acct") {
		return false
	}
	hasNone := len(r.candidates(Account)) == 0 && !r.wasRetired(Account)
	return hasNone || r.Field(Account) == ""
}

func (r Resolver) has(field string) bool {
	_, ok := r.Schema.Member(field)
	return ok
}

func (r Resolver) candidates(role string) []string {
	field, isStated := r.Stated[role]
	switch {
	case isStated && field == "", r.has(field):
		return []string{field}
	case r.has(role), usualNames[role] == nil:
		return []string{role}
	}
	if renamed, ok := r.History.Member(r.Schema, role); ok {
		return []string{renamed.Name}
	}
	if r.wasRetired(role) || r.lacksOnPurpose(role) {
		return nil
	}
	taken := slices.Collect(maps.Values(r.Stated))
	needsNumber := slices.Contains([]string{Price, Quantity, Symbol, Side}, role)
	var names []string
	for _, m := range r.Schema.Members() {
		isUnfit := needsNumber && m.Kind.IsID()
		if !isUnfit && !slices.Contains(taken, m.Name) {
			names = append(names, m.Name)
		}
	}
	return Among(role, names)
}

// wasRetired reports whether an earlier version had the standard field. Another one must not silently take its place.
func (r Resolver) wasRetired(role string) bool {
	_, own := r.History.Find(r.Schema)
	for n := 1; n < own; n++ {
		if _, had := r.History.Version(n).Schema.Member(role); had {
			return true
		}
	}
	return false
}

// lacksOnPurpose is true of the IDs whose absence selects the rules of a book, if the stream uses the standard names.
func (r Resolver) lacksOnPurpose(role string) bool {
	return slices.Contains([]string{Trade, Client, Prior}, role) && r.has(Price) && r.has(Quantity) && r.has(Order)
}
