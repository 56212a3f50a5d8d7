package fixrecord

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"time"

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
	expiresTag  = " 126="
	// clockTag follows an expiry date with the seconds from its start in UTC. A ref has no room for both tags in full.
	clockTag = " @"
	// spreadPrefix is for the CumQty of a spread. Its legs count in other units, so it is no total of the stored fills.
	spreadPrefix = Unproven + "spread "
)

// Totals are what a report says about its whole order, in the steps of a quantity.
type Totals struct {
	CumQty    int64 // 0 if it is not stated
	Leaves    int64
	Quantity  int64  // OrderQty; 0 if it is not stated, or is the sum of the others
	SpreadQty int64  // the CumQty of a spread whose legs count; a ref that has it has no other total
	ExpiresAt uint32 // the Unix time of an ExpireTime; or 0
	Expiry    uint32 // the last day of an order that is good till a date, as in 20261013; or 0
	Duration  byte   // of a fill, whose flags lack it: ForTheDay, Lasting or 0
	HasLeaves bool
	// IsUntraded means that an end without a rest states a CumQty of 0. Releases 8 and 9 did not keep that.
	IsUntraded bool
}

// The durations, as in TimeInForce.
const (
	ForTheDay = '0'
	Lasting   = '1'
)

// Append appends what a ref keeps of the totals. Each part is optional, and earlier releases stop at the first part
// that they do not know. So a new part goes to the end.
func (t Totals) Append(b []byte, scale uint8) []byte {
	if t.SpreadQty > 0 {
		return appendAmount(b, spreadPrefix, t.SpreadQty, scale)
	}
	b = appendAmount(b, Unproven, t.CumQty, scale)
	if t.HasLeaves {
		b = appendAmount(b, leavesTag, t.Leaves, scale)
	}
	if t.HasLeaves && t.Quantity > 0 && t.Quantity != t.CumQty+t.Leaves {
		b = appendAmount(b, quantityTag, t.Quantity, scale)
	}
	if t.Expiry != 0 {
		b = appendAmount(b, expiryTag, int64(t.Expiry), 0)
		if seconds := int64(t.ExpiresAt) - startOf(t.Expiry); t.ExpiresAt != 0 && seconds >= 0 {
			b = appendAmount(b, clockTag, seconds, 0)
		}
		return b
	}
	if t.Duration != 0 {
		b = append(append(b, durationTag...), t.Duration)
	}
	if t.ExpiresAt != 0 {
		b = appendAmount(b, expiresTag, int64(t.ExpiresAt), 0)
	}
	return b
}

// startOf returns the Unix time at which a day such as 20261013 starts in UTC.
func startOf(day uint32) int64 {
	return time.Date(int(day/10000), time.Month(day/100%100), int(day%100), 0, 0, 0, 0, time.UTC).Unix()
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
	t.Read(ref, scale)
	return t
}

// KeptCumQty returns the CumQty of KeptTotals, in half the time.
func KeptCumQty(ref []byte, scale uint8) (cumQty int64) {
	switch {
	case hasTag(ref, Unproven):
		cumQty, _, _ = cutAmount(ref[len(Unproven):], scale)
	case hasTag(ref, SharedID):
		cumQty, _, _ = cutAmount(ref[len(SharedID):], scale)
	}
	return cumQty
}

// Read is KeptTotals for empty totals. It saves a replay of orders the copy of the result.
func (t *Totals) Read(ref []byte, scale uint8) {
	if hasTag(ref, SharedID) {
		t.CumQty, _, _ = cutAmount(ref[len(SharedID):], scale)
	}
	if !hasTag(ref, Unproven) {
		return
	}
	if hasTag(ref, spreadPrefix) {
		t.SpreadQty, _, _ = cutAmount(ref[len(spreadPrefix):], scale)
		return
	}
	var hasCumQty bool
	t.CumQty, ref, hasCumQty = cutAmount(ref[len(Unproven):], scale)
	if hasTag(ref, leavesTag) {
		t.Leaves, ref, t.HasLeaves = cutAmount(ref[len(leavesTag):], scale)
	}
	t.IsUntraded = hasCumQty && t.CumQty == 0 && !t.HasLeaves
	if hasTag(ref, quantityTag) {
		t.Quantity, ref, _ = cutAmount(ref[len(quantityTag):], scale)
	}
	if hasTag(ref, durationTag) {
		t.Duration, ref = ref[len(durationTag)], ref[len(durationTag)+1:]
	} else if hasTag(ref, expiryTag) {
		var expiry int64
		expiry, ref, _ = cutAmount(ref[len(expiryTag):], 0)
		t.Expiry, t.Duration = uint32(expiry), Lasting
	}
	if hasTag(ref, clockTag) {
		seconds, _, _ := cutAmount(ref[len(clockTag):], 0)
		t.ExpiresAt = uint32(startOf(t.Expiry) + seconds)
	} else if hasTag(ref, expiresTag) {
		expiresAt, _, _ := cutAmount(ref[len(expiresTag):], 0)
		year, month, day := time.Unix(expiresAt, 0).UTC().Date()
		t.ExpiresAt, t.Expiry = uint32(expiresAt), uint32(year*10000+int(month)*100+day)
	}
}

// UsualWords is the number of the words of a ref that UsualTotals reads.
const UsualWords = 4

// A usual ref is empty, or has whole amounts below a million and no OrderQty.
const (
	usualDigitsMax, usualScaleMax = 6, 12

	unprovenWord  = 0x203a7974516d7543 // Unproven
	leavesWord    = 0x3d31353120       // leavesTag
	quantityStart = 0x3320             // the first two bytes of quantityTag
)

// UsualTotals returns the CumQty and the LeavesQty in the first words of a usual ref, much faster than Read. For any
// other ref, ok is false.
func UsualTotals(tag, a, b, c uint64, scale uint8) (cumQty, leaves int64, hasLeaves, ok bool) {
	const leavesBits = 8 * len(leavesTag)
	cumQty, n := leadingDigits(a)
	if tag != unprovenWord || n == 0 || n > usualDigitsMax || scale > usualScaleMax {
		return 0, 0, false, tag == 0
	}
	unit, shift := units[scale], uint(8*n)
	a, b = a>>shift|b<<(64-shift), b>>shift|c<<(64-shift)
	if a&(1<<leavesBits-1) != leavesWord {
		return cumQty * unit, 0, false, byte(a) == 0
	}
	text := a>>leavesBits | b<<(64-leavesBits)
	leaves, n = leadingDigits(text)
	next := uint16(text >> uint(8*n))
	isWhole := byte(next) == 0 || (byte(next) == ' ' && next != quantityStart)
	return cumQty * unit, leaves * unit, true, n > 0 && n <= usualDigitsMax && isWhole
}

// UsualCumQty is UsualTotals for the CumQty alone, whatever follows it.
func UsualCumQty(tag, a uint64, scale uint8) (cumQty int64, ok bool) {
	cumQty, n := leadingDigits(a)
	if tag != unprovenWord || n == 0 || n > usualDigitsMax || scale > usualScaleMax {
		return 0, tag == 0
	}
	return cumQty * units[scale], byte(a>>uint(8*n))|' ' == ' '
}

// units has the steps of a quantity in one unit, by its scale.
var units = [...]int64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12}

// hasTag reports whether a text begins with a tag, and continues after it.
func hasTag(text []byte, tag string) bool {
	return len(text) > len(tag) && string(text[:len(tag)]) == tag
}

// cutAmount reads the amount at the start of a text.
func cutAmount(text []byte, scale uint8) (amount int64, rest []byte, ok bool) {
	const wordSize, safeDigits = 8, 18 // of an int64
	if len(text) > wordSize {          // a list of orders reads two whole amounts in most records
		whole, n := leadingDigits(binary.LittleEndian.Uint64(text))
		if n > 0 && (text[n] == ' ' || text[n] == 0) && n+int(scale) <= safeDigits {
			return whole * int64(math.Pow10(int(scale))), text[n:], true
		}
	}
	end := 0
	for end < len(text) && text[end] != ' ' && text[end] != 0 {
		end++
	}
	amount, err := schema.ParseDecimal(string(text[:end]), schema.I64, scale)
	if err != nil || amount < 0 {
		return 0, nil, false
	}
	return amount, text[end:], true
}

// leadingDigits returns the value and the count of the digits that begin eight bytes. A loop would mispredict their
// end.
func leadingDigits(word uint64) (value int64, n int) {
	const eachByte = 0x0101010101010101
	word ^= '0' * eachByte
	aboveNine := ((word + (0x80-10)*eachByte) | word) & (0x80 * eachByte)
	n = bits.TrailingZeros64(aboveNine) / 8
	word <<= uint(64 - 8*n)
	pairs := (word*10 + word>>8) & 0x00ff00ff00ff00ff
	fours := (pairs*100 + pairs>>16) & 0x0000ffff0000ffff
	return int64(uint32(fours*10000 + fours>>32)), n
}
