package fix

import (
	"hash/maphash"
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

// seeWorth examines the first fill of each symbol with given traits.
func (p *Mapper) seeWorth(rec []byte, m *Message, r *Report) error {
	if r.Kind != shapes.Execute || r.Flags&shapes.FlagBust != 0 || (r.Status && !r.Counts) {
		return nil
	}
	code := uint64(p.get(rec, &p.sym))
	key := code*spread + m.traits[ofInstrument]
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
	for _, part := range worthOf(m, r.price) {
		if err := p.memory.add(fixrecord.WorthEntry, name, part[0], part[1]); err != nil {
			return m.wrong(symbol, err)
		}
	}
	last, _ := p.priced.Put(key)
	*last = r.price
	return nil
}

// worthOf returns the parts of a fill's worth with their values. Most fills have none.
func worthOf(m *Message, form priceForm) (parts [][2]string) {
	if multiplier := multiplierOf(m, form); multiplier != "" {
		parts = append(parts, [2]string{fixrecord.WorthMultiplier, multiplier})
		if omitsMultiplier(m, form) { // queries take two multipliers as a doubt
			parts = append(parts, [2]string{fixrecord.WorthMultiplier, "1"})
		}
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

// omitsMultiplier reports whether a fill's GrossTradeAmt is its price times its quantity alone. Either the quantity has
// the multiplier already, as the face amount of a bond does, or the sender's amount is not money.
func omitsMultiplier(m *Message, form priceForm) bool {
	const roundingOnly = 0.001
	if form == percentPrice {
		return isWorth(m, 0.01, roundingOnly)
	}
	return isWorth(m, 1, roundingOnly)
}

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
