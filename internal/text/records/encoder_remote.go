package records

import (
	"math"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/access"
	"example.com/ledger/internal/dictfile"
)

// deferLookups makes a field that learns treat strings as new instead of asking a server about each.
// Commit gets their codes in one request, whether they are new or not.
func (e *Encoder) deferLookups(field int) {
	name := e.draft.OriginalName(e.schema.Field(field).Name)
	narrow := e.schema.PutUint(make([]byte, e.schema.Width()), field, math.MaxInt32) != nil // few spare codes
	ticks := e.steps != nil && name == dictionary.SymbolField
	if narrow || ticks || slices.Contains(e.draft.ClosedFields(), name) {
		return
	}
	dictionary.Internal(access.Key{}).List(e.draft, name).Wrap(func(s dictfile.Source) dictfile.Source {
		if _, remote := s.(dictfile.RemoteSource); remote {
			return unsearched{s}
		}
		return s
	})
}

// An unsearched source finds only the strings that have another meaning if they are absent.
type unsearched struct{ dictfile.Source }

// Find implements dictfile.Source.
func (u unsearched) Find(text string) (int, bool) {
	if text == "0" || strings.HasPrefix(text, "(") {
		return u.Source.Find(text)
	}
	return 0, false
}
