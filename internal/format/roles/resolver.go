package roles

import (
	"fmt"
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
		role, field := Named(name), strings.TrimSpace(field)
		earlier, isRepeated := stated[role]
		switch {
		case !isPair || role == "" || role == Exec:
			return nil, fmt.Errorf("%.40q is not ROLE=FIELD with one of the roles price, quantity, symbol, account, "+
				"buyer, seller, taker, maker, side, order, trade, client, prior, kind, status and tif", item)
		case field == "" && slices.Contains([]string{Price, Order}, role):
			return nil, fmt.Errorf("the %s needs a field", Word(role))
		case isRepeated && earlier != field:
			return nil, fmt.Errorf("the %s cannot be both %.40q and %.40q", Word(role), earlier, field)
		}
		stated[role] = field
	}
	if field := stated[Price]; field != "" && field == stated[Quantity] {
		return nil, fmt.Errorf("%.40q cannot be both the price and the quantity", field)
	}
	return stated, nil
}

// A Resolver tells what the fields and values in one version of a stream's schema mean.
type Resolver struct {
	History    *schema.History
	Schema     *schema.Schema
	Stated     Stated     // fields that Schema lacks do not count: they may be those of a query's other stream
	HoldsFlag  string     // unless "", it overrides Meanings.Holds
	Dictionary Dictionary // may be nil; it is read only for the values of a side, a kind or a status
}

// Resolve returns the meanings of a stream: its roles, sides, kinds, statuses and nulls, and what it holds. A query's
// flags override the stream's statement, which overrides names and plain words. h, d and flags may be nil.
func Resolve(h *schema.History, s *schema.Schema, d Dictionary, flags Stated) Resolver {
	if h == nil {
		h = schema.NewHistory(s)
	}
	return Resolver{History: h, Schema: s, Stated: flags, Dictionary: d}
}

// Field returns the field with a role. If there is not exactly one, the result is a name that the schema lacks: the
// role's own for messages, or "" if the user has ruled the role out. A name that is no role stands for itself.
func (r Resolver) Field(role string) string {
	if found := r.candidates(role); len(found) == 1 {
		return found[0]
	}
	if r.has(role) { // the stream has given that field another role
		return ""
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
	return !isStated && !r.IsStated(role) && r.Field(role) != role && r.History.Names(role) == nil
}

// YieldsToSigns reports whether the signs of quantities overrule the field of the side. Programs rely on that where the
// field is only guessed, and an earlier release did not guess it.
func (r Resolver) YieldsToSigns() bool {
	side, _ := r.Schema.Member(r.Field(Side))
	return r.IsGuessed(Side) && (r.Field(Quantity) == Quantity || side.Kind.IsID())
}

// IsStated reports whether a flag or the stream names a role's field, or states its values.
func (r Resolver) IsStated(role string) bool {
	field := r.Field(role)
	_, isNamed := r.statedRoles()[role]
	return r.has(field) && (isNamed || r.Stated[role] == field || r.statedValues(field) != nil)
}

// statedRoles returns the first names of the fields that the stream has given roles.
func (r Resolver) statedRoles() map[string]string {
	if m := r.History.Meanings(); m != nil {
		return m.Roles
	}
	return nil
}

// IsOneAccount reports whether all fills belong to one account, because no field has ever named a party.
func (r Resolver) IsOneAccount() bool {
	wasDeclared := func(name string) bool { return r.History.Names(name) != nil }
	isMatch := wasDeclared("taker") && wasDeclared("maker")
	if isMatch || wasDeclared("taker_acct") || wasDeclared("maker_acct") {
		return false
	}
	hasNone := len(r.candidates(Account)) == 0 && !r.wasRetired(Account) && r.Parties() == Parties{}
	return hasNone || r.Field(Account) == ""
}

// Has reports whether one field has a role.
func (r Resolver) Has(role string) bool { return r.has(r.Field(role)) }

func (r Resolver) has(field string) bool {
	_, ok := r.Schema.Member(field)
	return ok
}

// candidates returns the fields that compete for a role.
func (r Resolver) candidates(role string) []string {
	if field := r.besideTotals(role); field != "" {
		return []string{field}
	}
	return r.namedCandidates(role)
}

// besideTotals settles the amounts of an execution report. Beside cum_qty, last_qty is the quantity, and one other
// quantity is that of the order. The same holds for last_px and another price. The result is "" for other streams.
func (r Resolver) besideTotals(role string) string {
	var ofFill, ofOrder string
	switch role {
	case Quantity, OrderQuantity:
		ofFill, ofOrder = Quantity, OrderQuantity
	case Price, OrderPrice:
		ofFill, ofOrder = Price, OrderPrice
	default:
		return ""
	}
	last, others := r.amountsNamed(ofFill)
	if len(last) != 1 || len(others) == 0 || r.isDeclared(role) || r.isDeclared(ofFill) {
		return ""
	}
	if !r.isDeclared(Filled) && len(r.usuallyNamed(Filled, r.Schema)) == 0 {
		return ""
	}
	if role == ofFill {
		return last[0]
	}
	if len(others) == 1 && len(r.namedCandidates(ofOrder)) == 0 {
		return others[0]
	}
	return ""
}

// amountsNamed returns the free fields with a usual name of a role: those of an order's last fill, and the others.
func (r Resolver) amountsNamed(role string) (last, others []string) {
	for i := 0; i < r.Schema.NumFields(); i += r.Schema.MemberOf(i).Words {
		switch m := r.Schema.MemberOf(i); {
		case m.Kind.IsID(), Of(m.Name) != role, r.isTaken(m.Name), r.isFlagged(m.Name):
		case isOfLastFill(m.Name):
			last = append(last, m.Name)
		default:
			others = append(others, m.Name)
		}
	}
	return last, others
}

// isDeclared reports whether a flag or the stream names the field of a role, or rules the role out.
func (r Resolver) isDeclared(role string) bool {
	field, isFlag := r.Stated[role]
	_, isStated := r.statedRoles()[role]
	return isStated || (isFlag && (field == "" || r.has(field)))
}

// isFlagged reports whether a flag gives a field a role.
func (r Resolver) isFlagged(field string) bool {
	for _, flagged := range r.Stated {
		if flagged == field {
			return true
		}
	}
	return false
}

// namedCandidates is candidates by the declarations and the names alone.
func (r Resolver) namedCandidates(role string) []string {
	field, isFlag := r.Stated[role]
	original, isStated := r.statedRoles()[role]
	switch {
	case isFlag && field == "", r.has(field):
		return []string{field}
	case isStated && original == "":
		return []string{""}
	case isStated:
		if m, ok := r.History.Member(r.Schema, original); ok {
			return []string{m.Name}
		}
		return []string{original} // it was retired, and no other field may silently take its place
	case r.has(role) && !r.isTaken(role), usualNames[role] == nil:
		return []string{role}
	}
	if renamed, ok := r.History.Member(r.Schema, role); ok && !r.isTaken(role) {
		return []string{renamed.Name}
	}
	if r.wasRetired(role) || r.lacksOnPurpose(role) {
		return nil
	}
	found := r.usuallyNamed(role, r.Schema)
	// Of several fields with a usual name, none is the successor, so the renamed field keeps the role.
	if renamed, version := r.renamedFrom(role); version > 0 && len(found) != 1 && !r.anyExisted(found, version) {
		return []string{renamed}
	}
	if role == Filled && len(found) == 0 {
		return r.totalsBesideQuantity()
	}
	return found
}

// totalNames mean the size of a fill, or beside another quantity what is filled of an order.
var totalNames = []string{"filledqty", "filledquantity", "executedqty", "executedquantity"}

// totalsBesideQuantity returns the fields with such a name that are not the quantity. Beside a kind, they may be the
// size of the event.
func (r Resolver) totalsBesideQuantity() []string {
	quantity := r.Field(Quantity)
	if !r.has(quantity) || !r.has(r.Field(Order)) || r.has(r.Field(Kind)) {
		return nil
	}
	var totals []string
	for _, m := range r.Schema.Members() {
		if m.Name != quantity && !m.Kind.IsID() && !r.isTaken(m.Name) && slices.Contains(totalNames, Fold(m.Name)) {
			totals = append(totals, m.Name)
		}
	}
	return totals
}

// Retired returns the retired field that had a role by a usual name, or "" if there is none or the role is settled.
func (r Resolver) Retired(role string) string {
	if r.History.Len() == 1 || len(r.candidates(role)) > 0 {
		return ""
	}
	_, own := r.History.Find(r.Schema)
	for n := own - 1; n >= 1; n-- {
		found := r.usuallyNamed(role, r.History.Version(n).Schema)
		if len(found) != 1 {
			continue
		}
		if _, exists := r.History.Member(r.Schema, found[0]); !exists {
			return found[0]
		}
	}
	return ""
}

// renamedFrom returns the field that had a role by a usual name, and now has a name that says nothing. The number is
// that of the last version in which the field had the usual name, or 0 if there is no such field.
func (r Resolver) renamedFrom(role string) (field string, version int) {
	if r.History.Len() == 1 {
		return "", 0
	}
	_, own := r.History.Find(r.Schema)
	for n := own - 1; n >= 1; n-- {
		found := r.usuallyNamed(role, r.History.Version(n).Schema)
		if len(found) != 1 {
			continue
		}
		m, exists := r.History.Member(r.Schema, found[0])
		if exists && Of(m.Name) == "" && !r.isFlagged(m.Name) {
			return m.Name, n
		}
	}
	return "", 0
}

// anyExisted reports whether a version of the schema had one of some present fields, under any name.
func (r Resolver) anyExisted(fields []string, version int) bool {
	return slices.ContainsFunc(fields, func(name string) bool {
		_, existed := r.History.Member(r.History.Version(version).Schema, name)
		return existed
	})
}

// Rival returns a field that may be meant for a role in place of the role's field, or "". That is in doubt if a field
// was renamed away from a name of the role, a field with such a name was added, and the user has not chosen.
func (r Resolver) Rival(role string) string {
	renamed, version := r.renamedFrom(role)
	if version == 0 || r.IsStated(role) {
		return ""
	}
	field := r.Field(role)
	for _, name := range r.usuallyNamed(role, r.Schema) {
		isAdded := !r.anyExisted([]string{name}, version)
		if isAdded && field == name {
			return renamed
		}
		if isAdded && field == renamed {
			return name
		}
	}
	return ""
}

// usuallyNamed returns the fields of a version that have a usual name of a role, and no other role.
func (r Resolver) usuallyNamed(role string, s *schema.Schema) []string {
	needsNumber := slices.Contains([]string{Price, Quantity, Symbol, Side}, role)
	var names, chars []string
	for i := 0; i < s.NumFields(); i += s.MemberOf(i).Words { // a query asks this dozens of times, and Members allocates
		switch m := s.MemberOf(i); {
		case m.Name != role && byFoldedName()[Fold(m.Name)] != role:
		case r.isFlagged(m.Name), r.isTaken(m.Name):
		case !needsNumber || !m.Kind.IsID():
			names = append(names, m.Name)
		case role == Side && m.Kind != schema.UUID:
			chars = append(chars, m.Name)
		}
	}
	if found := Among(role, names); len(found) > 0 {
		return found
	}
	return Among(role, chars)
}

// isTaken reports whether the stream states a role for a field.
func (r Resolver) isTaken(field string) bool {
	for _, original := range r.statedRoles() {
		if original == r.History.Original(field) {
			return true
		}
	}
	return false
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

// OmitsStatus reports whether the records come from a Go type whose status is not stored. Such a stream rules the role
// out, although its first version has no field that could be taken for the state of an order.
func (r Resolver) OmitsStatus() bool {
	field, isStated := r.statedRoles()[Status]
	if !isStated || field != "" {
		return false
	}
	first := Resolve(nil, r.History.Version(1).Schema, nil, nil)
	return len(first.statusFields())+len(first.fieldsOf(Filled, Leaves)) == 0
}
