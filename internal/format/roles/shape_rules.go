package roles

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// This file has what only the fields of Ledger's own shapes say about a stream.

// HoldsExecutions is query.HoldsExecutions.
func HoldsExecutions(h *schema.History, s *schema.Schema) bool {
	if h.Len() == 1 {
		return HasExecutionFields(s)
	}
	_, own := h.Find(s)
	for n := 1; n < own; n++ {
		if HasExecutionFields(h.Version(n).Schema) {
			return true
		}
	}
	return HasExecutionFields(s)
}

// HasExecutionFields is HoldsExecutions for one version.
func HasExecutionFields(s *schema.Schema) bool {
	for i, name := range []string{"exec", "ref", "kind", "flags", "session", "day"} {
		m, ok := s.Member(name)
		if !ok || m.Kind.IsID() != (i < 2) {
			return false
		}
	}
	flags, _ := s.Member("flags")
	return flags.Kind.Size() > 1
}

// HasShape reports whether the stream began with all fields of one of Ledger's shapes, and a side or a kind is the
// shape's.
func (r Resolver) HasShape(field string) bool {
	original := r.History.Original(field)
	return slices.ContainsFunc(shapes.Names(), func(name string) bool {
		shape, _ := shapes.ByName(name)
		_, hasField := shape.Member(original)
		return shapes.NamesOf(original) != nil && hasField && r.beganAs(shape)
	})
}

// beganAs reports whether the stream's first version has all fields of a shape.
func (r Resolver) beganAs(shape *schema.Schema) bool {
	first := r.History.Version(1).Schema
	return !slices.ContainsFunc(shape.Members(), func(m schema.Member) bool {
		_, ok := first.Member(m.Name)
		return !ok
	})
}

// UnpricedCondition returns the text of the condition of query.Unpriced, or "" if the stream can hold no such records.
func (r Resolver) UnpricedCondition() string {
	flags, _ := r.Schema.Member("flags")
	if flags.Kind.Size() < 2 || !r.has(r.Field(Kind)) || !r.has(r.Field(Order)) {
		return ""
	}
	kinds := r.Codes(Kind)
	executions := kinds.Literals(uint8(shapes.Execute))
	for i, literal := range executions {
		executions[i] = strconv.Quote(literal)
	}
	// The first comparison of flags adds nothing to the last, but the bounds of a segment can decide it.
	return fmt.Sprintf("flags >= %d && %s == 0 && %s in [%s] && flags & %[1]d != 0", shapes.FlagGap, r.Field(Price),
		kinds.Field.Name, strings.Join(executions, ", "))
}

// SideWarning says that the integers of the side are read as Ledger's codes without a statement, or is "". The caller
// knows whether an import has written them.
func (r Resolver) SideWarning() string {
	c := r.Codes(Side)
	if c.Field.Name == "" || c.IsStated || c.AreStrings || r.HasShape(c.Field.Name) {
		return ""
	}
	return fmt.Sprintf("the meaning of %s is not stated, so 0 counts as buy and 1 as sell; confirm or correct that: "+
		"ledgerctl alter DIR --values '%[1]s:{0=buy,1=sell}'", c.Field.Name)
}

// AwaitsSides reports whether the first word in the side of a new stream is to declare what its integers mean. The side
// of a plain table may mean anything.
func (r Resolver) AwaitsSides() bool {
	side := r.Codes(Side).Field
	return r.SideWarning() != "" && !side.Kind.IsID() && side.Scale == 0 && !Read(r).IsTable
}
