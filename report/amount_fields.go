package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/internal/roles"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// checkAmountFields fails with a remedy if a stream lacks px or qty, for a query that cannot name other fields.
func checkAmountFields(snap *stream.Snapshot) error {
	missing := missingAmounts(snap.Schema())
	if len(missing) == 0 {
		return nil
	}
	names := []string{"seq", "ts"}
	for _, m := range snap.Schema().Members() {
		names = append(names, m.Name)
	}
	return invalid("no column %q in this stream; it has %s; the price must be named px and the quantity qty, %s",
		missing[0], strings.Join(names, ", "), amountsRemedy(snap.Versions()))
}

func missingAmounts(s *schema.Schema) []string {
	return slices.DeleteFunc([]string{"px", "qty"}, func(name string) bool { _, ok := s.Member(name); return ok })
}

// amountsRemedy prefers a version that has both names, because no field can be given a name that was used before.
func amountsRemedy(h *schema.History) string {
	for n := h.Len(); n >= 1; n-- {
		if s := h.Version(n).Schema; len(missingAmounts(s)) == 0 {
			return fmt.Sprintf("so open the stream in schema version %d (the schema %q), or migrate it", n, s)
		}
	}
	newest := h.Newest().Schema
	found := roles.Resolver{History: h, Schema: newest}.All()
	var renames []string
	for _, name := range missingAmounts(newest) {
		other := cmp.Or(found[name], "FIELD")
		renames = append(renames, "ledgerctl alter STREAM --rename "+other+"="+name)
	}
	return "and renaming a field rewrites no record: " + strings.Join(renames, "; ")
}
