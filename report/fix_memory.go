package report

import (
	"cmp"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/fixrecord"
)

// A fixMemory is what FIX imports have left for queries among the strings of the field session.
type fixMemory struct {
	names    *dictionary.Dictionary
	hasMarks bool // records may have fixrecord.Doubted
	doubts   []storedDoubt
	accepted map[[2]string]bool             // by cause and scope
	feeDays  map[string][]string            // by symbol: the days whose fees are in doubt
	worths   map[string]map[string][]string // by symbol and part: the stated values
}

// A storedDoubt is a fixrecord.DoubtEntry.
type storedDoubt struct{ cause, symbol, day, other string }

// readFIXMemory returns an empty memory for a stream that holds no executions.
func (x *execution) readFIXMemory(names *dictionary.Dictionary) *fixMemory {
	m := &fixMemory{names: names, accepted: map[[2]string]bool{}, feeDays: map[string][]string{},
		worths: map[string]map[string][]string{}}
	if !x.holdsExecutions() {
		return m
	}
	for code := range uint64(names.Len("session")) {
		text, _ := names.Text("session", code+1)
		if parts := fixrecord.EntryParts(text); parts != nil {
			m.add(parts[0], parts[1:])
		}
	}
	m.doubts = slices.DeleteFunc(m.doubts, func(d storedDoubt) bool {
		isReadAgain := fixrecord.HasKey(d.cause) && m.accepts(d.cause, d.other)
		return isReadAgain || m.accepts(d.cause, d.symbol) || m.accepts(d.cause, d.day)
	})
	seen := map[storedDoubt]bool{}
	m.doubts = slices.DeleteFunc(m.doubts, func(d storedDoubt) bool {
		if fixrecord.HasKey(d.cause) { // one message is enough for its symbol and day
			d.other = ""
		}
		isRepeated := seen[d]
		seen[d] = true
		return isRepeated
	})
	return m
}

func (m *fixMemory) add(kind string, parts []string) {
	switch {
	case kind == fixrecord.MarksEntry:
		m.hasMarks = true
	case kind == fixrecord.DoubtEntry && len(parts) == 4:
		m.doubts = append(m.doubts, storedDoubt{parts[0], parts[1], parts[2], parts[3]})
	case kind == fixrecord.AcceptEntry && len(parts) == 2:
		m.accepted[[2]string(parts)] = true
	case kind == fixrecord.UnconvertedEntry && len(parts) == 2 && parts[1] != "":
		m.feeDays[parts[0]] = append(m.feeDays[parts[0]], parts[1])
	case kind == fixrecord.WorthEntry && len(parts) == 3:
		if m.worths[parts[0]] == nil {
			m.worths[parts[0]] = map[string][]string{}
		}
		m.worths[parts[0]][parts[1]] = append(m.worths[parts[0]][parts[1]], parts[2])
	}
}

// accepts reports whether a rule has settled the doubts of a cause for a day or a symbol.
func (m *fixMemory) accepts(cause, scope string) bool {
	return m.accepted[[2]string{cause, ""}] || m.accepted[[2]string{cause, scope}]
}

// doubtsFees reports whether the fees of a symbol are in doubt on a day, or with "" on any day.
func (m *fixMemory) doubtsFees(symbol, day string) bool {
	isOpen := func(doubted string) bool {
		return (day == "" || day == doubted) && !m.accepts(fixrecord.CauseFees, doubted)
	}
	return slices.ContainsFunc(m.feeDays[symbol], isOpen) && !m.accepts(fixrecord.CauseFees, symbol)
}

// instrument returns what the fills of a symbol say about its worth. They may contradict each other.
func (m *fixMemory) instrument(symbol string, names accountNames) instrument {
	parts, found := m.worths[symbol], instrument{worth: big.NewRat(1, 1), isRemembered: true}
	for _, part := range []string{fixrecord.WorthMultiplier, fixrecord.WorthPercent, fixrecord.WorthFactor} {
		isUndone := part == fixrecord.WorthPercent && names.hasPrices(symbol, dividedPrice) // see doubtMixedPrices
		if len(parts[part]) == 0 || isUndone {
			continue
		}
		value, isNumber := new(big.Rat).SetString(parts[part][0])
		if !isNumber || value.Sign() <= 0 || len(parts[part]) > 1 {
			found.conflict = "the " + part + "s " + strings.Join(parts[part][:min(len(parts[part]), 2)], " and ")
			continue
		}
		found.worth.Mul(found.worth, value)
	}
	if decimals, _ := found.worth.FloatPrec(); decimals > worthDecimalsMax {
		found.conflict = "a worth with more than " + strconv.Itoa(worthDecimalsMax) + " decimals"
	}
	found.conflict = cmp.Or(found.conflict, amountConflict(parts))
	if found.conflict != "" {
		found.worth.SetInt64(1)
	}
	if currencies := parts[fixrecord.WorthCurrency]; len(currencies) == 1 {
		found.currency = currencies[0]
	}
	return found
}

// amountConflict says why the amounts of a symbol's fills do not support its one multiplier, or is "".
func amountConflict(parts map[string][]string) string {
	stated := parts[fixrecord.WorthMultiplier]
	switch {
	case len(stated) == 0 && len(parts[fixrecord.WorthDenied]) > 0:
		return "no multiplier, and a GrossTradeAmt that is not price times quantity"
	case len(stated) == 0:
		return ""
	case slices.Contains(parts[fixrecord.WorthDenied], stated[0]):
		return "the multiplier " + stated[0] + ", which their GrossTradeAmt contradicts"
	case !slices.Contains(parts[fixrecord.WorthConfirmed], stated[0]):
		return "the multiplier " + stated[0] + ", which no GrossTradeAmt has confirmed"
	}
	return ""
}

// addInstruments adds the symbols that have no line in all, which may be nil. Only a symbol that is not worth its price
// is a reason to print money.
func (m *fixMemory) addInstruments(all instruments, names accountNames) instruments {
	remembered := instruments{}
	for symbol := range m.worths {
		found := m.instrument(symbol, names)
		isPlain := found.worth.Cmp(big.NewRat(1, 1)) == 0 && found.conflict == ""
		if !isPlain && all.lineOf(symbol) == "" {
			remembered[symbol] = found
		}
	}
	if len(remembered) == 0 {
		return all
	}
	maps.Copy(remembered, all)
	return remembered
}
