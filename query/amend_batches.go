package query

import (
	"context"
	"slices"
)

const (
	// examinedAtOnce bounds the amendments in memory that may not concern the query.
	examinedAtOnce = 2048
	// comparedPerAmendment is how many records the scans for one amendment read if IDs are unique.
	comparedPerAmendment = 4
)

// An amendmentBatch holds amendments until it is known whether they concern the query.
type amendmentBatch struct {
	*executionChains
	named     bool  // they were found by the ID of a record that is kept, or by findMoves
	anySymbol *tree // the scope without its condition on sym; nil except in findMoves
	list      []*chainLink
	cost      int // see batchSize
}

// movesIntoScope reports whether a correction's symbol may be all that its fill lacks to be in the scope.
func (b *amendmentBatch) movesIntoScope(l *chainLink) bool {
	target := l.target.link
	if b.anySymbol == nil || target == nil || !b.movesTo(l.rec, target.rec) {
		return false
	}
	return target.flags != 0 || b.filter.match(b.anySymbol, target.rec)
}

// batchSize returns how many amendments to examine at once, if the last batch read cost records too many. Where
// they share an ID or an order, each batch reads the same records, so it must be large enough to pay for that.
func batchSize(cost int) int { return max(examinedAtOnce, cost) }

func (b *amendmentBatch) add(ctx context.Context, l *chainLink) error {
	if b.roles.amends(l.rec) && !l.kept {
		b.list = append(b.list, l)
	}
	if len(b.list) < batchSize(b.cost) {
		return nil
	}
	return b.examine(ctx)
}

// examine keeps the amendments whose target is in the scope or is kept, and empties the batch.
func (b *amendmentBatch) examine(ctx context.Context) error {
	list, size, before := b.list, len(b.list), b.compared
	b.list = nil
	defer func() { b.cost = b.compared - before - comparedPerAmendment*size }()
	if !b.named { // the scope is far smaller than the days that findTargets would search
		var err error
		if list, err = b.mayReferTo(ctx, list, b.scope); err != nil {
			return err
		}
	}
	if err := b.findTargets(ctx, list); err != nil {
		return err
	}
	concerns := func(c *choice) bool { return c.link != nil && (c.link.kept || b.inScope(c.link)) }
	for _, l := range list {
		if l.rivalInScope || b.movesIntoScope(l) || slices.ContainsFunc(l.choices(), concerns) {
			l.resolved = true
			if err := b.keepAmendment(l); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayReferTo returns the amendments that name a record for which where holds, or a copy. It takes a single scan.
func (c *executionChains) mayReferTo(ctx context.Context, list []*chainLink, where *tree) ([]*chainLink, error) {
	possible := map[*chainLink]bool{}
	ways := append(c.roles.references(), c.roles.rivalReference())
	err := c.eachReferredBy(ctx, ways, list, Or(where.pred(), c.copies()), func(l, t *chainLink) {
		possible[l] = possible[l] || l.fit(t) != fitsNot
	})
	return slices.DeleteFunc(list, func(l *chainLink) bool { return !possible[l] }), err
}

// keep returns the one link that stands for a record from now on. l may be nil.
func (c *executionChains) keep(l *chainLink) (*chainLink, error) {
	if l == nil {
		return nil, nil
	}
	if known := c.byPlace[l.place()]; known != nil {
		return known, nil
	}
	l.kept = true
	c.byPlace[l.place()] = l
	if l.flags != 0 {
		c.amendments = append(c.amendments, l)
		c.unlinked = append(c.unlinked, l)
	}
	if l.flags != 0 || (c.passedOver && c.inScope(l)) {
		c.frontier = append(c.frontier, l)
	}
	return l, c.q.budget.Reserve(2*amendedBytes + int64(len(l.rec)))
}

// keepAmendment is keep for a record that may be an ordinary fill, which it ignores.
func (c *executionChains) keepAmendment(l *chainLink) error {
	if !c.roles.amends(l.rec) {
		return nil
	}
	_, err := c.keep(l)
	return err
}

// linkKept keeps the targets of the amendments that were kept since its last call. Those may be amendments again.
func (c *executionChains) linkKept(ctx context.Context) error {
	list := c.unlinked
	c.unlinked = nil
	err := c.findTargets(ctx, slices.DeleteFunc(slices.Clone(list), func(l *chainLink) bool { return l.resolved }))
	if err != nil {
		return err
	}
	for _, l := range list {
		for _, chosen := range l.choices() {
			if chosen.link, err = c.keep(chosen.link); err != nil {
				return err
			}
		}
		c.splitCancel(l)
		if target := l.target.link; target != nil && !l.isBust() && c.movesTo(l.rec, target.rec) {
			c.moved = true
		}
	}
	return nil
}
