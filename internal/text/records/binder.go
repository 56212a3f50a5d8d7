package records

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A column is a field's number, or one of these.
const (
	columnTime = -1
	columnSeq  = -2 // read over: the engine numbers records
)

// A binder puts texts into records.
type binder struct {
	s       *schema.Schema
	o       Options
	fields  []schema.Field // by column; an ID is the column of its first word
	convert *converter
	invalid error  // of the options
	all     uint64 // a bit for each field and, above them, for the time

	blank    []byte // a record with the default of each field
	optional uint64 // a bit for each field that input may omit

	stated []*roles.Codes // by column; nil unless noteUnlisted watches it

	// Of the record at hand.
	seen   uint64
	origin values.Origin
}

func newBinder(s *schema.Schema, o Options) *binder {
	b := &binder{s: s, o: o, fields: make([]schema.Field, s.NumFields())}
	b.all = b.timeBit()
	for i := range b.fields {
		m := s.MemberOf(i)
		b.fields[i] = m.Field
		b.all |= 1 << m.Index
	}
	if o.RawValues {
		for i := range b.fields {
			b.fields[i].Scale = 0
		}
		b.o.Texts = nil
	}
	b.blank, b.optional = DefaultRecord(s, o.Versions)
	b.stated = make([]*roles.Codes, len(b.fields))
	if o.Note != nil && o.Versions.Meanings() != nil {
		for _, m := range s.Members() {
			if codes, _ := roles.Resolve(o.Versions, s, nil, nil).CodesOf(m.Name); codes.IsStated {
				b.stated[m.Index] = &codes
			}
		}
	}
	b.convert, b.invalid = newConverter(s, b.o)
	return b
}

func (b *binder) timeBit() uint64 { return 1 << len(b.fields) }

func (b *binder) column(name string) (int, error) {
	if b.invalid != nil {
		return 0, b.invalid
	}
	switch name {
	case "ts":
		return columnTime, nil
	case "seq":
		return columnSeq, nil
	}
	for i := range b.fields {
		if b.fields[i].Name == name {
			return i, nil
		}
	}
	if m, ok := values.Member(b.o.Versions, b.s, name); ok {
		return m.Index, nil
	}
	if name == "partition" { // as dump prints it; the key decides it again
		return columnSeq, nil
	}
	return 0, fmt.Errorf("no column %.40q in this stream; it has %s", name, b.names(b.all))
}

// names lists the columns whose bits are set.
func (b *binder) names(set uint64) string {
	var names []string
	if set&b.timeBit() != 0 {
		names = append(names, "ts")
	}
	for i, f := range b.fields {
		if set&(1<<i) != 0 {
			names = append(names, f.Name)
		}
	}
	return strings.Join(names, ", ")
}

// begin starts a record.
func (b *binder) begin(rec []byte) {
	copy(rec, b.blank)
	b.seen, b.origin = 0, 0
	b.convert.sideNamed, b.convert.sign = false, shapes.NoSide
}

// isID reports whether a column holds IDs.
func (b *binder) isID(column int) bool { return column >= 0 && b.fields[column].Kind.IsID() }

// hasStrings reports whether a column holds dictionary codes.
func (b *binder) hasStrings(column int) bool {
	return column >= 0 && b.convert.parsers[column] != nil && b.convert.parsers[column].HasStrings()
}

// hasNull reports whether the stream declares a null for a column.
func (b *binder) hasNull(column int) bool {
	if column < 0 {
		return false
	}
	_, ok := b.convert.nulls[b.fields[column].Name]
	return ok
}

// set puts text into a column. Empty text counts as missing, except where it means a null, no ID or no string.
func (b *binder) set(rec []byte, column int, text string) error {
	return b.setFrom(rec, column, text, 0)
}

func (b *binder) setFrom(rec []byte, column int, text string, from values.Origin) error {
	switch {
	case text == "" && b.hasNull(column):
		b.seen |= 1 << column
		return b.s.PutBits(rec, column, b.convert.nulls[b.fields[column].Name])
	case text == "" && b.hasStrings(column):
		b.seen |= 1 << column
		return nil
	case text == "" && !b.isID(column):
		return nil
	case column == columnSeq:
		if b.seen == 0 {
			b.origin = values.Listing
		}
		return nil
	case column == columnTime:
		ts, err := b.convert.time(column, text)
		if err != nil {
			return fmt.Errorf("ts: %w", err)
		}
		schema.PutTime(rec, ts)
		return b.mark(b.timeBit(), "ts")
	}
	f := &b.fields[column]
	if f.Kind.IsID() {
		return b.setID(rec, column, text)
	}
	v, err := b.convert.value(column, f, text, b.origin|from)
	if err != nil {
		return err
	}
	if err := b.s.PutBits(rec, column, v); err != nil {
		return err
	}
	b.noteUnlisted(rec, column, text)
	return b.mark(1<<column, f.Name)
}

func (b *binder) setID(rec []byte, column int, text string) error {
	f, from := b.fields[column], b.origin
	if b.o.RawValues {
		from = values.Listing
	}
	text, err := b.convert.stored(column, text)
	if err != nil {
		return err
	}
	if err := values.ParseID(f, rec[b.s.Offset(column):][:f.Kind.Size()], text, from); err != nil {
		return err
	}
	b.noteUnlisted(rec, column, text)
	return b.mark(1<<column, f.Name)
}

// noteUnlisted warns of the first value of a field that the stream's statement lacks. rec has it.
func (b *binder) noteUnlisted(rec []byte, column int, text string) {
	c := b.stated[column]
	if c == nil || text == "" {
		return
	}
	if _, isListed := c.Words()[text]; isListed {
		return
	}
	key := c.KeyIn(rec)
	null, hasNull := b.convert.nulls[c.Field.Name]
	code, isWord := c.Lookup(text)
	switch {
	case isWord && (!c.AreStrings || text == c.Word(code)), hasNull && key == null:
	case c.IsStandard && b.hasStrings(column): // the codes were assumed before the field got its strings
	case !b.hasStrings(column) && slices.ContainsFunc(c.Values, func(v roles.Value) bool { return v.Key == key }):
	default:
		b.stated[column] = nil
		b.o.Note(fmt.Sprintf("the stream states no word for the %s %.40q, so queries leave its records out; %s",
			roles.Word(c.Role), text, c.Remedy(text)))
	}
}

func (b *binder) mark(bit uint64, name string) error {
	if b.seen&bit != 0 {
		return fmt.Errorf("%s appears twice", name)
	}
	b.seen |= bit
	return nil
}

// done checks a record after its last value.
func (b *binder) done(rec []byte) error {
	err := b.end()
	if side := b.convert.side; err == nil && side >= 0 {
		err = b.convert.applySign(b.s, rec, b.seen&(1<<side) != 0)
	}
	if err != nil || b.o.Texts == nil {
		return err
	}
	return b.o.Texts.Check(rec)
}

// A MissingError names the fields that have no value: Options.Defaults allows that.
type MissingError struct{ Fields string }

// Error names the fields.
func (e *MissingError) Error() string { return "no value for " + e.Fields }

// end checks that nothing is missing.
func (b *binder) end() error {
	missing := b.all &^ b.seen &^ b.optional
	if b.convert.signed {
		missing &^= 1 << b.convert.side
	}
	switch {
	case missing&b.timeBit() != 0:
		return errors.New("no ts: each record needs its time")
	case missing != 0 && !b.o.Defaults:
		return &MissingError{b.names(missing)}
	}
	return nil
}
