package query

import (
	"encoding/binary"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/schema"
)

// A textColumn assigns a number to each text or UUID account, symbol or venue, so that orders store only the number.
type textColumn struct {
	field   schema.Member
	table   *keytable.Table // the streams of orders and fills share the table
	at      int             // the index of the first word in orderSource.fields
	ids     [rowsWindow]uint32
	numbers [rowsWindow]int64
}

// isText reports whether a column is text or a UUID, and so needs a textColumn. For the stream of fills, isText also
// disables a column whose type cannot be compared with that of the orders' column.
func (s *orderSource) isText(column int) bool {
	m := &s.members[column]
	if own := s.run.own; own != nil && own.members[column].Kind != m.Kind {
		if m.Kind.IsID() || own.texts[column] != nil {
			*m = schema.Member{}
		}
	}
	return m.Kind.IsID()
}

func (s *orderSource) addText(number int) {
	m := s.members[number]
	c := &textColumn{field: m}
	if own := s.run.own; own != nil {
		c.table = own.texts[number].table
	} else {
		c.table = keytable.New(wordCount(m.Kind), nil, s.run.mem)
	}
	s.texts[number] = c
}

// read returns the number of each row's ID, or 0 for an empty ID. The result is valid until the next call.
func (c *textColumn) read(rows *Rows) ([]int64, error) {
	keys := make([][]uint64, wordCount(c.field.Kind))
	for word := range keys {
		keys[word] = rows.keyWords(c.at + word)
	}
	if err := c.table.Insert(keys, c.ids[:rows.n]); err != nil {
		return nil, err
	}
	for i, id := range c.ids[:rows.n] {
		c.numbers[i] = int64(id) + 1
		if !slices.ContainsFunc(keys, func(word []uint64) bool { return word[i] != 0 }) {
			c.numbers[i] = 0
		}
	}
	return c.numbers[:rows.n], nil
}

// put writes the ID that has the given number to the field's bytes in a record.
func (c *textColumn) put(stored []byte, number int64) {
	clear(stored)
	if number == 0 {
		return
	}
	for i, word := range c.table.Key(uint32(number - 1)) {
		binary.LittleEndian.PutUint64(stored[wordSize*i:], word)
	}
}

// appendText appends the ID that has the given number. c may be nil.
func (c *textColumn) appendText(text []byte, number int64) []byte {
	if c == nil || number == 0 {
		return text
	}
	words := c.table.Key(uint32(number - 1))
	return appendID(text, c.field.Kind, func(i int) uint64 { return words[i] })
}

// isEmpty returns the condition that all bits of a field are 0.
func isEmpty(m schema.Member) Pred {
	switch {
	case m.Kind == schema.UUID:
		return Eq(m.Name, "00000000-0000-0000-0000-000000000000")
	case m.Kind.IsID():
		return Eq(m.Name, "")
	}
	return Eq(m.Name, 0)
}
