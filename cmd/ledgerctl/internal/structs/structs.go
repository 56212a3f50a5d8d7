// Package structs prints the record of a stream as a struct for libledger, with its layout and assertions of it.
package structs

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/schema"
)

// A Struct is what is printed.
type Struct struct {
	Name    string // of the type: see CheckName
	Schema  *schema.Schema
	Strings []string // the fields that hold dictionary strings
}

// A Language prints structs.
type Language struct {
	reserved []string // cannot be the name of a member or a type
	typeName func(words []string) string
	print    func(b *strings.Builder, s Struct, members []member)
}

// Languages has each language by its name. What is printed for C is also C++.
var Languages = map[string]Language{"c": c, "rust": rust}

// A member is a field with its name in the struct, and its kind as a ledger_field has it.
type member struct {
	schema.Member
	identifier, kind string
}

var (
	identifier = lazyregexp.New(`^[A-Za-z][A-Za-z0-9_]*$`)
	word       = lazyregexp.New(`[A-Za-z0-9]+`)
)

// CheckName returns an error if a type cannot have the name.
func (l Language) CheckName(name string) error {
	if !identifier.MatchString(name) || slices.Contains(l.reserved, name) {
		return fmt.Errorf("%q cannot be the name of a type", name)
	}
	return nil
}

// NameFor returns the name of a type for a stream, such as fills_row or FillsRow.
func (l Language) NameFor(stream string) string {
	words := append(word.FindAllString(stream, -1), "row")
	if !identifier.MatchString(words[0]) {
		words = slices.Insert(words, 0, "stream")
	}
	return l.typeName(words)
}

// Print returns a source file.
func (l Language) Print(s Struct) string {
	fields := append([]schema.Member{
		{Name: "seq", Kind: schema.U64, Offset: 0},
		{Name: "ts", Kind: schema.I64, Offset: 8},
	}, s.Schema.Members()...)
	taken := map[string]bool{}
	for _, f := range fields {
		taken[f.Name] = true
	}
	members := make([]member, len(fields))
	for i, f := range fields {
		members[i] = member{f, l.identifierFor(f.Name, taken), strings.TrimPrefix(f.String(), f.Name+":")}
		if slices.Contains(s.Strings, f.Name) {
			members[i].kind += ":dict"
		}
	}
	var b strings.Builder
	l.print(&b, s, members)
	return b.String()
}

// identifierFor returns a field's name if the language allows it, and otherwise one that is not taken yet.
func (l Language) identifierFor(name string, taken map[string]bool) string {
	var escaped string
	switch {
	case !identifier.MatchString(name): // such as 2nd, or __linux, which is a macro
		escaped = "f_" + strings.TrimLeft(name, "_")
	case slices.Contains(l.reserved, name):
		escaped = name + "_"
	default:
		return name
	}
	for taken[escaped] {
		escaped += "x"
	}
	taken[escaped] = true
	return escaped
}

// remark says what a member's type does not.
func (m member) remark(unit schema.Unit) string {
	switch {
	case m.Name == "seq":
		return "set by the stream"
	case m.Name == "ts":
		return fmt.Sprintf("%v since 1970", unit)
	case m.IsTime():
		return fmt.Sprintf("%v since 1970, or 0 for none", unit)
	case strings.HasSuffix(m.kind, ":dict"):
		return "a symbol"
	case m.Scale > 0:
		return "counts " + schema.FormatDecimal(1, m.Scale)
	case m.Kind == schema.UUID:
		return "a UUID"
	case m.Kind.IsID():
		return "text, and then only zeros"
	}
	return ""
}
