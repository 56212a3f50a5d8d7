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
// retired and another of the same kind was added. The struct's field names then decide. If they do not,
// named decides, which is the version that the caller chose, or nil. The error is ErrSchemaMismatch.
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
	chosenVersions.Store(t, chosenVersion{h, named, chosen})
	return chosen, nil
}

// chosenVersions has the last result of SchemaFor for each type, because a loop asks for every batch.
var chosenVersions sync.Map // reflect.Type to chosenVersion

type chosenVersion struct {
	history       *schema.History
	named, chosen *schema.Schema
}

// bestVersions returns the schemas that t fits and that share the most field names with it, newest first.
func bestVersions(t reflect.Type, h *schema.History) []*schema.Schema {
	var best []*schema.Schema
	most := 0
	for n := h.Len(); n >= 1; n-- {
		v := h.Version(n)
		for _, s := range slices.Compact([]*schema.Schema{v.Schema, v.Stored}) {
			if bindable(t, s) != nil {
				continue
			}
			switch shared := sharedNames(t, h, s); {
			case shared > most:
				best, most = []*schema.Schema{s}, shared
			case shared == most:
				best = append(best, s)
			}
		}
	}
	return best
}

// sharedNames counts the fields of t that are named after their field in s, by any name that it has had.
func sharedNames(t reflect.Type, h *schema.History, s *schema.Schema) int {
	fold := func(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }
	shared, field := 0, -2 // seq and ts come first
	for f := range t.Fields() {
		if f.Name == "_" {
			continue
		}
		same := func(name string) bool { return fold(name) == fold(f.Name) }
		if field >= 0 && slices.ContainsFunc(h.Names(s.Field(field).Name), same) {
			shared++
		}
		field++
	}
	return shared
}

// sameSlots reports whether a and b differ only in the names of their fields.
func sameSlots(h *schema.History, a, b *schema.Schema) bool {
	return slices.EqualFunc(a.Fields(), b.Fields(), func(x, y schema.Field) bool {
		return h.Original(x.Name) == h.Original(y.Name)
	})
}

// named returns s unless it is only assumed.
func named(s *schema.Schema, assumed bool) *schema.Schema {
	if assumed {
		return nil
	}
	return s
}

// recordsFor returns the records of a batch in the version that T is for.
func recordsFor[T any](b Batch) (segment.Segment, error) {
	if b.n == nil || b.n.v.history == nil {
		return b.g, fits[T](b.g.Schema())
	}
	s, err := SchemaFor[T](b.n.v.history, named(b.n.s, b.n.assumed))
	if err != nil {
		return b.g, err
	}
	return b.in(s)
}

// in returns the records of a batch in the version s.
func (b Batch) in(s *schema.Schema) (segment.Segment, error) {
	if b.n.v.history == nil {
		return b.g, nil
	}
	m, err := b.n.v.history.Mapping(b.g.Stored().Schema(), s)
	return b.g.Project(m), err
}
