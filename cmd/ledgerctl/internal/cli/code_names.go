package cli

import (
	"regexp"
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Tables show sides and kinds by name. The columns are recognized here by their headings, so a server of any release
// can send the same rows to people and to programs.

// codeNamesIn returns a function that gives the names of the codes in a field of s, or nil. Streams of payments or
// events often have a kind of their own, so kinds are named only in a stream that also has sides.
func codeNamesIn(s *schema.Schema) func(field string) []string {
	holdsCodes := func(field string) bool {
		i, ok := s.Index(field)
		return ok && s.Field(i).Scale == 0
	}
	return func(field string) []string {
		if !holdsCodes(field) || !holdsCodes("side") {
			return nil
		}
		return shapes.NamesOf(field)
	}
}

// oneValueOf matches an aggregate that picks one value of a field, which may be of a joined stream.
var oneValueOf = regexp.MustCompile(`^(?:first|last|earliest|latest|min|max)\((\w+\.)?(\w+)\)$`)

// codeNames returns the names of the codes in a column of the result, or nil.
func (q *queryCommand) codeNames(column string) []string {
	if match := oneValueOf.FindStringSubmatch(column); match != nil {
		prefix, field := match[1], match[2]
		if prefix != "" && q.joined != nil {
			return codeNamesIn(q.joined.Schema())(field)
		}
		return codeNamesIn(q.queried.Schema())(field)
	}
	isKey := func(key string) bool { return strings.TrimSpace(key) == column }
	if q.args["select"] != "" && !slices.ContainsFunc(strings.Split(q.args["by"], ","), isKey) {
		return nil // the user's own heading, as in "count() as kind"
	}
	return codeNamesIn(q.queried.Schema())(column)
}
