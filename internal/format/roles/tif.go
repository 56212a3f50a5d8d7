package roles

import (
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// TimeInForce is the role of a field that says how long a limit order lasts.
const TimeInForce = "tif"

// The codes of the times in force. They are never stored.
const (
	tifGTC = iota + 1
	tifDay
	tifGTD
	tifIOC
	tifFOK
	tifPostOnly
)

var tifWords = []string{tifGTC: "gtc", tifDay: "day", tifGTD: "gtd", tifIOC: "ioc", tifFOK: "fok",
	tifPostOnly: "post-only"}

// KindInForce returns the kind of a limit order whose time in force has a code of Codes.Of. The result is 0 for a value
// without a word.
func KindInForce(code int64) shapes.Kind {
	switch code {
	case tifGTC, tifDay, tifGTD:
		return shapes.Limit
	case tifIOC:
		return shapes.IOC
	case tifFOK:
		return shapes.FOK
	case tifPostOnly:
		return shapes.PostOnly
	}
	return 0
}

// StatesTimeInForce reports whether a statement names that role, or has values that may imply it. m may be nil.
func StatesTimeInForce(m *schema.Meanings) bool {
	if m == nil {
		return false
	}
	for word := range m.Roles {
		if Named(word) == TimeInForce {
			return true
		}
	}
	for field, words := range m.Values {
		for _, word := range words {
			isOnlyOfRole := slices.Contains(tifWords[tifGTC:tifIOC], standardWord(TimeInForce, word))
			if isOnlyOfRole || Of(field) == TimeInForce {
				return true
			}
		}
	}
	return false
}
