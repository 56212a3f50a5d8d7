package schema

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fieldname"
)

// ErrNeedsMigration is returned for a Change that could lose or reinterpret a stored value. It also matches ErrSchema.
var ErrNeedsMigration = fmt.Errorf("%w change", ErrSchema)

// A Change is one step from a version of a schema to the next. Its parts apply in the order listed below, so Widen,
// Retire and Rename use the names from before the change. An ID field is named as it was declared, and the change
// applies to all the 8-byte words that store the ID.
type Change struct {
	// Widen lists fields with their new kinds. A new kind must be able to represent every value of the old kind.
	Widen []Field `json:"widen,omitempty"`
	// Retire hides fields. A retired field keeps its values and still counts towards MaxFields.
	Retire []string `json:"retire,omitempty"`
	// Rename renames fields. A new name must never have been used in the stream.
	Rename []Rename `json:"rename,omitempty"`
	// Add appends fields.
	Add []NewField `json:"add,omitempty"`
}

// A Rename changes the name of a field.
type Rename struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// A NewField is a field to add, with the default value that it has in records written before the change.
type NewField struct {
	Field   Field `json:"field"`
	Default int64 `json:"default,string"` // encoded as Schema.Int returns it; must be 0 for an ID
}

// IsZero reports whether the change lists nothing.
func (c Change) IsZero() bool { return len(c.Widen)+len(c.Retire)+len(c.Rename)+len(c.Add) == 0 }

// A draft is the next schema version, under construction while a Change is applied.
type draft struct {
	before *History
	slots  []slotState
}

// slotState describes a declared field in one version.
type slotState struct {
	Field
	retired bool
	initial int64 // the field's default value
}

func needsMigration(format string, a ...any) error {
	return fmt.Errorf("%w: %s; use migrate, which copies the stream", ErrNeedsMigration, fmt.Sprintf(format, a...))
}

func (d *draft) apply(c Change) error {
	var errs []error
	for _, f := range c.Widen {
		errs = append(errs, d.widen(f))
	}
	for _, name := range c.Retire {
		errs = append(errs, d.retire(name))
	}
	for _, r := range c.Rename {
		errs = append(errs, d.rename(r))
	}
	for _, f := range c.Add {
		errs = append(errs, d.add(f))
	}
	return errors.Join(errs...)
}

// find returns the visible field that had this name before the change.
func (d *draft) find(name string) (*slotState, error) {
	i, known := d.before.declared[name]
	switch {
	case !known:
		return nil, fmt.Errorf("%w: no field %q", ErrSchema, shorten(name))
	case d.slots[i].retired:
		return nil, fmt.Errorf("%w: field %s is retired", ErrSchema, name)
	case d.slots[i].Name != name:
		return nil, fmt.Errorf("%w: field %s is now named %s", ErrSchema, name, d.slots[i].Name)
	}
	return &d.slots[i], nil
}

func (d *draft) widen(to Field) error {
	s, err := d.find(to.Name)
	switch {
	case err != nil:
		return err
	case to.Kind.Size() == 0:
		return fmt.Errorf("%w: field %s: %v is not a kind", ErrSchema, to.Name, to.Kind)
	case to.Kind != s.Kind && (to.Kind.IsID() || s.Kind.IsID()):
		return needsMigration("%v to %v changes how an ID is stored", s.Field, to)
	case to.Scale != s.Scale:
		return needsMigration("%v to %v changes the scale", s.Field, to)
	case !to.Kind.Holds(s.Kind):
		return needsMigration("%v to %v could lose values", s.Field, to)
	case to.IsTime() != s.IsTime():
		return needsMigration("%v to %v turns a number into a time", s.Field, to)
	}
	s.Kind = to.Kind
	return nil
}

func (d *draft) retire(name string) error {
	s, err := d.find(name)
	if err == nil {
		s.retired = true
	}
	return err
}

func (d *draft) rename(r Rename) error {
	s, err := d.find(r.From)
	if err != nil {
		return err
	}
	if err := d.checkUnused(r.To); err != nil {
		return err
	}
	if !s.Kind.IsID() && strings.HasSuffix(r.From, "_ts") != strings.HasSuffix(r.To, "_ts") {
		return needsMigration("renaming %s to %s adds or removes the suffix _ts, which marks a time", r.From, r.To)
	}
	s.Name = r.To
	return nil
}

func (d *draft) add(n NewField) error {
	f := n.Field
	if err := check(Nanosecond, []Field{f}); err != nil {
		return err
	}
	if err := d.checkUnused(f.Name); err != nil {
		return err
	}
	if len(d.slots) == MaxFields {
		return needsMigration("cannot add %s: a record has at most %d fields, including retired ones", f.Name, MaxFields)
	}
	if n := countColumns(append(fieldsOf(d.slots), f)); n > ColumnsMax {
		return needsMigration("cannot add %s: a record has at most %d columns, including retired ones, "+
			"and this needs %d", f.Name, ColumnsMax, n)
	}
	if f.Kind.IsID() && n.Default != 0 {
		return fmt.Errorf("%w: field %s: an ID has no default; earlier records have no ID", ErrSchema, f.Name)
	}
	if f.Kind != U64 && !f.Kind.Fits(n.Default, I64) {
		return &RangeError{Field: f.Name, Kind: f.Kind, Scale: f.Scale, Value: FormatDecimal(n.Default, f.Scale)}
	}
	d.slots = append(d.slots, slotState{Field: f, initial: n.Default})
	return nil
}

// checkUnused refuses a name that any version has used, because a name identifies one field permanently.
func (d *draft) checkUnused(name string) error {
	if what := checkName(name); what != "" {
		return fmt.Errorf("%w: field %q: %s", ErrSchema, shorten(name), what)
	}
	if slices.ContainsFunc(d.slots, func(s slotState) bool { return s.Name == name && !s.retired }) {
		return fmt.Errorf("%w: field %s already exists", ErrSchema, name)
	}
	if _, used := d.before.declared[name]; used {
		return needsMigration("the name %s was used before, and names cannot be reused", name)
	}
	return d.checkShortForm(name)
}

// checkShortForm refuses a name whose shortened form, as stored in files, collides with that of any other name.
func (d *draft) checkShortForm(name string) error {
	others := slices.Sorted(maps.Keys(d.before.declared))
	for _, s := range d.slots {
		others = append(others, s.Name)
	}
	short := fieldname.Short(name)
	for _, other := range others {
		if fieldname.Short(other) == short {
			return fmt.Errorf("%w: files would store both %s and %s as %s; choose another name",
				ErrSchema, name, other, short)
		}
	}
	return nil
}

func fieldsOf(slots []slotState) []Field {
	fields := make([]Field, len(slots))
	for i, s := range slots {
		fields[i] = s.Field
	}
	return fields
}

// Holds reports whether k can represent every value of the kind other. An ID kind holds only itself.
func (k Kind) Holds(other Kind) bool {
	if k.IsID() || other.IsID() {
		return k == other
	}
	return k.min() <= other.min() && k.max() >= other.max()
}

// Fits reports whether k can represent v, a value as Schema.Int returns it. The parameter "of" is the kind of v.
func (k Kind) Fits(v int64, of Kind) bool {
	if v < 0 && of != U64 {
		return v >= k.min()
	}
	return uint64(v) <= k.max()
}
