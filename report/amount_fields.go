package report

import (
	"slices"
	"strings"

	"example.com/ledger/schema"
)

// amountNames has the usual other names of the fields px and qty.
var amountNames = map[string][]string{"px": {"price", "last_px"}, "qty": {"quantity", "last_qty", "size"}}

// checkAmountFields fails with a remedy if a stream lacks px or qty, for a query that cannot name other fields.
func checkAmountFields(s *schema.Schema) error {
	var missing, renames []string
	has := func(name string) bool { _, ok := s.Member(name); return ok }
	for _, name := range []string{"px", "qty"} {
		if has(name) {
			continue
		}
		other := "FIELD"
		if i := slices.IndexFunc(amountNames[name], has); i >= 0 {
			other = amountNames[name][i]
		}
		missing = append(missing, name)
		renames = append(renames, "ledgerctl alter STREAM --rename "+other+"="+name)
	}
	if missing == nil {
		return nil
	}
	names := []string{"seq", "ts"}
	for _, m := range s.Members() {
		names = append(names, m.Name)
	}
	return invalid("no column %q in this stream; it has %s; the price must be named px and the quantity qty, "+
		"and renaming a field rewrites no record: %s",
		missing[0], strings.Join(names, ", "), strings.Join(renames, "; "))
}
