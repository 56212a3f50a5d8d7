package records

import (
	"fmt"

	"example.com/ledger/dictionary"
	"example.com/ledger/shapes"
)

// Learn lets fields accept new strings. Call it before parsing.
func (e *Encoder) Learn(fields ...string) error {
	for _, name := range fields {
		i, ok := e.schema.Index(name)
		if !ok {
			return fmt.Errorf("no field %q in this stream; it has %s", name, e.schema)
		}
		if e.schema.Field(i).Scale > 0 {
			return fmt.Errorf("%s is a decimal; a number of a text is whole", name)
		}
		e.learn[name] = true
		e.deferLookups(i)
	}
	return nil
}

// Has implements Texts.
func (e *Encoder) Has(field string) bool { return e.learn[field] || e.draft.Has(field) }

// Number implements Texts. In a field that learns, every value except 0 is a string.
func (e *Encoder) Number(field, text string) (uint64, bool, error) {
	if _, changed := dictionary.Composed(text); changed {
		e.composed.Store(true)
	}
	if n, ok := e.draft.Number(field, text); ok || !e.learn[field] || text == "0" {
		return n, ok, nil
	}
	if code, named := shapes.CodeOf(field, text); named && !e.draft.Has(field) {
		return 0, false, fmt.Errorf("%q is %d there, without --learn %s", text, code, field)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	n, err := e.draft.Assign(field, text)
	return n, true, err
}
