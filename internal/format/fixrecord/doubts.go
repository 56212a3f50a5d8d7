package fixrecord

import "strings"

// Doubted marks a record that an import could not decide. Further bits, which such a record has for no other purpose,
// say what is in doubt. A record keeps the mark: a later record or an AcceptEntry settles the doubt.
const (
	Doubted = 1 << 31

	// Of a fill or a correction:
	Unpriced  = Doubted | 1<<24 // its price is missing, or may not be that of one unit
	Duplicate = Doubted | 1<<25 // it may repeat another fill

	// A doubted memo may be a trade, unless a trade has its ExecID.
	OfOrder     = Doubted | 1<<20 // a trade of its order will do
	OfAmendment = Doubted | 1<<22 // that trade must be a bust or a correction

	// A doubted bust is the import's own, and withdraws a fill that a rule has shown to be a duplicate. Its prior has
	// the exec of the fill that counts. With Confirms, both fills are of one session. A correction with Confirms is the
	// import's own too, and says that its fill is no duplicate.
)

// The causes of doubts, as the rule accept names them. An unread message has its type as the cause, as in "35=U1".
const (
	CauseDuplicates  = "duplicates"
	CausePrices      = "prices"
	CauseMemos       = "memos"
	CauseRepeats     = "repeats"
	CauseInstruments = "instruments"
	CauseLegs        = "legs"
	CauseFees        = "fees"
	CauseUnmapped    = "unmapped"
	CauseUnreadable  = "unreadable"
	CauseRejected    = "rejected"
	CauseMissing     = "missing" // its day is the last that it concerns
)

// HasKey reports whether a DoubtEntry of a cause may have the key of a message in place of another symbol. An
// AcceptEntry with that key settles it.
func HasKey(cause string) bool { return cause == CauseRejected || strings.HasPrefix(cause, "35=") }

// The kinds of entry that queries read among the strings of the field session. docs/spec/format.md has all.
const (
	MarksEntry       = "marks"       // the bit of Doubted; in other streams, a program may use that bit
	DoubtEntry       = "doubt"       // a cause, a symbol, a day and another symbol, of which the last three may be empty
	AcceptEntry      = "accept"      // a cause, and a day, a symbol or nothing
	UnconvertedEntry = "unconverted" // a symbol, and a day or none, whose fees are incomplete
	WorthEntry       = "worth"       // a symbol, one of the parts below, and its value
)

// The parts of a WorthEntry. All but the currency are factors of a price times a quantity.
const (
	WorthMultiplier = "multiplier"
	WorthPercent    = "percent"
	WorthFactor     = "factor"
	WorthCurrency   = "currency"
)

// The parts of a WorthEntry that say what the GrossTradeAmt of a fill has shown. Their value is the fill's multiplier,
// or 1 if the fill has none.
const (
	WorthConfirmed = "confirmed"
	WorthDenied    = "denied"
)

const entryPrefix = "(fix) "

var (
	escapePart   = strings.NewReplacer("%", "%25", "|", "%7C")
	unescapePart = strings.NewReplacer("%25", "%", "%7C", "|")
)

// Entry returns the string that has some parts, of which the first is the kind.
func Entry(parts ...string) string {
	escaped := make([]string, len(parts))
	for i, part := range parts {
		escaped[i] = escapePart.Replace(part)
	}
	return entryPrefix + strings.Join(escaped, "|")
}

// EntryParts is the inverse of Entry. It returns nil for the name of a session.
func EntryParts(text string) []string {
	rest, isEntry := strings.CutPrefix(text, entryPrefix)
	if !isEntry {
		return nil
	}
	parts := strings.Split(rest, "|")
	for i, part := range parts {
		if strings.Contains(part, "%") {
			parts[i] = unescapePart.Replace(part)
		}
	}
	return parts
}
