package infer

import (
	"net/url"
	"slices"
	"strings"

	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

// A request is what the user and the stream say about a table, before any of its rows is read.
type request struct {
	paths []string
	dest  Destination
	given source.Settings // the user's flags

	// recall sets these.
	known         source.Settings   // the given and the remembered flags, without those of --map
	stated        map[string]string // by field, what follows "FIELD=" in a given or remembered --map
	recalled      bool              // the stream knows the header
	asBefore      bool              // see Plan.AsBefore
	isUnconfirmed bool              // see Plan.IsUnconfirmed
	hasOldFee     bool              // see checkStatedFee
	lacksAnswers  bool              // see inheritAnswers
	unused        url.Values        // see watchUnused; nil if the stream has no such record
}

// field returns the name of a role's field in the destination.
func (rq *request) field(role string) string {
	h := rq.dest.History
	if h == nil {
		return role
	}
	return roles.Resolver{History: h, Schema: h.Newest().Schema}.Field(role)
}

// member returns a field of an existing stream, by any name that it has had.
func (rq *request) member(field string) (schema.Member, bool) {
	if rq.dest.History == nil {
		return schema.Member{}, false
	}
	return rq.dest.History.Member(rq.dest.History.Newest().Schema, field)
}

// hasNull reports whether the stream declares a null for a field. An empty cell stores it.
func (rq *request) hasNull(field string) bool {
	h := rq.dest.History
	if h.Meanings() == nil {
		return false
	}
	_, ok := h.Meanings().Null[h.Original(field)]
	return ok
}

// hasField is true for a new stream, which gets every field that is mapped.
func (rq *request) hasField(field string) bool {
	_, exists := rq.member(field)
	return exists || rq.dest.History == nil
}

// holdsNumbers reports whether stored records have numbers in a field, which its first string would turn into codes.
func (rq *request) holdsNumbers(field string) bool {
	m, exists := rq.member(field)
	return exists && rq.dest.HasRecords && !m.Kind.IsID() && !slices.Contains(rq.dest.Strings, m.Name)
}

// isStated reports whether a flag, of this import or an earlier one, says what fills the field of a role.
func (rq *request) isStated(role string) bool {
	_, isMapped := rq.stated[rq.field(role)]
	return isMapped || hasLeft(rq.known.Sets, rq.field(role))
}

// isGiven is isStated for the flags of this import.
func (rq *request) isGiven(role string) bool {
	return hasLeft(rq.withCurrentNames(slices.Concat(rq.given.Maps, rq.given.Sets), true), rq.field(role))
}

// givesConversion reports whether a flag of this import says how a field's column is to be read.
func (rq *request) givesConversion(field string) bool {
	return slices.ContainsFunc(rq.given.Maps, func(pair string) bool {
		return leftOf(pair) == field && strings.Contains(pair, ":")
	})
}

// isOpen reports whether inference may choose a column for an optional field.
func (rq *request) isOpen(role string) bool {
	return !rq.isStated(role) && rq.hasField(rq.field(role))
}

func (rq *request) statedSideConversion() string {
	_, conversion, _ := strings.Cut(rq.stated[rq.field(roles.Side)], ":")
	return conversion
}

// isFullyMapped reports whether flags name every column of a trade. Only columns with known names sort rows then.
func (rq *request) isFullyMapped() bool {
	isOpen := func(role string) bool { return !rq.isStated(role) }
	hasOpen := slices.ContainsFunc([]string{roles.Symbol, roles.Side, roles.Quantity, roles.Price}, isOpen)
	return rq.given.TimeColumn != "" && !rq.recalled && !hasOpen
}

// hasDateOfFile reports whether times of day get their date from a flag or from the file's name.
func (rq *request) hasDateOfFile() bool {
	return rq.given.Values.Date != "" || strings.Contains(rq.known.FileName, "{date}")
}

func (rq *request) alterCommand(flag, value string) string {
	return source.ShellWords("ledgerctl", "alter", rq.given.Location, flag, value)
}

// importCommand returns the command that imports the same files with other flags.
func (rq *request) importCommand(flags []string) string {
	return source.ShellWords(slices.Concat([]string{"ledgerctl", "import", rq.given.Location}, rq.paths, flags)...)
}

func (rq *request) hasSymbolOfFile() bool {
	return rq.given.Symbol != "" || strings.Contains(rq.known.FileName, "{symbol}")
}
