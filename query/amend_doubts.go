package query

import (
	"cmp"
	"fmt"
	"strconv"
)

// Doubt says why the records do not decide what the amendment does to the selected trades, or returns "". hasDropped
// means that the stream's first records are gone: a result then lacks an unknown trade in any case.
func (a Amendment) Doubt(hasDropped bool) string {
	var cause string
	switch {
	case !a.Selected && !a.Ambiguous: // the other trades that an ambiguous amendment fits may be selected
		return ""
	case !a.Matched && !a.Ambiguous && hasDropped:
		return ""
	case !a.Matched:
		cause = "finds no trade"
	case a.Ambiguous:
		cause = "fits several trades"
	case a.Moved:
		cause = "has another symbol than its trade"
	case a.Cleared != "":
		cause = fmt.Sprintf("has no %s, which may be 0 or unchanged", a.Cleared)
	default:
		return ""
	}
	what := "correction"
	if a.Bust {
		what = "bust"
	}
	trade := cmp.Or(a.ID, strconv.FormatUint(a.Trade, 10))
	return fmt.Sprintf("the %s of trade %s in record %d %s", what, trade, a.Seq, cause)
}
