package cli

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/host"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
)

// Tables show sides, kinds and statuses by name. The columns are recognized here by their headings,
// so a server of any release can send the same rows to people and to programs.

// codeNamesOf is codeNamesIn for an open stream.
func (a *app) codeNamesOf(s *store.Stream) func(field string) map[string]string {
	isImported, _ := a.imported.LoadOrStore(s, sync.OnceValue(func() bool { return host.IsImported(a.ctx, s) }))
	return codeNamesIn(s.Versions(), s.Schema(), isImported.(func() bool))
}

// codeNamesIn returns a function that gives the text for some cells of a field of s, or nil. Sides that nothing has
// stated stay numbers, unless an import has converted them.
func codeNamesIn(h *schema.History, s *schema.Schema, isImported func() bool) func(field string) map[string]string {
	r := roles.Read(roles.Resolve(h, s, nil, nil))
	return func(field string) map[string]string {
		m, _ := s.Member(field)
		if m.IsTime() {
			return map[string]string{"0": ""}
		}
		codes, isCoded := r.CodesOf(field)
		if !isCoded || !r.NamesValues(codes) || m.Scale > 0 || m.Kind.IsID() {
			return nil
		}
		switch {
		case codes.Role == roles.Side && r.SideWarning() != "" && !isImported():
			return nil
		case codes.IsStandard && (field == codes.Role || r.IsStated(codes.Role)):
			return standardNames(codes.Role)
		case codes.IsStated && !codes.AreStrings:
			return codes.Words()
		}
		return nil
	}
}

func standardNames(role string) map[string]string {
	names := map[string]string{}
	for code, name := range shapes.NamesOf(role) {
		if name != "" {
			names[strconv.Itoa(code)] = name
		}
	}
	return names
}

// oneValueOf matches an aggregate that picks one value of a field, which may be of a joined stream.
var oneValueOf = lazyregexp.New(`^(?:first|last|earliest|latest|min|max)\((\w+\.)?(\w+)\)$`)

// codeNames returns the names of the codes in a column of the result, or nil.
func (q *queryCommand) codeNames(column string) map[string]string {
	own := q.codeNamesOf(q.queried)
	if q.Name == "orders" || q.Name == "lifecycle" { // they print the standard code for any side
		if column == roles.Side {
			return standardNames(roles.Side)
		}
		return nil
	}
	if match := oneValueOf.FindStringSubmatch(column); match != nil {
		prefix, field := match[1], match[2]
		if prefix != "" && q.joined != nil {
			return q.codeNamesOf(q.joined)(field)
		}
		return own(field)
	}
	isKey := func(key string) bool { return strings.TrimSpace(key) == column }
	if q.args["select"] != "" && !slices.ContainsFunc(strings.Split(q.args["by"], ","), isKey) {
		return nil // the user's own heading, as in "count() as kind"
	}
	if !slices.ContainsFunc(strings.Split(q.args["by"], ","), isKey) || q.Name == "latest" {
		return own(column)
	}
	return withDistinctWords(own(column))
}

// withDistinctWords adds the stored value to each word that several values have, so that their rows differ.
func withDistinctWords(names map[string]string) map[string]string {
	counts := map[string]int{}
	for _, word := range names {
		counts[word]++
	}
	names = maps.Clone(names)
	for value, word := range names {
		if counts[word] > 1 {
			names[value] = word + " (" + value + ")"
		}
	}
	return names
}
