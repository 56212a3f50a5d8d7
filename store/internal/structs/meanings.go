package structs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// NewMeanings returns the meanings (field roles, words for values, and nulls) for a new stream, or nil if it has none.
// The struct's tags override the given meanings, which override the side codes inferred from the side field's Go type.
func (s *Struct) NewMeanings(version *schema.Schema, given *schema.Meanings) (*schema.Meanings, error) {
	h := schema.NewHistory(version)
	given, err := roles.State(h, given)
	if err != nil {
		return nil, fmt.Errorf("%w: Config: %w", stream.ErrOption, err)
	}
	tagged, found, err := s.meanings(h.WithMeanings(given), version)
	if err != nil {
		return nil, err
	}
	all := found.Clone()
	for _, m := range []*schema.Meanings{given.Clone(), tagged.Clone()} {
		maps.Copy(all.Roles, m.Roles)
		maps.Copy(all.Values, m.Values)
		maps.Copy(all.Null, m.Null)
		all.Holds = cmp.Or(m.Holds, all.Holds)
	}
	if _, isStated := all.Roles[roles.Status]; !isStated && all.Holds == "" && s.omitsStatus() {
		all.Roles[roles.Status] = "" // an empty role records that the status was left out on purpose
	}
	if all.IsZero() {
		return nil, nil
	}
	all.Required = false // the stream computes Required from the merged meanings
	return all, nil
}

// Lacking returns the ledgerctl alter flags that would add m's roles, words and nulls to the schema history h, or "".
func Lacking(h *schema.History, m *schema.Meanings) string {
	m, _ = roles.State(h.WithMeanings(nil), m) // cannot fail: m was validated earlier
	differing, _ := difference(m, h.Meanings())
	if holds := m.Clone().Holds; holds != h.Meanings().Clone().Holds {
		differing.Holds = holds
	}
	return roles.Spell(h.WithMeanings(differing))
}

// Unstated returns the ledgerctl alter flags for those of m's roles, words and nulls that queries need, and of which
// the schema history h says nothing, or "". It leaves out what h states otherwise, because an operator may have changed
// that.
func Unstated(h *schema.History, m *schema.Meanings) string {
	m, _ = roles.State(h.WithMeanings(nil), m) // cannot fail: m was validated earlier
	m, has := m.Clone(), h.Meanings().Clone()
	m.Holds = ""
	deleteKeys(m.Roles, has.Roles)
	deleteKeys(m.Values, has.Values)
	deleteKeys(m.Null, has.Null)
	if !roles.ChangesReading(h, m) {
		return ""
	}
	return roles.Spell(h.WithMeanings(m))
}

func deleteKeys[V any](m, keys map[string]V) {
	for key := range keys {
		delete(m, key)
	}
}

// meanings returns the field roles, value words (such as buy for 1) and nulls that the struct implies. The first result
// comes from the tags. The second holds the side codes that are inferred from how the side field's Go type prints its
// values. Either may be empty. Struct.Check must have accepted the schema version.
func (s *Struct) meanings(h *schema.History, version *schema.Schema) (tagged, found *schema.Meanings, err error) {
	columns, _ := s.columns()
	tagged, found = (&schema.Meanings{}).Clone(), (&schema.Meanings{}).Clone()
	for _, c := range columns {
		m, _ := version.Member(c.Name)
		c.Scale = m.Scale // the scale may come from Config.Schema rather than from the tag
		if other, isTaken := tagged.Roles[c.role]; isTaken {
			return nil, nil, c.invalid("%s has the role %s too", other, roles.Word(c.role))
		}
		if c.role != "" {
			tagged.Roles[c.role] = c.Name
		}
		if c.null != "" && !c.holdsTime() {
			tagged.Null[c.Name], err = c.nullValue(h)
		}
		if err != nil {
			return nil, nil, c.invalid("null=%s: %v", c.null, err)
		}
		if c.words != nil {
			tagged.Values[c.Name], _ = c.statedWords(c.form) // Check has reported any error
		}
	}
	bare := h.WithMeanings(nil)
	if tagged, err = roles.State(bare, tagged); err != nil {
		return nil, nil, fmt.Errorf("%w: %v: %w", schema.ErrSchema, s.typ, err)
	}
	side := roles.Resolver{History: bare, Schema: version}.Field(roles.Side)
	for _, stated := range []*schema.Meanings{h.Meanings(), tagged} {
		if field, ok := stated.Clone().Roles[roles.Side]; ok {
			m, _ := h.Member(version, field)
			side = m.Name
		}
	}
	for _, c := range columns {
		if c.Name == side && c.words == nil && c.form <= integer && c.Scale == 0 {
			found.Values[side] = askSides(c.typ)
		}
	}
	found, err = roles.State(bare, found)
	if err != nil { // the type's value names are not valid for a side, so ignore them
		return tagged, nil, nil
	}
	return tagged, found, nil
}

// Differences describe where a stream does not state what a struct means. Each text names its remedy.
type Differences struct {
	// DeclaresSides means that the struct names its sides and stores the standard codes, which the stream has yet to
	// declare.
	DeclaresSides bool

	Warnings []string
	Unstated []string // queries would misread the struct's records, so they must not be appended
}

// CheckMeanings compares the struct's roles, value words and nulls with those of the stream at the given path or URL. A
// contradiction gives stream.ErrSchemaMismatch. The result has the differences that still allow reading.
func (s *Struct) CheckMeanings(location string, h *schema.History, version *schema.Schema) (Differences, error) {
	var d Differences
	tagged, found, err := s.meanings(h, version)
	if err != nil {
		return d, err
	}
	status := slices.IndexFunc(s.fields, func(f field) bool { return roles.Of(f.Name) == roles.Status && f.role == "" })
	if status >= 0 && roles.Resolve(h, version, nil, nil).OmitsStatus() {
		d.Warnings = append(d.Warnings, fmt.Sprintf("the stream began without a status, so queries ignore %s; "+
			"run ledgerctl alter %s --role status=%s", s.fields[status].label, location, s.fields[status].Name))
	}
	var errs []error
	for _, want := range []*schema.Meanings{tagged, found} {
		differing, contradicts := difference(want, h.Meanings())
		if !contradicts && !roles.ChangesReading(h, differing) {
			continue
		}
		remedy := fmt.Sprintf("ledgerctl alter %s %s", location, roles.Spell(h.WithMeanings(differing)))
		switch {
		case want == tagged && hasOtherNull(differing, h.Meanings()): // offer no alter: old nulls would become numbers
			errs = append(errs, fmt.Errorf("%w: the tags of %v contradict what the stream states, %s; "+
				"give the tags the stream's nulls, which its records have", stream.ErrSchemaMismatch, s.typ, roles.Spell(h)))
		case contradicts && want == tagged:
			errs = append(errs, fmt.Errorf("%w: the tags of %v contradict what the stream states, %s; "+
				"if the tags are right for all its records, run %s", stream.ErrSchemaMismatch, s.typ, roles.Spell(h), remedy))
		case want == tagged:
			d.Unstated = append(d.Unstated, fmt.Sprintf("the stream does not state what the tags of %v do, so "+
				"queries may misread it; if the tags are right for all its records, run %s", s.typ, remedy))
		case contradicts:
			errs = append(errs, fmt.Errorf("%w: the side of %v has other codes than the stream states, %s; "+
				"if the type is right for all its records, run %s", stream.ErrSchemaMismatch, s.typ, roles.Spell(h), remedy))
		default:
			d.Unstated = append(d.Unstated, fmt.Sprintf("the side of %v has other codes than the stream, so "+
				"positions may be reversed; if the type is right for all its records, run %s", s.typ, remedy))
		}
	}
	if r := roles.Resolve(h, version, nil, nil); r.AwaitsSides() && d.Unstated == nil {
		side := r.Field(roles.Side)
		isNamed := tagged.Clone().Values[side] != nil || found.Clone().Values[side] != nil
		d.DeclaresSides = isNamed || s.hasWordsIn(side)
	}
	return d, errors.Join(errs...)
}

// hasWordsIn reports whether the struct has a string for an integer field.
func (s *Struct) hasWordsIn(name string) bool {
	columns, _ := s.columns() // Check has reported any error
	return slices.ContainsFunc(columns, func(c column) bool { return c.Name == name && c.typ.Kind() == reflect.String })
}

// difference returns the wanted entries that the existing meanings (has) lack or contradict, and whether any is
// contradicted. If a field's value words (such as buy for 1) differ, the result also includes the field's other
// existing words, because ledgerctl alter replaces all words of a field at once.
func difference(want, has *schema.Meanings) (differing *schema.Meanings, contradicts bool) {
	want, has = want.Clone(), has.Clone()
	differing = (&schema.Meanings{}).Clone()
	var inRoles, inNulls bool
	differing.Roles, inRoles = differingEntries(want.Roles, has.Roles)
	differing.Null, inNulls = differingEntries(want.Null, has.Null)
	contradicts = inRoles || inNulls
	for _, field := range slices.Sorted(maps.Keys(want.Values)) {
		words, inWords := differingEntries(want.Values[field], has.Values[field])
		if len(words) > 0 {
			differing.Values[field] = map[string]string{}
			maps.Copy(differing.Values[field], has.Values[field])
			maps.Copy(differing.Values[field], words)
		}
		contradicts = contradicts || inWords
	}
	return differing, contradicts
}

func hasOtherNull(want, has *schema.Meanings) bool {
	_, contradicts := differingEntries(want.Null, has.Clone().Null)
	return contradicts
}

func differingEntries[V comparable](want, has map[string]V) (differing map[string]V, contradicts bool) {
	differing = map[string]V{}
	for key, value := range want {
		other, isStated := has[key]
		if !isStated || other != value {
			differing[key] = value
			contradicts = contradicts || isStated
		}
	}
	return differing, contradicts
}
