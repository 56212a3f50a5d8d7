package fixrecord

import (
	"bytes"

	"example.com/ledger/schema"
)

// The field ref of a report that amends nothing may keep its CumQty, after one of these prefixes.
const (
	// SharedID is for each fill under the rule shared-ids, as in "14=200" and "14=200 115=XNYS". It is a part of the
	// fill's values.
	SharedID = "14="
	// Unproven is for a report whose totals the known records did not account for, as in "CumQty: 200 151=50". It
	// depends on what was imported before, so it never tells two fills apart. It fills one word of 8 bytes.
	Unproven = "CumQty: "

	leavesTag   = " 151="
	quantityTag = " 38="
)

// Totals are what a report says about its whole order, in the steps of a quantity.
type Totals struct {
	CumQty    int64 // 0 if it is not stated
	Leaves    int64
	Quantity  int64 // OrderQty; 0 if it is not stated, or is the sum of the others
	HasLeaves bool
}

// Text returns what a ref keeps of them. Each part is optional, so a reader may stop at the first blank.
func (t Totals) Text(scale uint8) string {
	amount := func(v int64) string { return schema.TrimZeros(schema.FormatDecimal(v, scale)) }
	text := Unproven + amount(t.CumQty)
	if t.HasLeaves {
		text += leavesTag + amount(t.Leaves)
	}
	if t.HasLeaves && t.Quantity > 0 && t.Quantity != t.CumQty+t.Leaves {
		text += quantityTag + amount(t.Quantity)
	}
	return text
}

// KeptTotals returns the totals in a stored ref. An ID that only begins like them gives none.
func KeptTotals(ref []byte, scale uint8) (t Totals) {
	kept, isUnproven := bytes.CutPrefix(ref, []byte(Unproven))
	if !isUnproven {
		if kept, isShared := bytes.CutPrefix(ref, []byte(SharedID)); isShared {
			t.CumQty, _, _ = cutAmount(kept, scale)
		}
		return t
	}
	t.CumQty, kept, _ = cutAmount(kept, scale)
	if rest, found := bytes.CutPrefix(kept, []byte(leavesTag)); found {
		t.Leaves, kept, t.HasLeaves = cutAmount(rest, scale)
	}
	if rest, found := bytes.CutPrefix(kept, []byte(quantityTag)); found {
		t.Quantity, _, _ = cutAmount(rest, scale)
	}
	return t
}

func cutAmount(text []byte, scale uint8) (amount int64, rest []byte, ok bool) {
	end := bytes.IndexAny(text, " \x00")
	if end < 0 {
		end = len(text)
	}
	amount, err := schema.ParseDecimal(string(text[:end]), schema.I64, scale)
	if err != nil || amount < 0 {
		return 0, nil, false
	}
	return amount, text[end:], true
}
