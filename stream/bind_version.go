package stream

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// SchemaFor returns the version of h whose records have the layout of the struct T, by the rules of Bind.
//
// Several versions can have the same layout and different fields, for example after one field was
// retired and another of the same kind was added. The struct's field names then decide.
//
// The second argument is the version that the caller requested, or nil. If T has that version's layout, that version is
// the result, but it is an error if T has the field names of another version. If T has another layout, the result is
// the version that fits T. If that version has replaced fields of the requested version, T must use the names of the
// new fields. All errors match ErrSchemaMismatch.
func SchemaFor[T any](h *schema.History, named *schema.Schema) (*schema.Schema, error) {
	t := reflect.TypeFor[T]()
	if known, ok := chosenVersions.Load(t); ok {
		if k := known.(chosenVersion); k.history == h && k.named == named {
			return k.chosen, nil
		}
	}
	best := bestVersions(t, h)
	if len(best) == 0 {
		return nil, fits[T](h.Newest().Schema)
	}
	chosen := best[0]
	if i := slices.IndexFunc(best, named.Equal); i >= 0 {
		chosen = best[i]
	} else if i := slices.IndexFunc(best, func(s *schema.Schema) bool { return !sameSlots(h, s, chosen) }); i >= 0 {
		return nil, fmt.Errorf("%w: %v fits both %v and %v; name its fields as in the version that it is for, "+
			"or open the stream with that schema", ErrSchemaMismatch, t, best[i], chosen)
	}
	if err := checkNamed(t, h, named, chosen); err != nil {
		return nil, err
	}
	chosenVersions.Store(t, chosenVersion{h, named, chosen})
	return chosen, nil
}

// checkNamed returns an error if the caller asked for one schema version (named), but the struct t fits a conflicting
// one (chosen). Guessing which is meant could put a value into the wrong field, with the wrong scale.
func checkNamed(t reflect.Type, h *schema.History, named, chosen *schema.Schema) error {
	if named == nil || named.Equal(chosen) {
		return nil
	}
	if bindable(t, named) == nil {
		return fmt.Errorf("%w: the stream is open with %v, but %v has the field names of %v; name its fields "+
			"as in the version that it is for, and open the stream with that", ErrSchemaMismatch, named, t, chosen)
	}
	lacks := func(s *schema.Schema, m schema.Member) bool {
		_, found := h.Member(s, m.Name)
		return !found
	}
	if !slices.ContainsFunc(named.Members(), func(m schema.Member) bool { return lacks(chosen, m) }) {
		return nil
	}
	members := chosen.Members()
	for i, matches := range matchingNames(t, h, chosen) {
		if !matches && lacks(named, members[i]) {
			return fmt.Errorf("%w: the stream is open with %v: %w", ErrSchemaMismatch, named, bindable(t, named))
		}
	}
	return nil
}

// versionFor returns the schema version that fits the struct T, preferring the version of the caller's handle (v).
func versionFor[T any](h *schema.History, v view) (*schema.Schema, error) {
	if v.assumed {
		return SchemaFor[T](h, nil)
	}
	version, err := SchemaFor[T](h, v.schema)
	if err != nil && !v.named { // v.schema was only the default, not the caller's choice
		return SchemaFor[T](h, nil)
	}
	return version, err
}

// chosenVersions caches the last result of SchemaFor for each type, because scans call SchemaFor for every batch.
var chosenVersions sync.Map // reflect.Type to chosenVersion

type chosenVersion struct {
	history       *schema.History
	named, chosen *schema.Schema
}

// bestVersions returns the schemas that match the layout of t and share the most field names with t, newest first.
func bestVersions(t reflect.Type, h *schema.History) []*schema.Schema {
	var best []*schema.Schema
	most := 0
	for n := h.Len(); n >= 1; n-- {
		v := h.Version(n)
		for _, s := range slices.Compact([]*schema.Schema{v.Schema, v.Stored}) {
			if bindable(t, s) != nil {
				continue
			}
			shared := 0
			for _, matches := range matchingNames(t, h, s) {
				if matches {
					shared++
				}
			}
			switch {
			case shared > most:
				best, most = []*schema.Schema{s}, shared
			case shared == most:
				best = append(best, s)
			}
		}
	}
	return best
}

// matchingNames reports, for each member of s, whether the corresponding field of t has the member's current name or a
// former name. t must match the layout of s.
func matchingNames(t reflect.Type, h *schema.History, s *schema.Schema) (matches []bool) {
	fold := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
	members := s.Members()
	field := -2 // index into members; the struct's first two fields, seq and ts, are not members
	for f := range t.Fields() {
		if f.Name == "_" {
			continue
		}
		same := func(name string) bool { return fold(name) == fold(f.Name) }
		if field >= 0 {
			matches = append(matches, slices.ContainsFunc(h.Names(members[field].Name), same))
		}
		field++
	}
	return matches
}

// sameSlots reports whether a and b have the same fields, apart from renames.
func sameSlots(h *schema.History, a, b *schema.Schema) bool {
	return slices.EqualFunc(a.Fields(), b.Fields(), func(x, y schema.Field) bool {
		return h.Original(x.Name) == h.Original(y.Name)
	})
}

// recordsFor returns the records of a batch in the schema version that matches T.
func recordsFor[T any](b Batch) (segment.Segment, error) {
	if b.n == nil || b.n.v.history == nil {
		return b.g, fits[T](b.g.Schema())
	}
	s, err := versionFor[T](b.n.v.history, view{schema: b.n.s, assumed: b.n.assumed, named: b.n.named})
	if err != nil {
		return b.g, err
	}
	return b.in(s)
}

func (b Batch) in(s *schema.Schema) (segment.Segment, error) {
	if b.n.v.history == nil {
		return b.g, nil
	}
	m, err := b.n.v.history.Mapping(b.g.Stored().Schema(), s)
	return b.g.Project(m), err
}
