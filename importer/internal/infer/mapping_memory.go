package infer

import (
	"net/url"
	"slices"

	"example.com/ledger/internal/text/importing"
)

// A memoryUse is what a stream does with a mapping.
type memoryUse uint8

const (
	needsNoMemory memoryUse = iota // the schema has all that the next file needs
	keepsMapping
	lacksMemory // it has no field for that
)

// entries returns the strings that the stream lacks of this import's decisions, and whether the mapping is among them.
func (mp *mapping) entries(accepted, ofSymbols []string) (byConsent map[importing.Consent][]string, isChanged bool) {
	decisions := mp.decisions
	decisions.Accept = where(accepted, lasts)
	text := encode(decisions)
	if len(mp.fees) > 1 && !mp.hasOldFee {
		text += "&" + soundSum + "=1"
	}
	id := mp.table.headerID()
	own := mp.entriesOf(id, text)
	byConsent = map[importing.Consent][]string{}
	for _, consent := range []importing.Consent{importing.Unasked, importing.Accepted, importing.TimedOut} {
		// The mapping comes last, so that no crash leaves it without its mark as unconfirmed.
		byConsent[consent] = slices.Concat(ofSymbols, mp.entriesOf(id+watchSuffix, mp.nextWatch(consent)), own)
	}
	return byConsent, own != nil
}

// A user who accepts that an empty or constant column is unused has not seen what it may hold next month. So the stream
// remembers these columns of the first file: for each name the digest of the only value, or "" if it had none.

// nextWatch returns the text that the stream remembers beside the mapping.
func (mp *mapping) nextWatch(consent importing.Consent) string {
	watch := url.Values{unconfirmedKey: {"0"}, askedKey: {"1"}}
	staysUnconfirmed := consent == importing.Unasked && mp.isUnconfirmed
	if consent == importing.TimedOut || staysUnconfirmed {
		watch.Set(unconfirmedKey, "1")
	}
	if unused := mp.nextUnused(); unused != nil {
		watch.Set(unusedKey, unused.Encode())
	}
	return watch.Encode()
}

// nextUnused returns the columns to watch in the next file, or nil if no file has had records. A column that has
// changed is not watched any more.
func (mp *mapping) nextUnused() url.Values {
	if len(mp.records) == 0 {
		return mp.unused
	}
	next := url.Values{}
	for _, c := range where(mp.table.columns, func(c *column) bool { return !mp.kept[c] }) {
		name := c.memoryName()
		if mp.unused != nil {
			if mp.unused.Has(name) && len(mp.newValues(c)) == 0 {
				next[name] = mp.unused[name]
			}
			continue
		}
		// Beside the fee of a single trade, a zero shows nothing about its column.
		isChance := len(mp.records) == 1 && len(mp.fees) > 0 && mp.isNumber(mp.records[0].cell(c))
		if texts := mp.contents(c); len(texts) == 0 && !isChance {
			next.Set(name, "")
		} else if mp.isConstant(c) {
			next.Set(name, digest(texts[0]))
		}
	}
	return next
}

// isConstant is false of a column that changes by its nature, as a date of settlement or the name of a security does.
func (mp *mapping) isConstant(c *column) bool {
	if len(mp.records) < 2 || mp.anyRecord(func(r *row) bool { return r.cell(c) != mp.records[0].cell(c) }) {
		return false
	}
	isTime := anyTime.names(c) || (!isWord(mp.records[0].cell(c)) && mp.holdsTimes(c))
	isTerm := contractTerm.names(c) || orderTerm.names(c)
	return (!isTime || isTerm) && c != mp.amount && symbolRank(c) == 0
}

// contents returns the values of a column in the records, without zeros and placeholders.
func (mp *mapping) contents(c *column) []string {
	return where(c.valuesIn(mp.records), func(text string) bool {
		return !isNothing(text) || (!mp.isNumber(text) && !placeholder.matches(fold(text)))
	})
}

// newValues returns the values of an unused column that it lacked when it was empty or constant.
func (mp *mapping) newValues(c *column) []string {
	if mp.kept[c] || !mp.unused.Has(c.memoryName()) {
		return nil
	}
	return where(mp.contents(c), func(text string) bool { return digest(text) != mp.unused.Get(c.memoryName()) })
}
