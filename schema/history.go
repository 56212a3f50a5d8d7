package schema

import (
	"fmt"
	"slices"
	"sync"
)

// VersionsMax is the largest number of versions in a History.
const VersionsMax = 256

// A History lists the versions of a stream's schema, numbered from 1. Each field has a slot, its index in the stored
// records, which never changes. A name is never reused, so a current or former name identifies one slot.
//
// A History is immutable and safe for concurrent use. Create it with NewHistory.
type History struct {
	versions []version
	declared map[string]int // maps each current or former name of a declared field to its index in version.slots
	slots    map[string]place
	mappings *sync.Map // a cache from [2]*Schema{from, to} to *Mapping
	meanings *Meanings
}

// A place locates a stored field. Its two indexes can differ because one declared ID is stored as several fields.
type place struct {
	stored   int // the index in Version.Stored
	declared int // the index in version.slots
}

// A Version is one state of a stream's schema.
type Version struct {
	// From is the sequence number of the first record that is stored in this version.
	From uint64
	// Schema describes the records that programs append and read.
	Schema *Schema
	// Stored describes the records on disk. It is Schema plus the retired fields.
	Stored *Schema
}

type version struct {
	Version
	slots []slotState
}

// NewHistory returns the history of a stream whose schema has never changed.
func NewHistory(first *Schema) *History {
	v := version{Schema: first, Stored: first}
	for _, m := range first.members {
		v.slots = append(v.slots, slotState{Field: m.Field})
	}
	return historyOf([]version{v}, nil)
}

func historyOf(versions []version, meanings *Meanings) *History {
	h := &History{versions: versions, declared: map[string]int{}, slots: map[string]place{}, mappings: &sync.Map{},
		meanings: meanings}
	for _, v := range versions {
		for i, s := range v.slots {
			h.declared[s.Name] = i
		}
		for i, f := range v.Stored.fields {
			h.slots[f.Name] = place{stored: i, declared: int(v.Stored.slots[i].member)}
		}
	}
	return h
}

// Len returns the number of versions, which is also the number of the newest.
func (h *History) Len() int { return len(h.versions) }

// Version returns version n. It panics unless 1 ≤ n ≤ Len.
func (h *History) Version(n int) Version { return h.versions[n-1].Version }

// Newest returns the version in which new records are stored.
func (h *History) Newest() Version { return h.Version(h.Len()) }

// At returns the number of the version in which the record seq is stored.
func (h *History) At(seq uint64) int {
	n := h.Len()
	for n > 1 && h.Version(n).From > seq {
		n--
	}
	return n
}

// Prefix returns the history up to version n. It panics unless 1 ≤ n ≤ Len.
func (h *History) Prefix(n int) *History {
	if n == h.Len() {
		return h
	}
	return historyOf(h.versions[:n:n], h.meanings)
}

// Find returns the history's own copy of s, and the number of the newest version whose Schema or
// Stored equals s. It returns nil and 0 if there is none.
func (h *History) Find(s *Schema) (*Schema, int) { return h.find(s.Equal) }

// FindTag is like Find, but looks for the schema whose Tag, for the given stream ID, equals tag.
func (h *History) FindTag(id [16]byte, tag uint32) (*Schema, int) {
	return h.find(func(s *Schema) bool { return s.Tag(id) == tag })
}

func (h *History) find(match func(*Schema) bool) (*Schema, int) {
	for i, v := range slices.Backward(h.versions) {
		if match(v.Stored) {
			return v.Stored, i + 1
		}
		if v.Schema != v.Stored && match(v.Schema) {
			return v.Schema, i + 1
		}
	}
	return nil, 0
}

// StoredByTag returns the stored schema whose Tag, for the given stream ID, equals tag, or nil if there is none.
func (h *History) StoredByTag(id [16]byte, tag uint32) *Schema {
	for _, v := range slices.Backward(h.versions) {
		if v.Stored.Tag(id) == tag {
			return v.Stored
		}
	}
	return nil
}

// CheckTags returns ErrSchema if two different schemas of the history have the same Tag for the given stream ID.
func (h *History) CheckTags(id [16]byte) error {
	seen := map[uint32]*Schema{}
	for _, v := range h.versions {
		for _, s := range []*Schema{v.Stored, v.Schema} {
			tag := s.Tag(id)
			if other := seen[tag]; other != nil && !other.Equal(s) {
				return fmt.Errorf("%w: %v has the same checksum as the earlier %v; choose another field name",
					ErrSchema, s, other)
			}
			seen[tag] = s
		}
	}
	return nil
}

// Slot returns the index in the stored records of the field that has or had this name. Like Schema.Index, it finds an
// ID field only by the names of its stored words, such as "id.1of3".
func (h *History) Slot(name string) (int, bool) {
	p, ok := h.slots[name]
	return p.stored, ok
}

// Names returns all names that the field with this name has had, oldest first, or nil if there is no such field.
// The field may be a whole ID, or one of the 64-bit columns that store the ID.
func (h *History) Names(name string) []string {
	var names []string
	declared, isDeclared := h.declared[name]
	word, isWord := h.slots[name]
	for _, v := range h.versions {
		switch {
		case isDeclared && declared < len(v.slots):
			names = append(names, v.slots[declared].Name)
		case isWord && word.stored < len(v.Stored.fields):
			names = append(names, v.Stored.fields[word.stored].Name)
		}
	}
	return slices.Compact(names)
}

// Original returns the name that a field was created with. Dictionaries and partition keys refer to the field by that
// name. An unknown name is returned unchanged.
func (h *History) Original(name string) string {
	if names := h.Names(name); names != nil {
		return names[0]
	}
	return name
}

// Index is like s.Index, but accepts any current or former name of a field. s must be a schema of the history.
func (h *History) Index(s *Schema, name string) (int, bool) {
	slot, known := h.slots[name]
	i := slices.IndexFunc(s.fields, func(f Field) bool {
		other, ok := h.slots[f.Name]
		return known && ok && other == slot
	})
	return max(i, 0), i >= 0
}

// Member is like s.Member, but accepts any current or former name of a field. s must be a schema of the history.
func (h *History) Member(s *Schema, name string) (Member, bool) {
	for _, known := range h.Names(name) {
		if m, ok := s.Member(known); ok {
			return m, true
		}
	}
	return Member{}, false
}

// Default returns the value that a field gets when input omits it, and whether input may omit it. Only added or retired
// fields may be omitted. The default of a version 1 field is 0. name may be an ID field or one of its stored words.
func (h *History) Default(name string) (value int64, optional bool) {
	i, ok := h.declared[name]
	if word, isWord := h.slots[name]; isWord {
		i, ok = word.declared, true
	}
	if !ok {
		return 0, false
	}
	s := h.versions[h.Len()-1].slots[i]
	return s.initial, s.retired || i >= len(h.versions[0].slots)
}

// With returns the history extended by the change c. The new version starts at the sequence number "from".
//
// It returns h itself if c changes nothing or is the change that produced the newest version, so that a retry is
// harmless. Errors: ErrSchema, ErrNeedsMigration, and ErrRange for a default that does not fit its field.
func (h *History) With(c Change, from uint64) (*History, error) {
	newest := h.versions[h.Len()-1]
	if h.Len() > 1 {
		before := h.Prefix(h.Len() - 1)
		if again, err := before.next(c); err == nil && slices.Equal(again, newest.slots) {
			return h, nil
		}
	}
	slots, err := h.next(c)
	if err != nil {
		return nil, err
	}
	if slices.Equal(slots, newest.slots) {
		return h, nil
	}
	return h.extend(slots, from)
}

// next returns the slots after the change c.
func (h *History) next(c Change) ([]slotState, error) {
	d := draft{before: h, slots: slices.Clone(h.versions[h.Len()-1].slots)}
	err := d.apply(c)
	return d.slots, err
}

func (h *History) extend(slots []slotState, from uint64) (*History, error) {
	newest := h.Newest()
	if h.Len() == VersionsMax {
		return nil, needsMigration("a stream has at most %d schema versions", VersionsMax)
	}
	if from < newest.From {
		return nil, fmt.Errorf("%w: a version from record %d cannot follow one from %d", ErrSchema, from, newest.From)
	}
	var stored, visible []Field
	for _, s := range slots {
		if stored = append(stored, s.Field); !s.retired {
			visible = append(visible, s.Field)
		}
	}
	v := version{From: from, Stored: newest.Stored, slots: slots}
	var err error
	if !slices.Equal(stored, declare(newest.Stored.fields)) {
		if v.Stored, err = New(newest.Stored.unit, stored...); err != nil {
			return nil, err
		}
	}
	if v.Schema = v.Stored; len(visible) < len(stored) {
		if v.Schema, err = New(v.Stored.unit, visible...); err != nil {
			return nil, err
		}
	}
	return historyOf(append(slices.Clip(h.versions), v), h.meanings), nil
}

// Change returns the change that leads to version n. It panics unless 2 ≤ n ≤ Len.
func (h *History) Change(n int) Change {
	return changeBetween(h.versions[n-2].slots, h.versions[n-1].slots)
}

func changeBetween(before, after []slotState) Change {
	var c Change
	for i, s := range after {
		if i >= len(before) {
			c.Add = append(c.Add, NewField{Field: s.Field, Default: s.initial})
			continue
		}
		old := before[i]
		if s.Kind != old.Kind {
			c.Widen = append(c.Widen, Field{Name: old.Name, Kind: s.Kind, Scale: s.Scale})
		}
		if s.retired && !old.retired {
			c.Retire = append(c.Retire, old.Name)
		}
		if s.Name != old.Name {
			c.Rename = append(c.Rename, Rename{From: old.Name, To: s.Name})
		}
	}
	return c
}

// Extends reports whether h begins with all the versions of earlier. It ignores their starting sequence numbers.
func (h *History) Extends(earlier *History) bool {
	return earlier.Len() <= h.Len() && h.Newest().Stored.unit == earlier.Newest().Stored.unit &&
		slices.EqualFunc(earlier.versions, h.versions[:earlier.Len()], func(a, b version) bool {
			return slices.Equal(a.slots, b.slots)
		})
}

// EndingAt returns the history for a copy of the stream that is cut off before the given sequence number. Versions that
// start after that number are moved back to start at it.
func (h *History) EndingAt(end uint64) *History {
	if h.Newest().From <= end {
		return h
	}
	versions := slices.Clone(h.versions)
	for i := range versions {
		versions[i].From = min(versions[i].From, end)
	}
	return historyOf(versions, h.meanings)
}
