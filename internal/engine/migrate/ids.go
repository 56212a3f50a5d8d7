package migrate

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
)

// An ID field that keeps its kind is copied word by word, like integers. Every other source of an ID is
// converted through its text, so that one rule, schema.Field.PutID, decides what fits.

// An idSource fills an ID field from an old field of another kind, or from a pair of them.
type idSource struct {
	to      schema.Member
	from    schema.Member // an ID, a field with strings, or the first half of a UUID
	low     schema.Member // the second half, if from is the first
	strings []dictfile.Entry
	isKey   bool   // of compaction
	text    []byte // scratch
}

// halves returns the fields NAME_hi and NAME_lo, in which an import stores a UUID as two integers.
func halves(s *schema.Schema, name string) (high, low schema.Member, ok bool) {
	high, _ = s.Member(name + "_hi")
	low, _ = s.Member(name + "_lo")
	isHalf := func(m schema.Member) bool { return m.Kind == schema.U64 && m.Scale == 0 }
	return high, low, isHalf(high) && isHalf(low)
}

// addID plans the ID field to, whose values come from the old field or pair of that name if it exists.
func (c *converter) addID(to schema.Member, name string) (found bool) {
	from, found := c.from.Member(name)
	if found && from.Kind == to.Kind {
		for word := range to.Words {
			c.fields = append(c.fields, source{old: from.Index + word, decs: ratio(1, 1)})
		}
		return true
	}
	c.addConstant(to, 0)
	s := &idSource{to: to, from: from}
	if !found {
		s.from, s.low, found = halves(c.from, name)
	}
	if found {
		c.ids = append(c.ids, s)
	}
	return found
}

// target returns the new stored field that gets the values of an old one, or -1. Of an ID that is converted
// it returns the first word.
func (c *converter) target(old int) int {
	if i := slices.IndexFunc(c.fields, func(s source) bool { return s.old == old }); i >= 0 {
		return i
	}
	from := c.from.MemberOf(old)
	for _, s := range c.ids {
		if s.from == from || s.low == from {
			return s.to.Index
		}
	}
	return -1
}

func (s *idSource) hasStrings() bool { return !s.from.Kind.IsID() && s.low.Name == "" }

// loadStrings gives the converter the old dictionary, if it needs that. Call it after taking the snapshots:
// a string is stored before the first record that has it.
func (c *converter) loadStrings(versions *schema.History, read func() (map[string]any, error)) error {
	var fields map[string]json.RawMessage
	for _, s := range c.ids {
		if !s.hasStrings() {
			continue
		}
		if fields == nil {
			members, err := read()
			if err != nil {
				return err
			}
			fields = textsByField(members)
		}
		list, ok := fields[versions.Original(s.from.Name)]
		if !ok {
			continue // put refuses every value but 0
		}
		if err := json.Unmarshal(list, &s.strings); err != nil {
			return fmt.Errorf("the strings of %s: %w", s.from.Name, err)
		}
		if err := s.checkKeys(); err != nil {
			return err
		}
	}
	return nil
}

// checkKeys refuses two spellings of one UUID in a compaction key. A base file has each key once.
func (s *idSource) checkKeys() error {
	if !s.isKey || s.to.Kind != schema.UUID {
		return nil
	}
	spellings := map[[16]byte]string{{}: ""}
	for _, e := range s.strings {
		var id [16]byte
		if s.to.PutID(id[:], []byte(e.Text)) != nil {
			continue // put refuses it if a record has it
		}
		if other, twice := spellings[id]; twice {
			return fmt.Errorf("%w: the compaction keys %q and %q would become one UUID", ErrValue, other, e.Text)
		}
		spellings[id] = e.Text
	}
	return nil
}

// put sets the ID in rec from the old record.
func (s *idSource) put(from *schema.Schema, rec, old []byte) error {
	switch {
	case s.hasStrings():
		text, err := s.stringOf(from.Uint(old, s.from.Index))
		if err != nil {
			return err
		}
		s.text = append(s.text[:0], text...)
	case s.low.Name != "":
		var id [16]byte
		binary.BigEndian.PutUint64(id[:8], from.Uint(old, s.from.Index))
		binary.BigEndian.PutUint64(id[8:], from.Uint(old, s.low.Index))
		s.text = schema.Field{Kind: schema.UUID}.AppendID(s.text[:0], id[:])
	case s.from.Kind == schema.UUID || s.to.Kind == schema.UUID:
		s.text = s.from.AppendID(s.text[:0], s.from.Bytes(old))
	default:
		return s.resize(rec, old)
	}
	return s.to.PutID(s.to.Bytes(rec), s.text)
}

// resize copies the bytes between two Char kinds. Their text would not do: a program may have stored bytes
// that it shows only as escapes.
func (s *idSource) resize(rec, old []byte) error {
	stored := s.from.Bytes(old)
	n := copy(s.to.Bytes(rec), stored)
	for _, rest := range stored[n:] {
		if rest != 0 {
			return fmt.Errorf("%q does not fit %v", s.from.AppendID(nil, stored), s.to.Kind)
		}
	}
	return nil
}

// stringOf returns the string of a code, and "" for 0. It never takes a number for its digits, because a
// field without strings looks the same as one whose dictionary was lost.
func (s *idSource) stringOf(code uint64) (string, error) {
	if code == 0 {
		return "", nil
	}
	if code > uint64(len(s.strings)) || metafile.IsPlaceholder(code, s.strings[code-1].Text) {
		return "", fmt.Errorf("%s is %s, for which the dictionary has no string; only strings become IDs",
			s.from.Name, s.from.AppendValue(nil, int64(code)))
	}
	return s.strings[code-1].Text, nil
}
