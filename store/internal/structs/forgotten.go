package structs

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"unsafe"

	"example.com/ledger/schema"
)

// forgotten returns the fields that are not stored, although no tag "-" has asked for that. Their hint is the remedy.
// An unexported field beside stored ones is private state by Go's convention, and is not among them.
func (s *Struct) forgotten(columns []column) (fields []field) {
	if s.partial {
		return nil
	}
	untagged := slices.DeleteFunc(slices.Clone(s.omitted), func(f field) bool { return f.tag != "" })
	remedy := `the call of Register does not list it; give it a tag there, or "-" to leave it out`
	switch {
	case s.registered != nil:
		fields = untagged
	case s.opaque != nil:
		fields, remedy = slices.Clone(s.opaque), "it has no exported fields; to leave it out, tag it `ledger:\"-\"`"
	case len(recordFields(columns)) == 0:
		fields, remedy = untagged, "it is not exported; give it a tag, such as `ledger:\"qty\"` or `ledger:\"-\"`"
	}
	for i := range fields {
		fields[i].hint = remedy
	}
	return fields
}

// CheckNew returns schema.ErrSchema if a stream that is created for the struct would lose or change values. An existing
// stream must still open, so there the codec refuses such values.
func (s *Struct) CheckNew() error {
	columns, _ := s.columns() // Schema or Check has reported any error
	var errs []error
	for _, f := range s.forgotten(columns) {
		errs = append(errs, fmt.Errorf("%w: %s would not be stored, because %s", schema.ErrSchema, f.label, f.hint))
	}
	for _, c := range columns {
		if c.losesWords() {
			errs = append(errs, c.invalid("its words would share numbers, and read back otherwise; tag it with dict"))
		}
	}
	return errors.Join(errs...)
}

// checkForgotten refuses a value that would read back as zero.
func (c *Codec) checkForgotten(index int, value unsafe.Pointer) error {
	for _, f := range c.forgotten {
		if !reflect.NewAt(f.typ, unsafe.Add(value, f.offset)).Elem().IsZero() {
			return fmt.Errorf("record %d: %s: %w: its value would be lost, because %s", index, f.label, schema.ErrRange,
				f.hint)
		}
	}
	return nil
}
