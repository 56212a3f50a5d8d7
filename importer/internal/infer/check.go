package infer

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/importing"
)

// A checker compares a mapping with the rows. Each of its doubts must have evidence that a right file does not have by
// chance, whatever further columns that file has.
type checker struct {
	mapping
	inquiry
	dropped []*column // those with a name that fill no field

	multiples      map[string]float64 // by symbol; see findMultiples
	newTerms       []string           // see checkTerms
	hasSplitSymbol bool               // a question names the terms that split a symbol
	comparesFiles  bool               // see Plan.ComparesFiles
}

// check stops early if ctx ends.
func check(ctx context.Context, m mapping) *checker {
	c := &checker{mapping: m, accepted: m.known.Accept}
	c.dropped = where(m.table.columns, func(column *column) bool { return !m.kept[column] && column.title != "" })
	steps := []func(){c.checkOwnColumns, c.checkSpareFields}
	if m.hasTrades {
		steps = []func(){c.checkRows, c.checkTimesOfDay, c.checkSymbol, c.checkSides, c.checkQuantities, c.checkPrices,
			c.checkFees, c.checkAccounts, c.checkListOfRecords, c.checkDroppedColumns,
			func() { c.checkRunningTotals(ctx) }}
	}
	for _, step := range append(steps, c.checkAddresses, c.checkParts, c.checkMemory) {
		if ctx.Err() == nil {
			step()
		}
	}
	return c
}

func (ck *checker) checkDroppedColumns() {
	if len(ck.records) == 0 {
		return
	}
	if ck.px == nil || ck.qty == nil {
		ck.checkInstruments(nil)
	} else {
		ofOtherLeg := ck.doubtRoundTrips()
		ck.checkInstruments(where(ck.dropped, func(c *column) bool { return !slices.Contains(ofOtherLeg, c) }))
		ck.doubtOpenLegs()
		ck.doubtMissingAmounts()
		ck.doubtLimits()
		ck.doubtProducts()
		ck.findMultiples(ck.dropped)
		ck.doubtMismatch()
		ck.checkOrder()
	}
	ck.doubtFailures()
	ck.doubtCodes()
	ck.doubtRepeatedIDs()
	ck.doubtRevisions()
}

func (ck *checker) checkOwnColumns() {
	if ck.lackingRoles != nil && ck.products(ck.records, fee) != nil {
		ck.doubt(aboutTable, "columns", "two columns multiply to a third, so the rows may be trades",
			"keep all columns as they are", ck.naming("store them as trades", ck.lackingRoles...))
	}
}

// doubtColumn asks for the column of a role. Naming that column ends the doubt, but an earlier guess does not.
func (ck *checker) doubtColumn(role string, c *column, topic, text string) {
	ck.acceptIf(ck.isGiven(role), topic, c.name)
	if !ck.isAccepted(topic, c.name) {
		ck.ask(text, ck.naming("name the column of the "+roles.Word(role)+", which may be the same", role))
	}
}

// checkMemory compares the files with what the stream remembers of earlier ones.
func (ck *checker) checkMemory() {
	if ck.memory == keepsMapping {
		ck.watchUnused()
	}
	if ck.memory == lacksMemory && len(ck.multiples) > 0 {
		symbol := slices.Min(slices.Collect(maps.Keys(ck.multiples)))
		ck.doubt(aboutMultiplier, "unknown", fmt.Sprintf("the amounts of %.40q are %v times price times quantity, which "+
			"the stream cannot remember", symbol, ck.multiples[symbol]), "let positions count money without the multiplier",
			ck.addingField("let positions ask for the multiplier", importing.MemoryField+":u32"))
	}
}

// watchUnused finds the unused columns that have more than in earlier files. Beside trades, only a charge and an
// account matter: the other checks judge a remark or a venue in each file.
func (ck *checker) watchUnused() {
	for _, c := range ck.table.columns {
		texts := ck.newValues(c)
		if len(texts) == 0 {
			continue
		}
		before := "was empty or 0"
		if c.wasConstant {
			before = "had one other value"
		}
		text := fmt.Sprintf("%q is not kept, and %s in earlier files, but now has %s", c.name, before, listed(texts[:1]))
		isCharge := namesCharge(c) && !ck.isStated(feeField)
		isNewFee := isCharge && !c.wasConstant && slices.Contains(ck.feeColumns(ck.records), c)
		switch {
		case isNewFee && !ck.hasField(feeField):
			ck.doubt(aboutColumn, c.name, text, withoutFees, ck.addingField("keep the fees", newFeeField))
		case isNewFee: // checkFees has judged it
		case ck.hasTrades && namesCustomers(c) && ck.account == nil:
			ck.doubtAccounts(c, text)
		case isCharge, !ck.hasTrades:
			ck.doubt(aboutColumn, c.name, text, "store the rows without it",
				byHand("give it a field with --map, or leave out such rows with --skip"))
		}
	}
}
