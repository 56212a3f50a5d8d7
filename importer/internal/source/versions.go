package source

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// An import into a stream whose schema has changed writes records of the newest stored schema, so that
// a column of a retired field is kept. Options and columns may use any name that a field has had.

// Versions is the destination's schema history. It is empty if the schema has never changed, and the stream
// has no meanings of its own.
type Versions struct{ History *schema.History }

// names returns all names of a field, the current one last.
func (v Versions) names(field string) []string {
	if v.History != nil {
		if names := v.History.Names(field); names != nil {
			return names
		}
	}
	return []string{field}
}

// Current returns the present name of a field, given any that it has had.
func (v Versions) Current(field string) string {
	names := v.names(field)
	return names[len(names)-1]
}

// CurrentNames is Current for a list.
func (v Versions) CurrentNames(fields []string) []string {
	fields = slices.Clone(fields)
	for i, field := range fields {
		fields[i] = v.Current(field)
	}
	return fields
}

// Has reports whether wanted is the schema s or one of its versions.
func (v Versions) Has(s, wanted *schema.Schema) bool {
	if v.History == nil {
		return s.Equal(wanted)
	}
	_, n := v.History.Find(wanted)
	return n > 0
}

// first returns version 1 of s. Fingerprints use it, so that an imported file is recognized after a change.
func (v Versions) first(s *schema.Schema) *schema.Schema {
	if v.History == nil {
		return s
	}
	return v.History.Version(1).Schema
}

// optional returns the default of a field that input may omit.
func (v Versions) optional(field string) (int64, bool) {
	if v.History == nil {
		return 0, false
	}
	return v.History.Default(field)
}

// adapt returns p with the current names of its fields.
func (v Versions) adapt(p Preset) Preset {
	if p.versions = v; v.History == nil {
		return p
	}
	p.Rules, p.Drop = slices.Clone(p.Rules), v.CurrentNames(p.Drop)
	for i := range p.Rules {
		p.Rules[i].To = v.Current(p.Rules[i].To)
	}
	empty := map[string]string{}
	for field, text := range p.Empty {
		empty[v.Current(field)] = text
	}
	p.Empty = empty
	return p
}

// columnOf returns the column that has a current or former name of a field, or "".
func (b *binder) columnOf(field string) (string, error) {
	if _, json := b.r.table.(*jsonTable); json { // its columns are all wanted keys: see bindFormerKeys
		return field, nil
	}
	absent := func(name string) bool { return !slices.Contains(b.columns, name) }
	found := slices.DeleteFunc(b.r.columnNames(field), absent)
	switch len(found) {
	case 0:
		return "", nil
	case 1:
		return found[0], nil
	}
	return "", fmt.Errorf("the columns %s and %s are both names of the field %s: choose one with --map %[3]s=COLUMN",
		found[0], found[1], field)
}

// bindFormerKeys makes a JSON row that lacks the key of a field use a former name of that field.
func (b *binder) bindFormerKeys(p Preset) {
	if _, json := b.r.table.(*jsonTable); !json {
		return
	}
	for i := range b.r.bindings {
		own := &b.r.bindings[i]
		if own.rule.From != own.rule.To || !p.same(own.rule.To) {
			continue
		}
		names := b.r.versions.names(own.rule.To)
		for _, name := range names[:len(names)-1] {
			former := *own
			former.from, former.former = slices.Index(b.columns, name), true
			own.instead, b.used[former.from] = &former, true
		}
	}
}

// spelled returns f under the name that decides how its values are spelled.
func (r *Reader) spelled(f schema.Field) schema.Field { return values.SpelledAs(f, r.versions.History) }

// choose returns the first of b and its substitutes whose cell is not empty, or else the last.
func (b *binding) choose(cells []string) (*binding, error) {
	for cells[b.from] == "" && b.instead != nil {
		b = b.instead
	}
	for other := b.instead; other != nil && other.former; other = other.instead {
		if cells[other.from] != "" {
			return b, fmt.Errorf("%s appears twice, under two of its names", b.rule.To)
		}
	}
	return b, nil
}
