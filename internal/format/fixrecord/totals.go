package fixrecord

import (
	"bytes"
	"math"

	"example.com/ledger/schema"
)

// The field ref of a report that amends nothing may keep its CumQty, after one of these prefixes.
const (
	// SharedID is for each fill under the rule shared-ids, as in "14=200" and "14=200 115=XNYS". It is a part of the
	// fill's values.
	SharedID = "14="
	// Unproven is for any other report, as in "CumQty: 200 151=50". Releases 8 and 9 wrote it only where the known
	// records did not account for the totals, so it never tells two fills apart. It fills one word of 8 bytes.
	Unproven = "CumQty: "

	leavesTag   = " 151="
	quantityTag = " 38="
	durationTag = " 59="
	expiryTag   = " 432="
)

// Totals are what a report says about its whole order, in the steps of a quantity.
type Totals struct {
	CumQty    int64 // 0 if it is not stated
	Leaves    int64
	Quantity  int64  // OrderQty; 0 if it is not stated, or is the sum of the others
	Expiry    uint32 // the last day of an order that is good till a date, as in 20261013; or 0
	Duration  byte   // of a fill, whose flags lack it: ForTheDay, Lasting or 0
	HasLeaves bool
}

// The durations, as in TimeInForce.
const (
	ForTheDay = '0'
	Lasting   = '1'
)

// Append appends what a ref keeps of the totals. Each part is optional, and earlier releases stop at the first part
// that they do not know. So a new part goes to the end.
func (t Totals) Append(b []byte, scale uint8) []byte {
	b = appendAmount(b, Unproven, t.CumQty, scale)
	if t.HasLeaves {
		b = appendAmount(b, leavesTag, t.Leaves, scale)
	}
	if t.HasLeaves && t.Quantity > 0 && t.Quantity != t.CumQty+t.Leaves {
		b = appendAmount(b, quantityTag, t.Quantity, scale)
	}
	if t.Expiry != 0 {
		return appendAmount(b, expiryTag, int64(t.Expiry), 0)
	}
	if t.Duration != 0 {
		return append(append(b, durationTag...), t.Duration)
	}
	return b
}

func appendAmount(b []byte, tag string, amount int64, scale uint8) []byte {
	b = schema.AppendDecimal(append(b, tag...), amount, scale)
	if scale == 0 {
		return b
	}
	return bytes.TrimSuffix(bytes.TrimRight(b, "0"), []byte("."))
}

// KeptTotals returns the totals in a stored ref. An ID that only begins like them gives none.
func KeptTotals(ref []byte, scale uint8) (t Totals) {
	if !hasTag(ref, Unproven) {
		t.CumQty, _, _ = cutAmount(ref, SharedID, scale)
		return t
	}
	t.CumQty, ref, _ = cutAmount(ref, Unproven, scale)
	t.Leaves, ref, t.HasLeaves = cutAmount(ref, leavesTag, scale)
	t.Quantity, ref, _ = cutAmount(ref, quantityTag, scale)
	if hasTag(ref, durationTag) {
		t.Duration = ref[len(durationTag)]
	} else if expiry, _, found := cutAmount(ref, expiryTag, 0); found {
		t.Expiry, t.Duration = uint32(expiry), Lasting
	}
	return t
}

// hasTag reports whether a text begins with a tag, and goes on after it.
func hasTag(text []byte, tag string) bool {
	return len(text) > len(tag) && string(text[:len(tag)]) == tag
}

// cutAmount reads a tag and its amount. If the text has another tag, it is returned as the rest.
func cutAmount(text []byte, tag string, scale uint8) (amount int64, rest []byte, found bool) {
	if !hasTag(text, tag) {
		return 0, text, false
	}
	return parseAmount(text[len(tag):], scale)
}

// parseAmount reads the amount at the start of a text.
func parseAmount(text []byte, scale uint8) (amount int64, rest []byte, ok bool) {
	const safeDigits = 18 // of an int64
	end, isWhole := 0, true
	for ; end < len(text) && text[end] != ' ' && text[end] != 0; end++ {
		digit := text[end] - '0'
		amount, isWhole = amount*10+int64(digit), isWhole && digit <= 9
	}
	if isWhole && end > 0 && end+int(scale) <= safeDigits { // a list of orders reads two such amounts in each record
		return amount * int64(math.Pow10(int(scale))), text[end:], true
	}
	amount, err := schema.ParseDecimal(string(text[:end]), schema.I64, scale)
	if err != nil || amount < 0 {
		return 0, nil, false
	}
	return amount, text[end:], true
}
