package roles

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// ParseNull returns the stored form of a field's null: a decimal number, or min for the lowest that the field holds.
// If the field of the history h was widened, min stays the null that its older records have. h may be nil.
func ParseNull(h *schema.History, f schema.Field, text string) (int64, error) {
	switch {
	case f.Kind.IsID():
		return 0, fmt.Errorf("%v is an ID, which needs no null: an empty one is absent", f)
	case text != "min":
		return schema.ParseDecimal(text, f.Kind, f.Scale)
	case h.Meanings() == nil:
		return Lowest(f.Kind), nil
	}
	if null, ok := h.Meanings().Null[h.Original(f.Name)]; ok && WasLowest(h, f.Name, null) {
		return null, nil
	}
	return Lowest(f.Kind), nil
}

// Lowest returns the lowest value of a kind.
func Lowest(k schema.Kind) int64 {
	if k.Signed() {
		return -1 << (8*k.Size() - 1)
	}
	return 0
}

// WasLowest reports whether a value is the lowest of a field in some version.
func WasLowest(h *schema.History, field string, v int64) bool {
	for n := 1; n <= h.Len(); n++ {
		if m, ok := h.Member(h.Version(n).Stored, field); ok && Lowest(m.Kind) == v {
			return true
		}
	}
	return false
}

// spellValues returns the argument of --values for a field's words, in quotes for a shell.
func spellValues(field string, words map[string]string) string {
	var items []string
	for _, value := range slices.Sorted(maps.Keys(words)) {
		items = append(items, value+"="+words[value])
	}
	text := field + ":{" + strings.Join(items, ",") + "}"
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// Spell returns the flags of create and alter that state the meanings of h, with the newest names of the fields.
func Spell(h *schema.History) string {
	member := func(field string) schema.Member {
		m, _ := h.Member(h.Newest().Stored, field)
		return m
	}
	m := Rename(h, func(field string) string { return member(field).Name })
	var flags []string
	for _, role := range slices.Sorted(maps.Keys(m.Roles)) {
		flags = append(flags, "--role "+role+"="+m.Roles[role])
	}
	for _, field := range slices.Sorted(maps.Keys(m.Values)) {
		flags = append(flags, "--values "+spellValues(field, m.Values[field]))
	}
	for _, field := range slices.Sorted(maps.Keys(m.Null)) {
		flags = append(flags, "--null "+field+"="+string(member(field).AppendValue(nil, m.Null[field])))
	}
	if m.Holds != "" {
		flags = append(flags, "--holds "+m.Holds)
	}
	return strings.Join(flags, " ")
}

// SpellRoles returns the roles that queries use, as in "price=px quantity=qty", in the order of their fields.
func (g Reading) SpellRoles() string {
	if g.IsTable {
		return ""
	}
	all, spare := g.All(), g.Spare()
	var items []string
	for _, m := range g.Schema.Members() {
		for _, role := range slices.Sorted(maps.Keys(all)) {
			if all[role] == m.Name && !slices.Contains(spare, m.Name) {
				items = append(items, Word(role)+"="+m.Name)
			}
		}
	}
	return strings.Join(items, " ")
}
