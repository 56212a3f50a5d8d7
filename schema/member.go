package schema

import (
	"slices"

	"example.com/ledger/internal/format/fieldname"
)

// A Member is a field as it was declared: an integer, or a whole ID, which is stored as one or more 8-byte words.
//
// Schema's methods NumFields, Field, Offset and Index describe the stored fields, which are all integers. They show an
// ID as U64 fields named like "id.1of3", and do not accept "id". Code that prints or parses records uses members.
type Member struct {
	Field      // with the declared name and kind
	Index  int // the index of the first stored field, for Schema.Field, Schema.Int and a segment's columns
	Words  int // the number of its stored fields: 1 for an integer
	Offset int // the byte offset in a record
}

// Bytes returns the member's part of a record. It panics if the record is too short.
func (m Member) Bytes(rec []byte) []byte {
	end := m.Offset + m.Kind.Size()
	return rec[m.Offset:end:end]
}

// Members returns a copy of all declared fields, in order.
func (s *Schema) Members() []Member { return slices.Clone(s.members) }

// Member returns the declared field of that name, and whether there is one.
func (s *Schema) Member(name string) (Member, bool) {
	for _, m := range s.members {
		if m.Name == name {
			return m, true
		}
	}
	return Member{}, false
}

// MemberOf returns the declared field that the stored field i belongs to. It panics outside 0 ≤ i < NumFields.
func (s *Schema) MemberOf(i int) Member { return s.members[s.slots[i].member] }

// HasIDs reports whether a field is of the kind UUID or of a Char kind.
func (s *Schema) HasIDs() bool {
	return slices.ContainsFunc(s.members, func(m Member) bool { return m.Kind.IsID() })
}

// words returns the stored fields of a declared field: the 8-byte words of an ID, or else the field itself.
func (f Field) words() []Field {
	if !f.Kind.IsID() {
		return []Field{f}
	}
	words := make([]Field, f.Kind.Size()/wordSize)
	for i := range words {
		w := fieldname.Word{ID: f.Name, UUID: f.Kind == UUID, Index: i, Words: len(words)}
		words[i] = Field{Name: w.Name(), Kind: U64}
	}
	return words
}

// idOf returns the ID field that the stored field f is a word of. It reports false if f is not part of an ID.
func idOf(f Field) (Field, bool) {
	w, isWord := fieldname.ParseWord(f.Name)
	switch {
	case !isWord:
		return Field{}, false
	case w.UUID:
		return Field{Name: w.ID, Kind: UUID}, true
	}
	return Field{Name: w.ID, Kind: Char8 + Kind(w.Words-1)}, true
}

// declare converts stored fields to declared fields, by replacing the 8-byte words of each ID with one ID field. If
// some of an ID's words are missing, the others are left as they are, and schema validation later rejects their names.
func declare(fields []Field) []Field {
	declared := make([]Field, 0, len(fields))
	for len(fields) > 0 {
		f, n := firstDeclared(fields)
		declared = append(declared, f)
		fields = fields[n:]
	}
	return declared
}

// firstDeclared returns the first declared field in fields, and the number of stored fields that it spans.
func firstDeclared(fields []Field) (Field, int) {
	id, isWord := idOf(fields[0])
	if !isWord {
		return fields[0], 1
	}
	words := id.words()
	if len(fields) < len(words) || !slices.Equal(fields[:len(words)], words) {
		return fields[0], 1
	}
	return id, len(words)
}
