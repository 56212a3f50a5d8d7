// Package compaction decides which records of a stream survive compaction by key, and merges them into a
// new base file. It opens no files.
package compaction

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// KeyMax is the largest total size of the key fields, in bytes.
const KeyMax = 16

// A Rule is a key and a tombstone filter. It refers to fields by index, so it applies to every version of
// a schema.
type Rule struct {
	Key       []int          // with every word of an ID
	tombstone [][]comparison // any of the lists, and all comparisons of a list
}

// Parse reads a comma-separated list of key fields and a tombstone filter, which may be empty.
func Parse(s *schema.Schema, key, tombstone string) (*Rule, error) {
	r := &Rule{}
	for name := range strings.SplitSeq(key, ",") {
		m, ok := s.Member(strings.TrimSpace(name))
		if !ok {
			return nil, fmt.Errorf("compaction key: the schema has no field %.80q", name)
		}
		if slices.Contains(r.Key, m.Index) {
			return nil, fmt.Errorf("compaction key: %s is listed twice", name)
		}
		for word := range m.Words {
			r.Key = append(r.Key, m.Index+word)
		}
	}
	var err error
	if r.tombstone, err = parseFilter(s, tombstone); err != nil {
		return nil, fmt.Errorf("tombstone filter %.80q: %w", tombstone, err)
	}
	return r, r.Check(s)
}

// Check returns an error if the key is too large in a version of the schema.
func (r *Rule) Check(s *schema.Schema) error {
	size := 0
	for _, field := range r.Key {
		size += s.Field(field).Kind.Size()
	}
	if size > KeyMax {
		return fmt.Errorf("the compaction key would have %d bytes; the limit is %d", size, KeyMax)
	}
	return nil
}

// Fields returns the fields that the key and the filter use.
func (r *Rule) Fields() []int {
	fields := slices.Clone(r.Key)
	for _, c := range slices.Concat(r.tombstone...) {
		fields = append(fields, c.field)
	}
	slices.Sort(fields)
	return slices.Compact(fields)
}

// Format returns the arguments of Parse for a schema. index maps the rule's fields to that schema's.
func (r *Rule) Format(s *schema.Schema, index func(field int) int) (key, tombstone string) {
	var names, alternatives []string
	for _, field := range r.Key {
		names = append(names, s.MemberOf(index(field)).Name)
	}
	for _, all := range r.tombstone {
		var terms []string
		for _, c := range all {
			terms = append(terms, c.format(s.MemberOf(index(c.field)).Name))
		}
		alternatives = append(alternatives, strings.Join(terms, " && "))
	}
	return strings.Join(slices.Compact(names), ","), strings.Join(alternatives, " || ")
}

// Respell makes Format write another number for one value of a field, as for a null that a migration changes.
func (r *Rule) Respell(field int, v int64, number string) {
	for _, all := range r.tombstone {
		for i := range all {
			if all[i].field == field {
				all[i].spelled = map[int64]string{v: number}
			}
		}
	}
}

// Nulls returns Plan.Nulls: those nulls of a stream that the filter would take for numbers.
func (r *Rule) Nulls(h *schema.History) string {
	stored := h.Newest().Stored
	nulls, misread := roles.Resolve(h, stored, nil, nil).Nulls(), map[int]int64{}
	for _, c := range slices.Concat(r.tombstone...) {
		if null, ok := nulls[stored.Field(c.field).Name]; ok && c.takesForNumber(stored, null) {
			misread[c.field] = null
		}
	}
	if len(misread) == 0 {
		return ""
	}
	text, _ := json.Marshal(misread) // it has only integers
	return string(text)
}

// SetNulls takes a result of Nulls. As in SQL, no comparison holds for a null then, unless it names its number.
func (r *Rule) SetNulls(text string) error {
	var nulls map[int]int64
	if err := json.Unmarshal([]byte(cmp.Or(text, "{}")), &nulls); err != nil {
		return fmt.Errorf("the nulls of a compaction pass: %w", err)
	}
	for _, all := range r.tombstone {
		for i, c := range all {
			if null, ok := nulls[c.field]; ok && c.op != "==" && c.op != "in" {
				all[i].null = &null
			}
		}
	}
	return nil
}

// IsTombstone reports whether a row of schema s marks its key as deleted.
func (r *Rule) IsTombstone(s *schema.Schema, row []byte) bool {
	for _, all := range r.tombstone {
		if !slices.ContainsFunc(all, func(c comparison) bool { return !c.holds(s, s.Int(row, c.field)) }) {
			return true
		}
	}
	return false
}

// A key is the bytes of the key fields, concatenated and padded with zeros.
type key struct{ lo, hi uint64 }

// A keyField moves one field from a row into a key. It loads the aligned word that contains the field.
type keyField struct {
	word     int
	down, up uint // in bits: the field's place in the word, and in the key
	mask     uint64
}

type keyReader []keyField

func (r *Rule) keyReader(s *schema.Schema) (fields keyReader) {
	up := uint(0)
	for _, field := range r.Key {
		offset, bits := s.Offset(field), uint(8*s.Field(field).Kind.Size())
		fields = append(fields, keyField{word: offset &^ 7, down: uint(8 * (offset & 7)), up: up, mask: 1<<bits - 1})
		up += bits
	}
	return fields
}

func (fields keyReader) of(row []byte) (k key) {
	for _, f := range fields {
		v := binary.LittleEndian.Uint64(row[f.word:]) >> f.down & f.mask
		k.lo |= v << f.up
		k.hi |= v>>(64-f.up) | v<<(f.up-64) // a shift that wraps around is large, and gives 0
	}
	return k
}
