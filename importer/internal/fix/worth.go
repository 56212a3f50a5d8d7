package fix

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/shapes"
)

// A record has no multiplier, so an import prints the lines with which positions gives money. The price factor in
// such a line is for the stored price, which Mapper.convertPrice may have divided already.

// A priceForm says how the price of a fill is stored. The values are parts of a priceEntry.
type priceForm string

const (
	unstatedPrice priceForm = ""        // as quoted, without a PriceType
	otherPrice    priceForm = "other"   // as quoted, and not in percent
	percentPrice  priceForm = "percent" // as quoted, in percent of par
	dividedPrice  priceForm = "divided" // a hundredth of a quote in percent
)

// worthsMax bounds the lines of the note.
const worthsMax = 10000

// A worth is a line of the file of --instruments. What no fill has stated is empty.
type worth struct{ multiplier, factor, currency string }

// seeWorth examines the first fill of each symbol with given traits.
func (p *Mapper) seeWorth(rec []byte, m *Message, r *Report) error {
	if r.Kind != shapes.Execute || r.Flags&shapes.FlagBust != 0 || r.Status && !r.Counts {
		return nil
	}
	code := uint64(p.get(rec, &p.sym))
	key := code*spread + m.traits[ofInstrument]
	if last := p.priced.Find(key); last != nil && *last == r.price {
		return nil
	}
	name := p.symbolOf(code)
	if err := p.memory.seePrice(name, r.price); err != nil {
		return m.wrong(symbol, err)
	}
	last, _ := p.priced.Put(key)
	*last = r.price
	if p.memory.mixesPrices(name) {
		p.Doubts.add("symbols of which only some prices are divided by 100", fmt.Sprintf("the cost of %q is wrong "+
			"if all are quoted in percent, because some fills lack PriceType (423) or have a rule for px; "+
			"to keep all as quoted, use a new stream and %s", name, advice("", "map px=31")))
		p.Doubts.addWorth(name, worth{})
	} else if w := worthOf(m, r.price); w != (worth{}) {
		p.Doubts.addWorth(name, w)
	}
	return nil
}

// worthOf returns the zero value for a fill that needs no line.
func worthOf(m *Message, form priceForm) (w worth) {
	switch form {
	case percentPrice:
		w.factor = "0.01"
	case dividedPrice:
		w.factor = "1"
	}
	text := string(trimDecimal(m.value(contractMultiplier)))
	switch n, err := strconv.ParseFloat(text, 64); {
	case err != nil, n == 0, n == 1, strings.Trim(text, "0123456789.") != "":
	case n == 0.01 && w.factor != "": // it only says again that the price is in percent
	case m.char(qtyType) == '0': // the quantity counts units, not contracts
		w.multiplier = "1"
	default:
		w.multiplier = text
	}
	if w == (worth{}) {
		return w
	}
	w.currency = plainWord(m.value(currency))
	if pair := m.value(symbol); isSlashedPair(pair) {
		w.currency = plainWord(pair[4:]) // Currency is that of the quantity
	}
	return w
}

// mixesPrices reports whether a symbol has both divided prices and others that may be in percent.
func (m *Memory) mixesPrices(name string) bool {
	has := func(f priceForm) bool { return slices.Contains(m.prices[name], f) }
	return has(dividedPrice) && (has(percentPrice) || has(unstatedPrice))
}

// seePrice remembers the form of a price that may be in percent. That includes every price without a PriceType, because
// only a later import may show that the symbol is a bond.
func (m *Memory) seePrice(name string, form priceForm) error {
	if m.reading == originalReading || form == otherPrice {
		return nil
	}
	if form == unstatedPrice && len(entryOf(priceEntry, name, string(form))) > entryMax {
		return nil // the symbol cannot get divided prices, whose entry is longer still
	}
	return m.add(priceEntry, name, string(form))
}

// addWorth completes the line of a symbol. The zero value withdraws it for good, because no line would be right.
func (d *Doubts) addWorth(name string, w worth) {
	if d == nil {
		return
	}
	if d.worths == nil {
		d.worths = map[string]worth{}
	}
	differ := func(a, b string) bool { return a != b && a != "" && b != "" }
	switch old, known := d.worths[name]; {
	case !known && len(d.worths) == worthsMax:
		d.add("further symbols that need a line in the file of --instruments", fmt.Sprintf("the first is %q", name))
	case w == worth{}, known && old == worth{}:
		d.worths[name] = worth{}
	case differ(old.multiplier, w.multiplier):
		d.worths[name] = worth{}
		d.add("symbols with several multipliers", fmt.Sprintf("no line of --instruments fits %q, which has %s and %s",
			name, old.multiplier, w.multiplier))
	default:
		d.worths[name] = worth{cmp.Or(old.multiplier, w.multiplier), cmp.Or(old.factor, w.factor),
			cmp.Or(old.currency, w.currency)}
	}
}

// InstrumentNotes returns a note, and then each line of a file for --instruments as a further one.
func (d *Doubts) InstrumentNotes() []string {
	rows := [][]string{{"symbol", "multiplier", "price_factor", "currency"}}
	divided := ""
	for _, name := range slices.Sorted(maps.Keys(d.worths)) {
		w := d.worths[name]
		if w != (worth{}) {
			rows = append(rows, []string{name, cmp.Or(w.multiplier, "1"), cmp.Or(w.factor, "1"), w.currency})
		}
		if w.factor == "1" {
			divided = ", which is stored divided by 100 where the factor is 1"
		}
	}
	if len(rows) == 1 {
		return nil
	}
	var lines strings.Builder
	_ = csv.NewWriter(&lines).WriteAll(rows) // a Builder does not fail
	note := fmt.Sprintf("fills have a multiplier (231) or a price in percent (423)%s; for positions in money, "+
		"add these lines to the file of --instruments:\n%s", divided, lines.String())
	return strings.Split(strings.TrimSuffix(note, "\n"), "\n")
}
