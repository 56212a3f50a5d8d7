package infer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// field returns the name of a role's field in the destination.
func (in *inference) field(role string) string {
	h := in.dest.History
	if h == nil {
		return role
	}
	return roles.Resolver{History: h, Schema: h.Newest().Schema}.Field(role)
}

// member returns a field of an existing stream, by any name that it has had.
func (in *inference) member(field string) (schema.Member, bool) {
	if in.dest.History == nil {
		return schema.Member{}, false
	}
	return in.dest.History.Member(in.dest.History.Newest().Schema, field)
}

// hasNull reports whether the stream declares a null for a field. An empty cell stores it.
func (in *inference) hasNull(field string) bool {
	h := in.dest.History
	if h.Meanings() == nil {
		return false
	}
	_, ok := h.Meanings().Null[h.Original(field)]
	return ok
}

// needsEmpty reports whether a column has empty cells, and nothing says what its field stores for them.
func (in *inference) needsEmpty(field string, c *column) bool {
	return c.hasGapsIn(in.records) && !hasLeft(in.Settings.Empty, field) && !in.hasNull(field)
}

// hasField is true for a new stream, which gets every field that is mapped.
func (in *inference) hasField(field string) bool {
	_, exists := in.member(field)
	return exists || in.dest.History == nil
}

// holdsNumbers reports whether stored records have numbers in a field, which its first string would turn into codes.
func (in *inference) holdsNumbers(field string) bool {
	m, exists := in.member(field)
	return exists && in.dest.HasRecords && !m.Kind.IsID() && !slices.Contains(in.dest.Strings, m.Name)
}

// isStated reports whether a flag, of this import or an earlier one, says what fills the field of a role.
func (in *inference) isStated(role string) bool {
	_, isMapped := in.stated[in.field(role)]
	return isMapped || hasLeft(in.Settings.Sets, in.field(role))
}

// isGiven is isStated for the flags of this import.
func (in *inference) isGiven(role string) bool {
	return hasLeft(in.withCurrentNames(slices.Concat(in.given.Maps, in.given.Sets), true), in.field(role))
}

// givesConversion reports whether a flag of this import says how a field's column is to be read.
func (in *inference) givesConversion(field string) bool {
	return slices.ContainsFunc(in.given.Maps, func(pair string) bool {
		return leftOf(pair) == field && strings.Contains(pair, ":")
	})
}

// isOpen reports whether inference may choose a column for an optional field.
func (in *inference) isOpen(role string) bool {
	return !in.isStated(role) && in.hasField(in.field(role))
}

func (in *inference) statedColumn(role string) *column {
	return in.table.find(columnOf(in.stated[in.field(role)]))
}

// columnOf returns the column of COLUMN:TYPE.
func columnOf(spec string) string {
	name, _, _ := strings.Cut(spec, ":")
	return name
}

// termsOf returns the further columns of a sum such as Fee:plus=Tax:minus=Rebate.
func (in *inference) termsOf(spec string) (terms []*column) {
	for part := range strings.SplitSeq(spec, ":") {
		operator, name, _ := strings.Cut(part, "=")
		isTerm := operator == "plus" || operator == "minus"
		if c := in.table.find(name); isTerm && c != nil { // the import refuses an unknown column
			terms = append(terms, c)
		}
	}
	return terms
}

// isMapped reports whether a flag, of this import or an earlier one, fills a field from a column.
func (in *inference) isMapped(c *column) bool {
	names := func(spec string) bool { return columnOf(spec) == c.name }
	return slices.ContainsFunc(slices.Collect(maps.Values(in.stated)), names)
}

// leftOf returns the NAME of NAME=VALUE.
func leftOf(pair string) string {
	name, _, _ := strings.Cut(pair, "=")
	return name
}

func hasLeft(pairs []string, name string) bool {
	return slices.ContainsFunc(pairs, func(pair string) bool { return leftOf(pair) == name })
}

// mapColumn fills a field from a column, now and in the next file. A stated conversion overrides the proposed one.
func (in *inference) mapColumn(field string, c *column, conversion string) {
	decision := c.name
	if _, stated, ok := strings.Cut(in.stated[field], ":"); ok {
		conversion, decision = stated, in.stated[field]
		for _, term := range in.termsOf(stated) {
			term.kept = true
		}
	}
	in.addMap(field, c, conversion)
	in.decide(field, decision)
}

func (in *inference) addMap(field string, c *column, conversion string) {
	if strings.Contains(c.name, ":") {
		in.ask(fmt.Sprintf("no flag can name the column %q, because it has a colon: rename it in the file", c.name))
	}
	if !in.hasField(field) {
		in.ask(fmt.Sprintf("the stream has no field %s for the column %q: name its field, and add --map %[1]s=",
			field, c.name), "--map", "FIELD="+c.name)
	}
	c.kept = true
	in.Settings.Maps = append(in.Settings.Maps, strings.TrimSuffix(field+"="+c.name+":"+conversion, ":"))
}

func (in *inference) decide(field, spec string) {
	in.decisions.Maps = append(in.decisions.Maps, field+"="+spec)
}

// mapStatedFields adds the stated mappings that no other step has used.
func (in *inference) mapStatedFields() {
	for _, field := range slices.Sorted(maps.Keys(in.stated)) {
		spec := in.stated[field]
		c := in.table.find(columnOf(spec))
		switch {
		case hasLeft(in.decisions.Maps, field):
		case c == nil: // it removes a mapping, or names a folder or a path, or the import refuses it
			in.Settings.Maps = append(in.Settings.Maps, field+"="+spec)
			in.decide(field, spec)
		default:
			in.mapColumn(field, c, in.conversionOf(field, c))
		}
	}
}

// protectOtherFields deals with the fields of an existing stream that have got no column. An import would fill them by
// their names alone.
func (in *inference) protectOtherFields() {
	if in.dest.History == nil {
		return
	}
	for _, m := range in.dest.History.Newest().Schema.Members() {
		c := in.table.find(m.Name)
		hasRole := roles.IsOfFill(m.Name) || m.Name == feeField || m.Name == currencyField
		switch {
		case in.isStated(m.Name), hasLeft(in.Settings.Maps, m.Name):
		case c != nil && hasRole:
			in.Settings.Maps = append(in.Settings.Maps, m.Name+"=")
		case c != nil:
			in.mapColumn(m.Name, c, in.conversionOf(m.Name, c))
		case m.Name == "kind":
			in.Settings.Sets = append(in.Settings.Sets, "kind=execute")
		}
	}
}
