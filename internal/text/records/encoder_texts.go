package records

import (
	"fmt"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/shapes"
)

// Learn lets fields accept new strings. Call it before parsing.
func (e *Encoder) Learn(fields ...string) error {
	for _, name := range fields {
		i, ok := e.index(name)
		switch {
		case !ok:
			return fmt.Errorf("no field %.40q in this stream; it has %s", name, e.schema)
		case e.schema.MemberOf(i).Kind.IsID():
			return fmt.Errorf("%s is an ID, which records hold as it is: it has no dictionary to add to", name)
		case e.schema.Field(i).Scale > 0:
			return fmt.Errorf("%s is a decimal, and cannot hold strings", name)
		case e.schema.Field(i).IsTime():
			return fmt.Errorf("%s is a time, and cannot hold strings", name)
		}
		e.learn[e.schema.Field(i).Name] = true
		e.deferLookups(i)
	}
	return nil
}

// Target implements Texts.
func (e *Encoder) Target(field string) values.Target {
	return values.Target{Dictionary: sharedDraft{e.draft, e}, Declared: e.base.Has(field), Learn: e.learn[field],
		Hint: "--learn " + field + " adds new strings to the dictionary"}
}

// sharedDraft is the draft as the parser uses it while another goroutine commits.
type sharedDraft struct {
	*dictionary.Dictionary
	e *Encoder
}

// Number implements values.Dictionary.
func (d sharedDraft) Number(field, text string) (uint64, bool) {
	if _, changed := dictionary.Composed(text); changed {
		d.e.composed.Store(true)
	}
	return d.Dictionary.Number(field, text)
}

// Assign implements values.Dictionary.
func (d sharedDraft) Assign(field, text string) (uint64, error) {
	if code, named := shapes.CodeOf(field, text); named && !d.Has(field) {
		return 0, fmt.Errorf("%q is %d there, without --learn %s", text, code, field)
	}
	d.e.mu.Lock()
	defer d.e.mu.Unlock()
	return d.Dictionary.Assign(field, text)
}
