package infer

import (
	"fmt"
	"net/url"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
	"example.com/ledger/internal/text/textio"
)

// Whoever accepts that an empty or constant column is unused has not seen what it may hold next month. So the stream
// remembers these columns of the first file: for each name the digest of the only value, or "" if it had none.

func (c *column) memoryName() string { return textio.FoldName(c.name) }

func (in *inference) recallWatch() {
	earlier, _ := url.ParseQuery(in.lastText(in.table.headerID() + watchSuffix)) // nextWatch wrote it
	in.IsUnconfirmed = earlier.Get(unconfirmedKey) == "1"
	if !earlier.Has(unusedKey) {
		return
	}
	in.unused, _ = url.ParseQuery(earlier.Get(unusedKey))
	for _, c := range in.table.columns {
		c.wasConstant = in.unused.Get(c.memoryName()) != ""
	}
}

// contents returns the values of a column in the records, without zeros and placeholders.
func (in *inference) contents(c *column) []string {
	return where(c.valuesIn(in.records), func(text string) bool {
		return !isNothing(text) || (!in.isNumber(text) && !placeholder.matches(fold(text)))
	})
}

// newValues returns the values of an unused column that it lacked when it was empty or constant.
func (in *inference) newValues(c *column) []string {
	if c.kept || !in.unused.Has(c.memoryName()) {
		return nil
	}
	return where(in.contents(c), func(text string) bool { return digest(text) != in.unused.Get(c.memoryName()) })
}

// watchUnused finds the unused columns that have more than in earlier files.
func (in *inference) watchUnused() {
	for _, c := range in.table.columns {
		texts := in.newValues(c)
		if len(texts) == 0 || !in.mayMatter(c, texts[0]) {
			continue
		}
		before := "was empty or 0"
		if c.wasConstant {
			before = "had one other value"
		}
		text := fmt.Sprintf("%q is not kept, and %s in earlier files, but now has %s", c.name, before, listed(texts[:1]))
		switch {
		case in.losesFee(c) && !in.hasField(feeField):
			in.doubtWithout(newFeeField, aboutColumn, c.name, text)
		case in.losesFee(c): // mapFee has judged it
		case accountName.names(c) && !in.hasField(in.field(roles.Account)):
			in.doubtWithout(roles.Account+":u32", aboutAccounts, c.name, text)
		default:
			in.doubt(aboutColumn, c.name, text+": map it, or leave out such rows")
		}
	}
}

// mayMatter is false of a remark or a venue beside trades, whose words the other rules judge in each file.
func (in *inference) mayMatter(c *column, text string) bool {
	isCharge := (fee.names(c) || tax.names(c)) && !notFee.names(c) && !in.isStated(feeField)
	isFactor := c.wasConstant && in.isNumber(text) && c.isUnknown() && !idName.names(c) && !fee.names(c)
	hasTrades := in.px != nil || in.lacksPrices
	return !hasTrades || isCharge || isFactor || accountName.names(c)
}

var newFeeField = fmt.Sprint(feeField, ":i64:", usualScale)

// checkFirstFees stands in for watchUnused where the stream has no record of the columns, because the header is new or
// an earlier release has imported it. Earlier files had no fees like these, or the stream would have a field for them.
func (in *inference) checkFirstFees(proven []charge) {
	if in.unused != nil || len(in.dest.Memory) == 0 {
		return
	}
	fees := in.feeColumns(in.records)
	if len(fees) > 0 && (proven != nil || (len(fees) == 1 && in.flawOfFee(fees[0]) == "")) {
		in.doubtWithout(newFeeField, aboutColumn, fees[0].name,
			"the stream has no field for the fees in "+listed(namesOf(fees)))
	}
}

// losesFee reports whether an unused column was empty, and has fees that no flag has ruled out.
func (in *inference) losesFee(c *column) bool {
	return fee.names(c) && !c.wasConstant && !in.isStated(feeField) && slices.Contains(in.feeColumns(in.records), c)
}

// nextWatch returns the text that the stream remembers beside the mapping.
func (in *inference) nextWatch(consent importing.Consent) string {
	watch := url.Values{unconfirmedKey: {"0"}}
	staysUnconfirmed := consent == importing.Unasked && in.IsUnconfirmed
	if consent == importing.TimedOut || staysUnconfirmed {
		watch.Set(unconfirmedKey, "1")
	}
	if unused := in.nextUnused(); unused != nil {
		watch.Set(unusedKey, unused.Encode())
	}
	return watch.Encode()
}

// nextUnused returns the columns to watch in the next file, or nil if no file has had records. A column that has
// changed is not watched any more.
func (in *inference) nextUnused() url.Values {
	if len(in.records) == 0 {
		return in.unused
	}
	next := url.Values{}
	for _, c := range where(in.table.columns, func(c *column) bool { return !c.kept }) {
		name := c.memoryName()
		if in.unused != nil {
			if in.unused.Has(name) && len(in.newValues(c)) == 0 {
				next[name] = in.unused[name]
			}
			continue
		}
		// Beside the fee of a single trade, a zero shows nothing about its column.
		isChance := len(in.records) == 1 && len(in.fees) > 0 && in.isNumber(in.records[0].cell(c))
		if texts := in.contents(c); len(texts) == 0 && !isChance {
			next.Set(name, "")
		} else if in.isConstant(c) {
			next.Set(name, digest(texts[0]))
		}
	}
	return next
}

// isConstant is false of a column that changes by its nature, as a date of settlement or the name of a security does.
func (in *inference) isConstant(c *column) bool {
	if len(in.records) < 2 || in.anyRecord(func(r *row) bool { return r.cell(c) != in.records[0].cell(c) }) {
		return false
	}
	isTime := anyTime.names(c) || (!isWord(in.records[0].cell(c)) && in.holdsTimes(c))
	isTerm := contractTerm.names(c) || orderTerm.names(c)
	return (!isTime || isTerm) && c != in.amount && symbolRank(c) == 0
}
