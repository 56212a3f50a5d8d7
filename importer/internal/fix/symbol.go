package fix

import (
	"bytes"
	"slices"
	"strings"
)

// appendSymbol appends the name of a report's instrument. Many senders give only the root of a future or an option as
// its Symbol, so the terms of the contract are added, as in "IBM 202403 C 150". The result for a message must never
// change in any reading, or a log that is imported again conflicts with its records.
func appendSymbol(b []byte, m *Message, day Day, read reading) []byte {
	if m.has(symbolName) {
		return append(b, m.value(symbolName)...)
	}
	root := m.value(symbol)
	if len(root) == 0 || string(root) == "[N/A]" {
		return append(b, m.value(securityID)...)
	}
	if read > originalReading && describesContract(m, read) {
		return append(b, m.value(securityDesc)...)
	}
	b = append(b, root...)
	b = appendWord(b, m.value(symbolSfx))
	strike := m.value(strikePrice)
	if !m.unusual || namesContract(root, !isZero(strike)) {
		return b
	}
	switch {
	case m.has(maturityMonthYear):
		b = appendWord(b, m.value(maturityMonthYear))
		b = append(b, m.value(maturityDay)...)
	case m.has(maturityDate):
		b = appendWord(b, m.value(maturityDate))
	case read > originalReading:
		b = appendSettlement(b, m, day, read)
	}
	if isZero(strike) {
		return b
	}
	cfi := m.value(cfiCode)
	switch {
	case m.char(putOrCall) == '0':
		b = append(b, " P"...)
	case m.char(putOrCall) == '1':
		b = append(b, " C"...)
	case read > originalReading && (bytes.HasPrefix(cfi, []byte("OP")) || bytes.HasPrefix(cfi, []byte("OC"))):
		b = appendWord(b, cfi[1:2])
	}
	return appendWord(b, trimDecimal(strike))
}

// describesContract reports whether the Symbol is a product group, and only SecurityDesc has the contract.
func describesContract(m *Message, read reading) bool {
	if !m.has(securityDesc) || m.has(maturityMonthYear) || m.has(maturityDate) || m.has(strikePrice) {
		return false
	}
	return descriptionNamesContract(m, read)
}

func descriptionNamesContract(m *Message, read reading) bool {
	first, _, hasMore := bytes.Cut(m.value(securityDesc), []byte(" "))
	if !namesContract(first, false) || namesContract(m.value(symbol), false) {
		return false
	}
	switch cfi := m.value(cfiCode); {
	case m.has(securityType):
		return slices.Contains([]string{"FUT", "OPT", "OOF", "MLEG"}, string(m.value(securityType)))
	case read < thirdReading:
		return true
	case len(cfi) > 0:
		return cfi[0] == 'F' || cfi[0] == 'O'
	}
	// Without a type it must look like a ticker, and not like the company "M1 LTD": a root precedes the month's letter.
	root, letters := m.value(symbol), bytes.TrimRight(first, "0123456789")
	extendsRoot := bytes.HasPrefix(letters, root) && len(letters) > len(root)
	isEquityOrDebt := m.char(product) == '5' || isDebt(m)
	return extendsRoot || !hasMore && len(letters) > 1 && !isEquityOrDebt
}

// appendSettlement appends the dates of a forward or a swap, and the currency of an amount that is dealt in the second
// one of a pair. Spot trades get no date, because those of different days make one position.
func appendSettlement(b []byte, m *Message, day Day, read reading) []byte {
	root, kind := m.value(symbol), string(m.value(securityType))
	isPair := isSlashedPair(root) || kind == "FOR" || strings.HasPrefix(kind, "FX") || m.char(product) == '4'
	switch {
	case m.has(settlDate2):
		b = appendWord(b, m.value(settlDate))
		b = appendWord(b, m.value(settlDate2))
	case m.char(settlType) == '7':
		b = append(b, " WI"...)
	case !isForward(m, day, isPair || isJoinedPair(root)):
	case m.has(settlDate):
		b = appendWord(b, m.value(settlDate))
	default:
		b = appendWord(b, m.value(settlType))
	}
	if read >= thirdReading && len(root) >= len("EURUSD") && len(root) <= len("EUR.USD") {
		isPair = isPair || isMajorCurrency(root[:3]) && isMajorCurrency(root[len(root)-3:])
	}
	if isPair && len(root) > len("EUR") && bytes.HasSuffix(root, m.value(currency)) {
		b = appendWord(b, m.value(currency))
	}
	return b
}

func isSlashedPair(symbol []byte) bool { return len(symbol) == len("EUR/USD") && symbol[3] == '/' }

// isJoinedPair reports whether a symbol looks like EURUSD. Nearly every traded pair has a major currency.
func isJoinedPair(symbol []byte) bool {
	return len(symbol) == len("EURUSD") && (isMajorCurrency(symbol[:3]) || isMajorCurrency(symbol[3:]))
}

func isMajorCurrency(code []byte) bool {
	switch string(code) {
	case "USD", "EUR", "JPY", "GBP", "CHF", "CAD", "AUD", "NZD":
		return true
	}
	return false
}

// rightOf returns PutOrCall, or its value for the CFICode of an option.
func rightOf(m *Message) []byte {
	switch cfi := m.value(cfiCode); {
	case m.has(putOrCall):
	case bytes.HasPrefix(cfi, []byte("OP")):
		return []byte("0")
	case bytes.HasPrefix(cfi, []byte("OC")):
		return []byte("1")
	}
	return m.value(putOrCall)
}

func isForward(m *Message, day Day, isPair bool) bool {
	switch string(m.value(securityType)) {
	case "FXFWD", "FXNDF", "FORWARD", "TBA":
		return true
	case "FXSPOT", "CS":
		return false
	}
	switch m.char(settlType) {
	case 0:
	case '6', 'B', '?': // future, broken date, or a tenor such as M3
		if isPair && string(m.value(settlType)) != "SP" && string(m.value(settlType)) != "SPOT" {
			return true
		}
	default:
		return false
	}
	spotDays := 14 // regular settlement may span a week of holidays
	if isPair {
		spotDays = 7
	}
	date, ok := wholeNumber(m.value(settlDate))
	return ok && date > int64(day)+int64(spotDays) && date > int64(day.Add(spotDays))
}

// trimDecimal removes the zeros at the end of a number's decimals.
func trimDecimal(number []byte) []byte {
	if bytes.IndexByte(number, '.') < 0 {
		return number
	}
	return bytes.TrimSuffix(bytes.TrimRight(number, "0"), []byte("."))
}

// namesContract reports whether a Symbol has the terms of its contract already, as ESH4, ESH24, ESH4 C4500 and
// IBM240315C00150000 do. Roots end with digits too: NK225, SR3, 7203, and ZN1 of weekly options.
func namesContract(symbol []byte, isOption bool) bool {
	const rootMax = 12
	end := len(symbol)
	for end > 0 && symbol[end-1]-'0' <= 9 {
		end--
	}
	switch digits := len(symbol) - end; {
	case digits == 0 || end == 0:
		return false
	case len(symbol) > rootMax || bytes.IndexByte(symbol, ' ') >= 0:
		return true
	default:
		return !isOption && digits <= 2 && strings.IndexByte(monthCodes, symbol[end-1]) >= 0
	}
}

func appendWord(b, word []byte) []byte {
	if len(word) == 0 {
		return b
	}
	b = append(b, ' ')
	return append(b, word...)
}
