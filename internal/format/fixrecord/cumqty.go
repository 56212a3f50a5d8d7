package fixrecord

import "bytes"

// The field ref of a report that amends nothing may keep its CumQty, after one of these prefixes.
const (
	// SharedID is for each fill under the rule shared-ids, as in "14=200" and "14=200 115=XNYS". It is a part of the
	// fill's values.
	SharedID = "14="
	// Unproven is for a report whose CumQty the known fills did not account for, as in "CumQty: 200". It depends on
	// what was imported before, so it never tells two records apart. It fills one word of 8 bytes.
	Unproven = "CumQty: "
)

// KeptCumQty returns the text of the CumQty in a stored ref, or nil.
func KeptCumQty(ref []byte) []byte {
	kept, found := bytes.CutPrefix(ref, []byte(SharedID))
	if !found {
		kept, found = bytes.CutPrefix(ref, []byte(Unproven))
	}
	if !found {
		return nil
	}
	if end := bytes.IndexAny(kept, " \x00"); end >= 0 {
		return kept[:end]
	}
	return kept
}
