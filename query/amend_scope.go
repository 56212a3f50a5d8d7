package query

import (
	"context"
	"slices"

	"example.com/ledger/schema"
)

// A correction can change the account, the price, the quantity and the side, so a condition on those leaves every
// fill in the scope. Yet a chain matters only if its fill is selected as it is stored, or if one of its amendments has
// values that are selected. The other amendments are passed over, which saves the search for their targets. If a chain
// is kept because of one amendment, the later rounds find its other ones from the fill.

// passedPerKept is how many amendments must be passed over for each one that is kept, to pay for the further scans.
const passedPerKept = 7

// A scopeBatch holds amendments in the scope until it is known whether they concern the query.
type scopeBatch struct {
	*executionChains
	values *Filter         // the query's condition on the fields that a correction replaces
	tested []schema.Member // those fields
	list   []*chainLink
	cost   int // see batchSize
}

func (c *executionChains) newScopeBatch() *scopeBatch {
	b := &scopeBatch{executionChains: c, values: &Filter{s: c.q.s, t: always}}
	if c.opening != nil || c.q.watched != nil || c.onMatched != nil { // these need unselected amendments too
		return b
	}
	var replaced []int
	b.tested = c.correctable(c.filter.t.columns(nil))
	for _, m := range b.tested {
		replaced = append(replaced, c.q.columnsOf(m)...)
	}
	b.values.t = c.filter.t.on(replaced)
	return b
}

func (b *scopeBatch) add(ctx context.Context, l *chainLink) error {
	if b.values.t == always {
		return b.keepAmendment(l)
	}
	b.list = append(b.list, l)
	if len(b.list) < batchSize(b.cost) {
		return nil
	}
	return b.examine(ctx)
}

// hasWantedValues reports whether the query may select the values of an amendment, with those that it inherits.
func (b *scopeBatch) hasWantedValues(rec []byte) bool {
	mayInherit := slices.ContainsFunc(b.tested, func(m schema.Member) bool { return b.mayOmit(m, rec) })
	return mayInherit || b.values.selects(rec)
}

// examine keeps the amendments that may matter, and empties the batch.
func (b *scopeBatch) examine(ctx context.Context) error {
	var wanted, others []*chainLink
	for _, l := range b.list {
		if b.hasWantedValues(l.rec) {
			wanted = append(wanted, l)
		} else {
			others = append(others, l)
		}
	}
	b.list = nil
	if len(others) > passedPerKept*len(wanted) {
		b.passedOver = true
		usual := b.compared + comparedPerAmendment*len(others)
		var err error
		if others, err = b.mayReferTo(ctx, others, b.filter.t); err != nil {
			return err
		}
		b.cost = b.compared - usual
	}
	for _, l := range append(wanted, others...) {
		if err := b.keepAmendment(l); err != nil {
			return err
		}
	}
	return nil
}
