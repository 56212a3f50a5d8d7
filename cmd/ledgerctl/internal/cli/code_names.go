package cli

import (
	"regexp"
	"slices"
	"strings"

	"example.com/ledger/shapes"
)

// Tables show sides and kinds by name. The columns are recognized here by their headings, so a server of any release
// can send the same rows to people and to programs.

// oneValueOf matches an aggregate that picks one value of a field, which may be of a joined stream.
var oneValueOf = regexp.MustCompile(`^(?:first|last|earliest|latest|min|max)\((?:\w+\.)?(\w+)\)$`)

// codeNames returns the names of the codes in a column of the result, or nil.
func (q *queryCommand) codeNames(column string) []string {
	if match := oneValueOf.FindStringSubmatch(column); match != nil {
		return shapes.NamesOf(match[1])
	}
	isKey := func(key string) bool { return strings.TrimSpace(key) == column }
	if q.args["select"] != "" && !slices.ContainsFunc(strings.Split(q.args["by"], ","), isKey) {
		return nil // the user's own heading, as in "count() as kind"
	}
	return shapes.NamesOf(column)
}
