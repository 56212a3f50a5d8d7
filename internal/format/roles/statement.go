package roles

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// The limits of a statement.
const (
	valuesMax    = 256 // of one field
	valueSizeMax = 64  // bytes
	revisionMax  = 1 << 52
)

// StatedWords returns the words that a statement may give to the values of a role, or nil.
func StatedWords(role string) []string {
	switch role {
	case Side:
		return shapes.NamesOf("side")
	case Kind:
		return shapes.NamesOf("kind")[1:]
	case Status:
		return statusWords[1:]
	case TimeInForce:
		return tifWords[1:]
	}
	return nil
}

// IsWord reports whether a text spells one of the StatedWords of any role.
func IsWord(text string) bool {
	return slices.ContainsFunc(codedRoles, func(role string) bool { return standardWord(role, text) != "" })
}

// SharedSetting names the part of a change that all partitions of a set must share, or is "" if there is none.
func SharedSetting(c *schema.Change, m *schema.Meanings) string {
	switch {
	case c != nil:
		return "schema"
	case m != nil:
		return "meanings"
	}
	return ""
}

// State returns the meanings that a stream with the history h stores if m replaces its own. With nil for m, it keeps
// its own, but a new version of the schema may have made them Required. If nothing changes, the result is
// h.Meanings() itself. Every node of a cluster must come to the same result.
func State(h *schema.History, m *schema.Meanings) (*schema.Meanings, error) {
	old := h.Meanings()
	stated := old.Clone()
	if m != nil {
		var err error
		if stated, err = normalize(h.WithMeanings(nil), m); err != nil {
			return nil, fmt.Errorf("meanings: %w", err)
		}
	}
	if old == nil && stated.IsZero() && stated.Revision == 0 {
		return nil, nil
	}
	least := old.Clone().Revision
	if !stated.Equal(old) {
		least++
	}
	stated.Revision = max(stated.Revision, least)
	stated.Required = stated.Required || old.IsRequired() || !confirms(h.WithMeanings(nil), stated)
	if old != nil && stated.Revision == old.Revision && stated.Required == old.Required {
		return old, nil
	}
	return stated, nil
}

// normalize returns m with the standard names of roles and words, and the first names of fields.
func normalize(h *schema.History, m *schema.Meanings) (*schema.Meanings, error) {
	n := (&schema.Meanings{Revision: m.Revision, Holds: m.Holds, Required: m.Required}).Clone()
	var problems []error
	for _, name := range slices.Sorted(maps.Keys(m.Roles)) {
		problems = append(problems, addRole(h, n, name, m.Roles[name]))
	}
	for _, field := range slices.Sorted(maps.Keys(m.Values)) {
		problems = append(problems, addValues(h, n, field, m.Values[field]))
	}
	for _, field := range slices.Sorted(maps.Keys(m.Null)) {
		problems = append(problems, addNull(h, n, field, m.Null[field]))
	}
	if !slices.Contains([]string{"", schema.HoldsFills, schema.HoldsOrders, schema.HoldsTable}, m.Holds) {
		problems = append(problems, fmt.Errorf("a stream holds fills, orders or a table, not %.40q", m.Holds))
	}
	if m.Revision > revisionMax {
		problems = append(problems, fmt.Errorf("the revision %d is too high", m.Revision))
	}
	return n, errors.Join(append(problems, checkNamings(n))...)
}

// storedField finds a field by any of its names, also a retired one.
func storedField(h *schema.History, name string) (schema.Member, error) {
	m, ok := h.Member(h.Newest().Stored, name)
	if !ok {
		return m, fmt.Errorf("no field %.70q in %v", name, h.Newest().Schema)
	}
	return m, nil
}

func addRole(h *schema.History, m *schema.Meanings, name, field string) error {
	role := Named(name)
	switch {
	case role == "":
		var words []string
		for known := range usualNames {
			words = append(words, Word(known))
		}
		slices.Sort(words)
		return fmt.Errorf("%.40q is not one of the roles %s", name, strings.Join(words, ", "))
	case field == "" && (role == Price || role == Order):
		return fmt.Errorf("the %s needs a field", Word(role))
	case field != "":
		f, err := storedField(h, field)
		if err != nil {
			return fmt.Errorf("the %s: %w", Word(role), err)
		}
		isNumber := slices.Contains([]string{Price, Quantity, Filled, Leaves, OrderPrice, OrderQuantity}, role)
		if isNumber && f.Kind.IsID() {
			return fmt.Errorf("the %s cannot be %v, which is no number", Word(role), f.Field)
		}
		field = h.Original(field)
	}
	if earlier, isRepeated := m.Roles[role]; isRepeated && earlier != field {
		return fmt.Errorf("the %s cannot be both %q and %q", Word(role), earlier, field)
	}
	m.Roles[role] = field
	return nil
}

// addValues also states the role that the words imply, unless another field has it. The roles must have been added.
func addValues(h *schema.History, m *schema.Meanings, name string, words map[string]string) error {
	f, err := storedField(h, name)
	field := h.Original(name)
	switch {
	case err != nil || len(words) == 0:
		return err
	case f.Kind == schema.UUID || f.Scale != 0 || f.IsTime():
		return fmt.Errorf("%v holds no codes or words", f.Field)
	case len(words) > valuesMax:
		return fmt.Errorf("%s has %d values, and the limit is %d", name, len(words), valuesMax)
	case m.Values[field] != nil:
		return fmt.Errorf("the values of %s are stated twice, under two of its names", name)
	}
	role := roleOfValues(h, m, field, words)
	if role == "" {
		return fmt.Errorf("the words for %s must all be sides (%s), statuses (%s), kinds (%s) or times in force (%s)",
			name, listWords(Side), listWords(Status), listWords(Kind), listWords(TimeInForce))
	}
	m.Values[field] = map[string]string{}
	for _, value := range slices.Sorted(maps.Keys(words)) {
		word := standardWord(role, words[value])
		if word == "" {
			return fmt.Errorf("%s is the %s, whose words are %s, not %.40q", name, Word(role), listWords(role),
				words[value])
		}
		if len(value) > valueSizeMax {
			return fmt.Errorf("%s: the value %.40q is longer than %d bytes", name, value, valueSizeMax)
		}
		m.Values[field][value] = word
	}
	_, isStated := m.Roles[role]
	guessed := guess(h, role)
	isStandard := field == role && (role == Side || role == Kind)
	if !isStated && (guessed == "" || (guessed == field && !isStandard)) {
		m.Roles[role] = field
	}
	return nil
}

func listWords(role string) string { return strings.Join(StatedWords(role), ", ") }

// roleOfValues returns the role of a field that has words: the stated one, the guessed one, or that of the words.
func roleOfValues(h *schema.History, m *schema.Meanings, field string, words map[string]string) string {
	for _, role := range impliedRoles {
		if m.Roles[role] == field {
			return role
		}
	}
	for _, role := range impliedRoles {
		if _, isStated := m.Roles[role]; !isStated && guess(h, role) == field {
			return role
		}
	}
	return roleOfWords(words)
}

// impliedRoles are the codedRoles, in the order in which words that several of them have imply one.
var impliedRoles = []string{Side, Status, Kind, TimeInForce}

// roleOfWords returns the role that has all words of a field, or "".
func roleOfWords(words map[string]string) string {
	for _, role := range impliedRoles {
		isOther := func(word string) bool { return standardWord(role, word) == "" }
		if !slices.ContainsFunc(slices.Collect(maps.Values(words)), isOther) {
			return role
		}
	}
	return ""
}

// standardWord returns the one of StatedWords that word spells, or "".
func standardWord(role, word string) string {
	folded := strings.Replace(Fold(word), "canceled", "cancelled", 1)
	for _, known := range StatedWords(role) {
		if Fold(known) == folded {
			return known
		}
	}
	return ""
}

func addNull(h *schema.History, m *schema.Meanings, name string, null int64) error {
	f, err := storedField(h, name)
	earlier, isRepeated := m.Null[h.Original(name)]
	switch {
	case err != nil:
		return err
	case f.Kind.IsID():
		return fmt.Errorf("%v is an ID, which needs no null: an empty one is absent", f.Field)
	case f.Kind != schema.U64 && !f.Kind.Fits(null, schema.I64):
		return fmt.Errorf("the null %s does not fit %v", schema.FormatDecimal(null, f.Scale), f.Field)
	case isRepeated && earlier != null:
		return fmt.Errorf("%s has two nulls, under two of its names", name)
	}
	m.Null[h.Original(name)] = null
	return nil
}

// guess returns the first name of the field that has a role by its name alone, or "".
func guess(h *schema.History, role string) string {
	r := Resolver{History: h, Schema: h.Newest().Schema}
	found := r.namedCandidates(role)
	if len(found) != 1 || !r.has(found[0]) {
		return ""
	}
	return h.Original(found[0])
}

// ChangesReading reports whether stating m would change what queries make of the stream with the history h.
func ChangesReading(h *schema.History, m *schema.Meanings) bool {
	has := h.Meanings().Clone()
	for field := range m.Values {
		if has.Values[field] != nil { // the values that it does not list have no word
			return true
		}
	}
	return !confirms(h.WithMeanings(nil), m)
}

// confirms reports whether a release without meanings reads the stream as m states, or refuses the query by itself.
func confirms(h *schema.History, m *schema.Meanings) bool {
	holdsOther := m.Holds == schema.HoldsOrders || m.Holds == schema.HoldsTable
	if len(m.Null) > 0 || holdsOther || StatesParties(m) {
		return false
	}
	for role, field := range m.Roles {
		isOfOrders := slices.Contains([]string{Status, Filled, Leaves, OrderPrice, OrderQuantity, TimeInForce}, role)
		known := guess(h, role)
		if isOfOrders {
			known = ""
		}
		if field != known {
			return false
		}
	}
	for field, words := range m.Values {
		for value, word := range words {
			if !isStandardValue(field == guess(h, Kind), value, word) {
				return false
			}
		}
	}
	return true
}

// isStandardValue reports whether a value is Ledger's own code for a word, or a side that is written out.
func isStandardValue(isKind bool, value, word string) bool {
	if isKind {
		code, ok := shapes.CodeOf("kind", word)
		return ok && value == strconv.FormatUint(code, 10)
	}
	code, ok := shapes.CodeOf("side", word)
	written, isWritten := shapes.ParseCode("side", value)
	if isWritten {
		return ok && written == code
	}
	return ok && value == strconv.FormatUint(code, 10)
}

// Rename returns what h states, for a new stream. newName gives each field's name there, or "" if it is left out.
func Rename(h *schema.History, newName func(field string) string) *schema.Meanings {
	old := h.Meanings().Clone()
	m := (&schema.Meanings{Holds: old.Holds}).Clone()
	for role, field := range old.Roles {
		if field == "" {
			m.Roles[role] = ""
		} else if name := newName(field); name != "" {
			m.Roles[role] = name
		}
	}
	for field, words := range old.Values {
		if name := newName(field); name != "" {
			m.Values[name] = words
		}
	}
	for field, null := range old.Null {
		if name := newName(field); name != "" {
			m.Null[name] = null
		}
	}
	return m
}
