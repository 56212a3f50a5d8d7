package fix

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
)

// debtTypes are the values of SecurityType whose prices are quoted in percent of par: agency, corporate, government,
// mortgage and municipal bonds. Bills and commercial paper are often quoted as a discount rate.
var debtTypes = func() map[string]bool {
	types := map[string]bool{}
	for name := range strings.FieldsSeq(`EUSUPRA FAC PEF SUPRA CORP CPP CB DUAL EUCORP EUFRN FRN XLINKD STRUCT YANK BRADY
		CAN EUSOV GOVT PROV TBOND TCAL TINT TIPS TNOTE TPRN UST ABS CMBS CMO MBS MPT PFAND TBA GO MUNI REV MTN BOND`) {
		types[name] = true
	}
	return types
}()

// isDebt reports whether the type of a security is that of a bond. A future on a bond has the bond's Product.
func isDebt(m *Message) bool {
	switch {
	case m.has(securityType):
		return debtTypes[string(m.value(securityType))]
	case m.has(cfiCode):
		return bytes.HasPrefix(m.value(cfiCode), []byte("DB"))
	case m.has(maturityMonthYear), m.has(strikePrice):
		return false
	}
	switch string(m.value(product)) {
	case "1", "3", "6", "10", "11": // agency, corporate, government, mortgage, municipal
		return true
	}
	return false
}

// isWorth reports whether GrossTradeAmt is a fill's price times its quantity times a factor, within a tolerance.
func isWorth(m *Message, times, tolerance float64) bool {
	worth := magnitude(m, lastPx) * magnitude(m, lastQty) * times
	if hasFactor(m) {
		worth *= magnitude(m, factor)
	}
	return worth > 0 && math.Abs(magnitude(m, grossTradeAmt)-worth) <= worth*tolerance
}

// mayBeHundredth rules out most reports for isWorth by the number of their digits, which costs far less.
func mayBeHundredth(m *Message) bool {
	digits := func(s slot) int {
		whole, _, _ := bytes.Cut(m.value(s), []byte("."))
		return len(whole)
	}
	return m.has(grossTradeAmt) && digits(grossTradeAmt) <= max(digits(lastPx)+digits(lastQty)-2, 1)
}

// impliesPercent reports whether a price without a PriceType, which FIX 4.2 lacks, is in percent of par.
func (p *Mapper) impliesPercent(m *Message) bool {
	const roundingOnly, withInterest = 0.005, 0.15
	if !isDebt(m) {
		// A share that is quoted in pence has such an amount too, but is no bond.
		hasType := m.has(securityType) || m.has(cfiCode) || m.has(product) || m.has(contractMultiplier)
		return !hasType && mayBeHundredth(m) && isWorth(m, 0.01, roundingOnly)
	}
	if m.has(grossTradeAmt) && isWorth(m, 1, withInterest) {
		return false
	}
	isProven := m.has(grossTradeAmt) && isWorth(m, 0.01, withInterest)
	if isProven || isZero(m.value(lastQty)) || isUsualQuote(m) {
		return true
	}
	if _, chosen := m.habits.replacements[lastPx]; chosen {
		return false
	}
	if p.dividesPrices(m) {
		m.hasUnsurePrice = true
		p.Notes.add("fills of bonds with an unusual price, and no PriceType (423)", "they are taken to be in percent; "+
			"if they are per unit, "+settling(fixrecord.CausePrices, m.habits.sender, "map px=31"))
	}
	return true
}

// isUsualQuote reports whether a price is one in percent. That of one unit is near 1, and that of a bond near 1,000.
func isUsualQuote(m *Message) bool {
	const least, most = 2, 250
	quote, _ := strconv.ParseFloat(asString(m.value(lastPx)), 64) // Map refuses a bad price
	return quote == 0 || (least <= quote && quote <= most)
}

// dividesPrices reports whether a quote in percent is stored per unit. A stream keeps the prices that it began with.
func (p *Mapper) dividesPrices(m *Message) bool {
	_, chosen := m.habits.replacements[lastPx]
	if m.has(priceType) {
		return !chosen && p.memory.reading >= secondReading
	}
	return !chosen && p.memory.reading >= thirdReading
}

// convertPrice makes the price of a bond that of one unit, so that its product with the quantity is the cost.
func (p *Mapper) convertPrice(m *Message) priceForm {
	kind := m.char(priceType)
	if kind == 0 && !p.impliesPercent(m) {
		return unstatedPrice
	}
	_, chosen := m.habits.replacements[lastPx]
	inPercent, divides := kind == '1' || kind == 0, p.dividesPrices(m)
	switch {
	case kind == '2' || kind == '?':
	case inPercent && divides:
		m.put(lastPx, hundredth(m.value(lastPx)))
		m.put(price, hundredth(m.value(price)))
		return dividedPrice
	case m.has(lastParPx) && divides:
		m.put(lastPx, hundredth(m.value(lastParPx)))
		m.put(priceType, "1")
		return dividedPrice
	case inPercent, m.has(lastParPx) && bytes.Equal(m.value(lastPx), m.value(lastParPx)):
		return percentPrice
	case !chosen && !isZero(m.value(lastQty)):
		m.hasUnsurePrice = true
		p.Notes.add("fills whose PriceType (423) is not per unit", `if another tag has a price per unit, import with `+
			`--again and a rule such as "map px=TAG"; `+settling(fixrecord.CausePrices, "", ""))
	}
	return otherPrice
}

// hundredth moves the decimal point of a number.
func hundredth(number []byte) string {
	if !bytes.ContainsAny(number, "0123456789") {
		return string(number)
	}
	digits := strings.TrimPrefix(string(number), "-")
	sign := string(number[:len(number)-len(digits)])
	whole, fraction, _ := strings.Cut(digits, ".")
	whole = strings.Repeat("0", max(3-len(whole), 0)) + whole
	return sign + whole[:len(whole)-2] + "." + whole[len(whole)-2:] + fraction
}

func hasFactor(m *Message) bool {
	return !isZero(m.value(factor)) && string(trimDecimal(m.value(factor))) != "1"
}
