package records

import (
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/schema"
)

// index is s.Index for any name that the field has had.
func (o Options) index(s *schema.Schema, name string) (int, bool) {
	return values.Index(o.Versions, s, name)
}

// DefaultRecord returns a record of s with the defaults of h, which may be nil, and a bit for each optional field.
func DefaultRecord(s *schema.Schema, h *schema.History) (record []byte, optional uint64) {
	record = make([]byte, s.Width())
	for i := 0; h != nil && i < s.NumFields(); i++ {
		if value, ok := h.Default(s.Field(i).Name); ok && s.PutBits(record, i, value) == nil {
			optional |= 1 << i
		}
	}
	if h.Meanings() == nil {
		return record, optional
	}
	for field, null := range roles.Resolve(h, s, nil, nil).DeclaredNulls() {
		if i, ok := s.Index(field); ok && optional&(1<<i) == 0 {
			_ = s.PutBits(record, i, null) // in a version from before the field was widened, it may not fit
		}
	}
	return record, optional
}

// index returns the Member.Index of a field, by any name that it has had.
func (e *Encoder) index(name string) (int, bool) {
	for _, m := range e.schema.Members() {
		if e.draft.OriginalName(m.Name) == e.draft.OriginalName(name) {
			return m.Index, true
		}
	}
	return 0, false
}
