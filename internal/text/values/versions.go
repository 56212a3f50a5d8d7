package values

import (
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// SpelledAs returns f under the name that decides how its values are spelled. A field such as side keeps
// accepting "buy" and "sell" after it is renamed. h may be nil.
func SpelledAs(f schema.Field, h *schema.History) schema.Field {
	if h == nil || shapes.NamesOf(f.Name) != nil {
		return f
	}
	for _, name := range h.Names(f.Name) {
		if shapes.NamesOf(name) != nil {
			f.Name = name
		}
	}
	return f
}

// Index is s.Index for any name that the field has had. h may be nil.
func Index(h *schema.History, s *schema.Schema, name string) (int, bool) {
	if i, ok := s.Index(name); ok || h == nil {
		return i, ok
	}
	return h.Index(s, name)
}

// Member is s.Member for any name that the field has had. h may be nil.
func Member(h *schema.History, s *schema.Schema, name string) (schema.Member, bool) {
	if m, ok := s.Member(name); ok || h == nil {
		return m, ok
	}
	return h.Member(s, name)
}

// SignFields returns the names of the side and of the quantity whose sign may stand for it. s may lack them, and h may
// be nil. Usual names such as size count only with --signed-qty, because programs rely on their signs being stored.
func SignFields(h *schema.History, s *schema.Schema, signedQty bool) (side, quantity string) {
	if !signedQty {
		return SideField, QuantityField
	}
	r := roles.Resolve(h, s, nil, nil)
	return r.Field(roles.Side), r.Field(roles.Quantity)
}
