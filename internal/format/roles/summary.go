package roles

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// A Summary is all that a Resolver finds, for clients in other languages. docs/spec/wire.md describes it.
type Summary struct {
	Revision uint64                 `json:"revision"`
	Roles    map[string]RoleSummary `json:"roles"`
	Codes    map[string]CodeSummary `json:"codes"` // by field
	Nulls    map[string]string      `json:"nulls"` // by field; strings, because JSON's numbers lack 64 bits
	Holds    HoldsSummary           `json:"holds"`
}

// A RoleSummary has the field of a role.
type RoleSummary struct {
	Field  string `json:"field"`
	Stated bool   `json:"stated"`
}

// A CodeSummary is the Codes of one field.
type CodeSummary struct {
	Role     string            `json:"role"`
	Stated   bool              `json:"stated"`
	Standard bool              `json:"standard"`
	Strings  bool              `json:"strings"`
	Words    map[string]string `json:"words"` // by value
	Warning  string            `json:"warning,omitempty"`
}

// A HoldsSummary is a Reading.
type HoldsSummary struct {
	Form   string   `json:"form"`
	What   string   `json:"what"`
	Stated bool     `json:"stated"`
	Fields []string `json:"fields,omitempty"`
	Fills  string   `json:"fills,omitempty"` // the condition that selects the fills
	// LastFills is the condition that selects the reports with a fill, once amendments are applied.
	LastFills string   `json:"last_fills,omitempty"`
	Warning   string   `json:"warning,omitempty"`
	Spare     []string `json:"spare,omitempty"`
	Undecided []string `json:"undecided,omitempty"`
}

// Summary returns all meanings. isImported is called only if the sides would need a warning.
func (r Resolver) Summary(isImported func() bool) *Summary {
	g := Read(r)
	s := &Summary{Revision: r.Revision(), Roles: map[string]RoleSummary{}, Codes: map[string]CodeSummary{},
		Nulls: map[string]string{}, Holds: g.summarize()}
	for role, field := range r.All() {
		s.Roles[role] = RoleSummary{Field: field, Stated: r.IsStated(role)}
	}
	nulls := r.Nulls()
	for _, m := range r.Schema.Members() {
		if null, ok := nulls[m.Name]; ok {
			s.Nulls[m.Name] = string(schema.Field{Kind: m.Kind}.AppendValue(nil, null))
		}
		c, isCoded := r.CodesOf(m.Name)
		if !isCoded || !g.NamesValues(c) {
			continue
		}
		summary := CodeSummary{Role: c.Role, Stated: c.IsStated, Standard: c.IsStandard, Strings: c.AreStrings,
			Words: c.Words()}
		if m.Name == r.Field(Side) && r.SideWarning() != "" && !isImported() {
			summary.Warning = r.SideWarning()
		}
		s.Codes[m.Name] = summary
	}
	return s
}

func (g Reading) summarize() HoldsSummary {
	s := HoldsSummary{Form: g.FormName(), What: schema.HoldsTable, Stated: g.IsDeclared}
	if g.IsTable {
		return s
	}
	s.What, s.Fields, s.Spare, s.Undecided = schema.HoldsFills, g.Selectors, g.Spare(), g.Undecided()
	switch {
	case g.HasStates():
		s.What, s.Warning = schema.HoldsOrders, "the records may be states of orders, and so no fills"
	case g.FillKinds != nil:
		s.What = string(Events)
	}
	if g.KnowsFillKinds() {
		var words []string
		for _, kind := range g.FillKinds {
			words = append(words, wordsOf(Kind)[kind])
		}
		s.Fills = fmt.Sprintf("%s in [%s]", g.Field(Kind), strings.Join(words, ", "))
	}
	if g.Form == Reports {
		s.LastFills = g.Field(Quantity) + " != 0"
	}
	return s
}

// Revision returns that of the stream's statement, or 0.
func (r Resolver) Revision() uint64 {
	if m := r.History.Meanings(); m != nil {
		return m.Revision
	}
	return 0
}

// Rules describes the stated values and nulls that change a result. Saved positions and books can be continued only
// while it stays the same. It is "" if the stream only confirms the standard sides.
func (r Resolver) Rules() string {
	m := r.History.Meanings().Clone()
	var rules []string
	for _, field := range slices.Sorted(maps.Keys(m.Values)) {
		if !areStandardSides(m.Values[field]) {
			rules = append(rules, field+":"+strings.TrimPrefix(fmt.Sprint(m.Values[field]), "map"))
		}
	}
	for _, field := range slices.Sorted(maps.Keys(m.Null)) {
		rules = append(rules, fmt.Sprintf("%s:null=%d", field, m.Null[field]))
	}
	if m.Holds == "" && r.statesTrades() {
		rules = append(rules, "fills="+r.History.Original(r.Field(Kind)))
	}
	return strings.Join(rules, " ")
}

// DeclaredNulls returns the stored value that the stream declares absent, by field.
func (r Resolver) DeclaredNulls() (nulls map[string]int64) {
	m := r.History.Meanings()
	if m == nil || len(m.Null) == 0 {
		return nil
	}
	nulls = map[string]int64{}
	for original, null := range m.Null {
		if field, ok := r.History.Member(r.Schema, original); ok {
			nulls[field.Name] = null
		}
	}
	return nulls
}

// Nulls is DeclaredNulls, with the 0 of each further time field that declares no other null.
func (r Resolver) Nulls() map[string]int64 {
	nulls := r.DeclaredNulls()
	for i := range r.Schema.NumFields() {
		f := r.Schema.Field(i)
		if _, isDeclared := nulls[f.Name]; isDeclared || !f.IsTime() {
			continue
		}
		if nulls == nil {
			nulls = map[string]int64{}
		}
		nulls[f.Name] = 0
	}
	return nulls
}
