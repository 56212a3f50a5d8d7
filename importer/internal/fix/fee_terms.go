package fix

import (
	"slices"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
)

// The tags of fees.
const (
	commissionTag, commTypeTag, commCurrencyTag    = 12, 13, 479
	miscFeeAmtTag, miscFeeBasisTag, miscFeeCurrTag = 137, 891, 138
)

// A feeTerm is one tag of a sum such as 12+137[139=4] or -12.
type feeTerm struct {
	selector
	negated bool
}

var (
	feeTermText = lazyregexp.New(`^\+?(-?)(\d+(?:\[[^\]]*\])?)`)
	feeName     = lazyregexp.New(`(^|_)(fees?|comm|commissions?|rebate|tax)$`)
)

// parseFees returns nil for a text that is no such sum.
func parseFees(text string) (terms []feeTerm) {
	for text != "" {
		match := feeTermText.FindStringSubmatch(text)
		if match == nil {
			return nil
		}
		s, ok := parseSelector(match[2])
		if !ok {
			return nil
		}
		terms, text = append(terms, feeTerm{s, match[1] == "-"}), text[len(match[0]):]
	}
	return terms
}

// IsFee reports whether a mapping of tags to a decimal field is one of fees.
func IsFee(field, tags string) bool {
	return !HasField(field) && slices.ContainsFunc(parseFees(tags), func(t feeTerm) bool {
		return t.tag == commissionTag || t.tag == miscFeeAmtTag || t.negated || feeName.MatchString(field)
	})
}

// find returns the fees of a term among some fields. Each entry of a group is one.
func (t feeTerm) find(m *Message, fields []field) (fees []statedFee) {
	index := func(within []field, tag int32) int {
		return slices.IndexFunc(within, func(f field) bool { return f.tag == tag })
	}
	for i, f := range fields {
		if f.tag != t.tag || f.end == f.start {
			continue
		}
		entry := fields[i+1:]
		if next := index(entry, t.tag); next >= 0 {
			entry = entry[:next]
		}
		if t.tag == commissionTag { // it is in no group, so its type may precede it
			entry = slices.Concat(entry, fields[:i])
		}
		value := func(tag int32) string {
			if at := index(entry, tag); at >= 0 {
				return string(m.text(entry[at].extent))
			}
			return ""
		}
		fee := statedFee{amount: strings.TrimSpace(string(m.text(f.extent))), basis: absoluteFee}
		switch t.tag {
		case commissionTag:
			fee.basis, fee.currency = commTypes[value(commTypeTag)], value(commCurrencyTag)
		case miscFeeAmtTag:
			fee.basis, fee.currency = miscFeeBases[value(miscFeeBasisTag)], value(miscFeeCurrTag)
		}
		isRepeatedTag := t.tag != miscFeeAmtTag && slices.Contains(fees, fee)
		if !isRepeatedTag && (t.qualifier == 0 || value(t.qualifier) == t.wanted) {
			fees = append(fees, fee)
		}
	}
	return fees
}
