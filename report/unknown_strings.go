package report

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// AllowUnknown is an argument of every query. If it is "true", a string that a field does not have yet matches no
// record and gives a note. Package store and the clients set it; ledgerctl and HTTP do not offer it.
const AllowUnknown = "allow_unknown"

// unlistedParams are those of every query that only programs set.
var unlistedParams = []Param{{Name: AllowUnknown, Type: Bool}, printedParam, pairParam}

// accepted returns the parameters that a request may have.
func (d Definition) accepted() []Param { return slices.Concat(d.Params, unlistedParams) }

// codes returns the strings of a stream for the query's expressions.
func (x *execution) codes(ctx context.Context, v *View, load loader) *lazyDictionary {
	codes := &lazyDictionary{ctx: ctx, load: load, meanings: x.rolesOf(v.Snapshots[0]), showsCodes: x.args.flag("raw")}
	if !x.args.flag(AllowUnknown) {
		if len(x.named.accounts) == 0 {
			return codes
		}
		codes.excused = x.named.accounts
	}
	// Before the first record, any field may yet get strings.
	codes.allowUnknown = !slices.ContainsFunc(v.Snapshots, func(s *stream.Snapshot) bool { return s.End() > 0 })
	codes.onUnknown = x.noteOnce
	return codes
}

// Excuses reports whether a string that a field lacks is taken for one that has not traded yet. It is not if it may be
// a misspelt side or kind, or if a repair has given the field's strings up.
func (l *lazyDictionary) Excuses(field, text string) bool {
	if l.onUnknown == nil || l.d == nil || field == "side" || field == "kind" {
		return false
	}
	if l.excused != nil && !slices.Contains(l.excused, field) {
		return false
	}
	if first, ok := l.d.Text(field, 1); !ok || metafile.IsPlaceholder(1, first) {
		return false
	}
	l.noteUnknown(field, text)
	return true
}

// noteUnknown reports the first string that each field lacks. A list may have thousands.
func (l *lazyDictionary) noteUnknown(field, text string) {
	if l.onUnknown != nil && !slices.Contains(l.noted, field) {
		l.noted = append(l.noted, field)
		note := fmt.Sprintf("%s has no string %.80q, so no record equals it", field, text)
		l.onUnknown(Event{Note: note, Kind: NoteUnknownString})
	}
}
