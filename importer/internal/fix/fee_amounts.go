package fix

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"strings"

	iso "golang.org/x/text/currency"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
)

// A feeBasis says what the number of a fee is.
type feeBasis uint8

const (
	unknownBasis feeBasis = iota
	absoluteFee
	perUnit
	perContract
	ofValue // FIX writes 5% as 0.05
	basisPoints
)

// The bases by CommType and by MiscFeeBasis. The waived percentages of funds (4, 5) are no charge, and points (6)
// depend on a par value that a report need not state.
var (
	commTypes = map[string]feeBasis{"": absoluteFee, "1": perUnit, "2": ofValue, "3": absoluteFee, "7": basisPoints,
		"8": perContract}
	miscFeeBases = map[string]feeBasis{"": absoluteFee, "0": absoluteFee, "1": perUnit, "2": ofValue}
)

// A statedFee is a fee as a report has it.
type statedFee struct {
	amount, currency string
	basis            feeBasis
}

// unconvertible says why a fee is no known amount of money.
type unconvertible string

func (u unconvertible) Error() string { return string(u) }

var (
	plainNumber = lazyregexp.New(`^[-+]?(\d{1,40}\.?\d{0,40}|\.\d{1,40})([eE][-+]?\d\d?)?$`)
	pairSymbol  = lazyregexp.New(`^([A-Z0-9]{2,})[-/_.]([A-Z]{3,5})$`)
)

// numberOf returns nil for a text that is no number.
func numberOf(text []byte) *big.Rat {
	if !plainNumber.Match(text) {
		return nil
	}
	n, _ := new(big.Rat).SetString(string(text))
	return n
}

// amountOf returns the money that a fee costs a report, whose portion of an absolute fee is part.
func (p *Mapper) amountOf(fee statedFee, f *boundFee, m *Message, part portion) (*big.Rat, error) {
	amount := numberOf([]byte(fee.amount))
	if amount == nil {
		return nil, errors.New("it is not a number")
	}
	if amount.Sign() == 0 {
		return amount, nil
	}
	rate, err := p.exchangeRate(fee, m)
	if err != nil {
		return nil, err
	}
	if rate != nil {
		amount.Mul(amount, rate)
	}
	if fee.basis != absoluteFee {
		times, err := unitsOf(fee.basis, m)
		if err != nil {
			return nil, err
		}
		return amount.Mul(amount, times), nil
	}
	if decimals, _ := amount.FloatPrec(); rate == nil && decimals > int(f.Scale) { // as strict as for any other tag
		v, err := f.parser.Parse(fee.amount, 0)
		if err != nil {
			return nil, err
		}
		amount.SetString(schema.FormatDecimal(v, f.Scale))
	}
	upTo := func(end *big.Rat) *big.Rat {
		n := new(big.Rat).Mul(amount, end)
		if !end.IsInt() {
			n.SetString(n.FloatString(int(f.Scale)))
		}
		return n
	}
	return new(big.Rat).Sub(upTo(part.to), upTo(part.from)), nil
}

// unitsOf returns what a rate is multiplied by.
func unitsOf(basis feeBasis, m *Message) (*big.Rat, error) {
	qty, px := lastQty, lastPx
	if endsOrder(m) {
		qty, px = cumQty, avgPx
	}
	quantity := cmp.Or(numberOf(m.value(qty)), new(big.Rat))
	switch {
	case basis == unknownBasis:
		return nil, unconvertible("has a CommType (13) or MiscFeeBasis (891) that gives no amount")
	case basis == perContract && m.char(qtyType) == '0':
		return nil, unconvertible("is per contract, and the quantity is in units")
	case basis == perUnit, basis == perContract:
		return quantity, nil
	}
	value := valueOf(m, quantity, numberOf(m.value(px)))
	if value == nil {
		return nil, unconvertible("is a percentage, and neither GrossTradeAmt (381) nor the price gives the trade's value")
	}
	if basis == basisPoints {
		value.Mul(value, big.NewRat(1, 10000))
	}
	return value.Abs(value), nil
}

// endsOrder holds for a report that is calculated, done for the day, canceled or expired. Its fee covers all fills.
func endsOrder(m *Message) bool { return strings.IndexByte("B34C", m.char(execType)) >= 0 }

// valueOf returns what a quantity is worth at a price, or nil. It overwrites px.
func valueOf(m *Message, quantity, px *big.Rat) *big.Rat {
	value, multiplier := px, numberOf([]byte(multiplierOf(m, m.price)))
	isDenied := multiplier != nil && judgeAmount(m, m.price) == amountDenies
	if value == nil || lacksMultiplier(m) || lacksUnitPrice(m, m.price) || isDenied {
		if isOfSeveralFills(m) {
			return nil
		}
		return numberOf(m.value(grossTradeAmt))
	}
	if m.price == percentPrice {
		value.Mul(value, big.NewRat(1, 100))
	}
	for _, times := range []*big.Rat{multiplier, numberOf(m.value(factor))} {
		if times != nil && times.Sign() != 0 {
			value.Mul(value, times)
		}
	}
	if pair := m.value(symbol); isSlashedPair(pair) && string(pair[4:]) == string(m.value(currency)) {
		return nil // the quantity may be in either currency
	}
	return value.Mul(value, quantity)
}

// currenciesOf returns what a pair trades, and the currency of a report's price. Either is "" if it is unknown. Only
// a currency such as that of the fee shows where a symbol such as BTCUSDT divides.
func currenciesOf(m *Message, ofFee string) (base, quote string) {
	const shortest = len("USD")
	name, stated := strings.ToUpper(string(m.value(symbol))), string(m.value(currency))
	if match := pairSymbol.FindStringSubmatch(name); match != nil && isMoney(match[2]) {
		return match[1], match[2]
	}
	for _, known := range []string{stated, ofFee} {
		if len(known) < shortest || len(name) < len(known)+shortest {
			continue
		}
		if rest, ok := strings.CutPrefix(name, known); ok && isMoney(rest) {
			return known, rest
		}
		if rest, ok := strings.CutSuffix(name, known); ok && (stated == "" || stated == known) {
			return strings.TrimRight(rest, "-/_."), known
		}
	}
	return "", stated
}

// isMoney reports whether prices are commonly in a currency or a coin. The PERP of BTC-PERP is neither.
func isMoney(code string) bool {
	_, err := iso.ParseISO(code)
	return err == nil || strings.Contains(code, "USD") || code == "BTC" || code == "ETH"
}

// exchangeRate returns the price of a fee's currency in that of the fill, or nil if they are the same.
func (p *Mapper) exchangeRate(fee statedFee, m *Message) (*big.Rat, error) {
	base, quote := currenciesOf(m, fee.currency)
	major, majorOfFee := fixrecord.MajorCurrency(quote), fixrecord.MajorCurrency(fee.currency)
	switch {
	case fee.basis == ofValue, fee.basis == basisPoints: // it is the same share in any currency
		return nil, nil
	case fee.currency == "" && base != "" && base == string(m.value(currency)):
		return nil, unconvertible(fmt.Sprintf("names no currency, and may be in %s or %s", base, quote))
	case fee.currency == "", fee.currency == quote, major != "" && major == majorOfFee:
		return nil, nil
	case fee.currency == major:
		return big.NewRat(100, 1), nil
	case quote != "" && quote == majorOfFee:
		return big.NewRat(1, 100), nil
	case fee.currency == base && !isZero(m.value(lastPx)):
		return cmp.Or(numberOf(m.value(lastPx)), new(big.Rat)), nil // Map has refused the bad price of a fill
	case quote != "":
		return nil, unconvertible(fmt.Sprintf("is in %.12s, and its price in %.12s", fee.currency, quote))
	}
	name := string(m.value(m.first(symbol, securityID)))
	if _, err := iso.ParseISO(fee.currency); err != nil || cmp.Or(p.feeCurrencies[name], fee.currency) != fee.currency {
		return nil, unconvertible(fmt.Sprintf("is in %.12s, and its price has no Currency (15)", fee.currency))
	}
	p.feeCurrencies[name] = fee.currency
	return nil, nil
}

// hasUnsureUnit reports whether a fee names no currency, and so may be in pounds although its price is in pence.
func (p *Mapper) hasUnsureUnit(fee statedFee, m *Message) bool {
	minor := string(m.value(currency))
	major := fixrecord.MajorCurrency(minor)
	isShare := fee.basis == ofValue || fee.basis == basisPoints
	if fee.currency != "" || major == "" || isShare || isZero([]byte(fee.amount)) {
		return false
	}
	p.Notes.addFor("fees without a currency", minor, fmt.Sprintf("they count in %s, as the price does, not in %s; %s",
		minor, major, settling(fixrecord.CauseFees, "", "")))
	return true
}
