package report

import (
	"cmp"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/fills"
	"example.com/ledger/internal/format/fixrecord"
)

// This file turns what FIX imports have remembered of each symbol into its worth in money.

// rememberedInstrument returns what the fills of a symbol say about its worth. They may contradict each other.
func rememberedInstrument(m *fills.FIXMemory, symbol string, names accountNames) instrument {
	parts, found := m.Worths[symbol], instrument{worth: big.NewRat(1, 1), isRemembered: true}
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
		return "no multiplier that applies, and are options or have a GrossTradeAmt that is not price times quantity"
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
// is a reason to print money. A line that omits the multiplier of the fills gives no worth.
func addInstruments(m *fills.FIXMemory, all instruments, names accountNames) instruments {
	remembered := instruments{}
	for symbol := range m.Worths {
		found := rememberedInstrument(m, symbol, names)
		isPlain := found.worth.Cmp(big.NewRat(1, 1)) == 0 && found.conflict == ""
		line, stated := all.lineOf(symbol), m.Worths[symbol][fixrecord.WorthMultiplier]
		switch {
		case line == "" && !isPlain:
			remembered[symbol] = found
		case line != "" && all[line].lacksMultiplier && len(stated) > 0:
			found.worth, found.conflict = big.NewRat(1, 1), "the multiplier "+stated[0]+", which --instruments omits"
			remembered[symbol] = found
		}
	}
	if len(remembered) == 0 {
		return all
	}
	merged := instruments{}
	maps.Copy(merged, all)
	maps.Copy(merged, remembered)
	return merged
}
