package fix

import (
	"cmp"
	"hash/maphash"
	"math"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// A record has no multiplier, so the stream remembers what a symbol's price times its quantity is worth. That is for
// the stored price, which Mapper.convertPrice may have divided already.

// A priceForm says how the price of a fill is stored. The values are parts of a priceEntry.
type priceForm string

const (
	unstatedPrice priceForm = ""        // as quoted, without a PriceType
	otherPrice    priceForm = "other"   // as quoted, and not in percent
	percentPrice  priceForm = "percent" // as quoted, in percent of par
	dividedPrice  priceForm = "divided" // a hundredth of a quote in percent
)

// seeWorth examines the first fill of each symbol with given traits and a given verdict.
func (p *Mapper) seeWorth(rec []byte, m *Message, r *Report) error {
	if r.Kind != shapes.Execute || r.Flags&shapes.FlagBust != 0 || (r.Status && !r.Counts) {
		return nil
	}
	code := uint64(p.get(rec, &p.sym))
	verdict := judgeAmount(m, r.price)
	key := code*spread + m.traits[ofInstrument] + uint64(verdict)
	if m.unusual && m.has(factor) {
		key += maphash.Bytes(traitSeed, m.value(factor))
	}
	if last := p.priced.Find(key); last != nil && *last == r.price {
		return nil
	}
	name := p.symbolOf(code)
	if err := p.memory.seePrice(name, r.price); err != nil {
		return m.wrong(symbol, err)
	}
	for _, part := range worthOf(m, r.price, verdict) {
		if err := p.memory.add(fixrecord.WorthEntry, name, part[0], part[1]); err != nil {
			return m.wrong(symbol, err)
		}
	}
	last, _ := p.priced.Put(key)
	*last = r.price
	return nil
}

// worthOf returns the parts of a fill's worth with their values. Most fills have none.
func worthOf(m *Message, form priceForm, verdict amountVerdict) (parts [][2]string) {
	multiplier := multiplierOf(m, form)
	if multiplier != "" {
		parts = append(parts, [2]string{fixrecord.WorthMultiplier, multiplier})
	}
	switch verdict {
	case amountConfirms:
		parts = append(parts, [2]string{fixrecord.WorthConfirmed, multiplier})
	case amountDenies:
		parts = append(parts, [2]string{fixrecord.WorthDenied, cmp.Or(multiplier, "1")})
	}
	if form == percentPrice {
		parts = append(parts, [2]string{fixrecord.WorthPercent, "0.01"})
	}
	if stated := positiveNumber(m.value(factor)); stated != "" {
		parts = append(parts, [2]string{fixrecord.WorthFactor, stated})
	}
	money := m.value(currency)
	if pair := m.value(symbol); isSlashedPair(pair) {
		money = pair[4:] // Currency is that of the quantity
	}
	if parts != nil && len(money) > 0 {
		parts = append(parts, [2]string{fixrecord.WorthCurrency, plainWord(money)})
	}
	return parts
}

// multiplierOf returns the ContractMultiplier of a report if its quantity needs one, or else "".
func multiplierOf(m *Message, form priceForm) string {
	stated := positiveNumber(m.value(contractMultiplier))
	restatesPercent := stated == "0.01" && (form == percentPrice || form == dividedPrice)
	countsUnits := m.char(qtyType) == '0'
	if stated == "1" || restatesPercent || countsUnits {
		return ""
	}
	return stated
}

// An amountVerdict is what the GrossTradeAmt of a fill says about its multiplier. A multiplier alone does not give
// money: grain is quoted in cents, an inverse future is not worth its price, and a future may omit the tag.
type amountVerdict uint8

const (
	amountIsSilent amountVerdict = iota // there is no amount, or no multiplier is stated and none is needed
	amountConfirms
	amountDenies
)

// judgeAmount compares the GrossTradeAmt of a fill with its price times its quantity times its factors. Before FIX 5.0,
// the amount may also be that of all the order's fills so far.
func judgeAmount(m *Message, form priceForm) amountVerdict {
	if lacksUnitPrice(m, form) {
		return amountIsSilent
	}
	if !m.has(grossTradeAmt) || isOfSeveralFills(m) {
		return judgeWithoutAmount(m, form)
	}
	multiplier := multiplierOf(m, form)
	amount, worth := magnitude(m, grossTradeAmt), 1.0
	if multiplier != "" {
		worth = magnitude(m, contractMultiplier)
	}
	if hasFactor(m) {
		worth *= magnitude(m, factor)
	}
	if form == percentPrice {
		worth /= 100
	}
	ofFill := magnitude(m, lastPx) * magnitude(m, lastQty) * worth
	if amount == 0 || ofFill == 0 {
		return amountIsSilent
	}
	if !isNearAmount(m, ofFill) {
		average := magnitude(m, avgPx)
		if form == dividedPrice {
			average /= 100
		}
		ofOrder := cmp.Or(average, magnitude(m, lastPx)) * magnitude(m, cumQty) * worth
		if !isNearAmount(m, ofOrder) {
			return judgeOtherAmount(m, multiplier, amount/max(ofFill, ofOrder))
		}
	}
	if multiplier == "" {
		return amountIsSilent
	}
	return amountConfirms
}

// judgeWithoutAmount is judgeAmount for a fill that has no amount of its own. The premium of an option is quoted for
// one unit of its underlying, so the multiplier gives its worth, and nothing else does.
func judgeWithoutAmount(m *Message, form priceForm) amountVerdict {
	hasOptionTerms := !m.has(securityType) && !isZero(m.value(strikePrice))
	switch {
	case string(m.value(securityType)) != "OPT" && !hasOptionTerms:
	case multiplierOf(m, form) != "":
		return amountConfirms
	case lacksMultiplier(m):
		return amountDenies
	}
	return amountIsSilent
}

// judgeOtherAmount is judgeAmount for an amount that is some times what the fill seems to be worth. The amount of a
// share or a currency may include fees or be in another currency, so only a multiple shows a missing multiplier. An
// inverse future shows itself by a fraction, even if its quantity counts units.
func judgeOtherAmount(m *Message, multiplier string, times float64) amountVerdict {
	const leastMultiplier = 1.9
	hasLargeContracts := magnitude(m, contractMultiplier) > 1
	isFraction := hasLargeContracts && times <= 1/leastMultiplier
	if multiplier != "" || isContract(m) || times >= leastMultiplier || isFraction {
		return amountDenies
	}
	return amountIsSilent
}

// isNearAmount reports whether GrossTradeAmt is a value, apart from its rounding and the accrued interest of a bond.
func isNearAmount(m *Message, value float64) bool {
	const roundingOnly, withInterest, cent = 0.005, 0.15, 0.01
	difference := math.Abs(magnitude(m, grossTradeAmt) - value)
	return difference <= max(value*roundingOnly, cent) || (difference <= value*withInterest && isDebt(m))
}

// magnitude returns a number without its sign. It is 0 if the tag is missing or no number, which proves nothing.
func magnitude(m *Message, s slot) float64 {
	v, _ := strconv.ParseFloat(asString(m.value(s)), 64)
	return math.Abs(v)
}

// lacksMultiplier reports whether a report counts contracts, and does not say what one is worth.
func lacksMultiplier(m *Message) bool {
	return isContract(m) && isZero(m.value(contractMultiplier)) && m.char(qtyType) != '0'
}

// isContract reports whether a report is about a future or an option.
func isContract(m *Message) bool {
	kind := string(m.value(securityType))
	hasTerms := m.has(maturityMonthYear) || m.has(strikePrice) || namesContract(m.value(symbol), false)
	return (kind == "FUT" || kind == "OPT" || kind == "OOF" || hasTerms) && !isDebt(m)
}

// lacksUnitPrice reports whether the price is that of a spread, a yield or the like.
func lacksUnitPrice(m *Message, form priceForm) bool {
	return m.char(multiLegReportingType) == '3' || (form == otherPrice && m.char(priceType) != '2')
}

// isOfSeveralFills reports whether a report has several fills or legs, so that its amount is that of all.
func isOfSeveralFills(m *Message) bool { return m.group != nil && len(m.group.entries) > 1 }

// positiveNumber returns the shortest form of a decimal above 0, or "".
func positiveNumber(text []byte) string {
	n, err := strconv.ParseFloat(string(text), 64)
	if err != nil || n == 0 || strings.Trim(string(text), "0123456789.") != "" {
		return ""
	}
	return strconv.FormatFloat(n, 'f', -1, 64)
}

// seePrice remembers the form of a price that may be in percent. That includes every price without a PriceType, because
// only a later import may show that the symbol is a bond.
func (m *Memory) seePrice(name string, form priceForm) error {
	if m.reading == originalReading || form == otherPrice {
		return nil
	}
	if form == unstatedPrice && len(fixrecord.Entry(priceEntry, name, string(form))) > entryMax {
		return nil // the symbol cannot get divided prices, whose entry is longer still
	}
	return m.add(priceEntry, name, string(form))
}
