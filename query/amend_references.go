package query

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// Some amendments do not name the exec of a fill in their session. Each other way to name a fill costs a scan of one
// field, and is tried only for the amendments that still have no target.

// shortRefMin is the length of the shortest end of an exec that stands for it. 1 is the end of 11 by chance.
const shortRefMin = 4

// captureFlag is the bit of shapes.FlagsVenue with which a FIX import marks the records of trade capture reports.
const captureFlag = 1 << 16

// candidates returns the records that an amendment may refer to.
func (c *executionChains) candidates(l *chainLink) []*chainLink {
	return append(slices.Clip(c.targets[c.key(c.roles.ref, l.rec)]), l.indirect...)
}

// prefersSide reports whether x and not y has the side of an amendment. The sides of a trade capture report share
// their IDs.
func (l *chainLink) prefersSide(x, y *chainLink) bool {
	return l.capture && x.side == l.side && y.side != l.side
}

// splitCancels makes two busts of a cancel that names no side of a trade with two, and reports whether there was one.
func (c *executionChains) splitCancels() (split bool) {
	always := func(*tradeRecord) bool { return true }
	for _, l := range c.amendments {
		if !l.capture || l.side != shapes.NoSide || l.flags&shapes.FlagBust == 0 {
			continue
		}
		buy, sell := *l, *l
		buy.side, sell.side = shapes.Buy, shapes.Sell
		bought, _ := c.target(&buy, always)
		sold, _ := c.target(&sell, always)
		if bought != nil && sold != nil && bought.side != sold.side && bought.day == sold.day {
			l.side, sell.rec = shapes.Buy, slices.Clone(l.rec)
			c.amendments = append(c.amendments, &sell)
			split = true
		}
	}
	return split
}

// dropRepeats leaves one edit for the record of a cancel that was split.
func (e *tradeEdits) dropRepeats() {
	for i, list := range e.lists {
		slices.SortFunc(list, func(x, y tradeEdit) int { return cmp.Compare(x.seq, y.seq) })
		e.lists[i] = slices.CompactFunc(list, func(x, y tradeEdit) bool { return x.seq == y.seq })
		e.count -= len(list) - len(e.lists[i])
	}
}

// findIndirectTargets sets the field indirect of the amendments.
func (c *executionChains) findIndirectTargets(ctx context.Context) error {
	r := c.roles
	refOf := func(l *chainLink) string { return textOf(r.ref, l.rec) }
	sameSession := func(l, t *chainLink) bool { return numberOf(r.session, l.rec) == numberOf(r.session, t.rec) }
	sameOrder := func(l, t *chainLink) bool {
		return l.order != "" && l.fit(t) == fitsOrderAndDay && textOf(r.client, l.rec) == textOf(r.client, t.rec)
	}
	searches := []struct {
		field   schema.Member
		id      func(l *chainLink) string
		accepts func(l, t *chainLink) bool
	}{
		// The exec of a copy, or of a fill that came through another gateway.
		{r.exec, refOf, func(l, t *chainLink) bool { return sameSession(l, t) || sameOrder(l, t) }},
		// The ID of a trade capture report, which its fill keeps in ref.
		{r.ref, refOf, func(l, t *chainLink) bool { return t.capture && t.flags == 0 && sameSession(l, t) }},
		// The end of an exec.
		{r.order, func(l *chainLink) string { return l.order }, func(l, t *chainLink) bool {
			ref := refOf(l)
			return len(ref) >= shortRefMin && sameSession(l, t) && strings.HasSuffix(textOf(r.exec, t.rec), ref)
		}},
	}
	var copies []*chainLink
	for _, s := range searches {
		open := slices.DeleteFunc(slices.Clone(c.amendments), c.hasTarget)
		err := c.search(ctx, s.field, open, s.id, func(l, t *chainLink) {
			if t.flags&shapes.FlagBust != 0 || c.repeatsRef(t) || l.fit(t) == fitsNot || !s.accepts(l, t) {
				return
			}
			if slices.Contains(c.candidates(l), t) {
				return
			}
			l.indirect = append(l.indirect, t)
			if r.isCopy(t.rec) {
				copies = append(copies, t)
			}
		})
		if err != nil {
			return err
		}
	}
	return c.findOriginals(ctx, copies)
}

// hasTarget reports whether a record fits an amendment in more than its ID, which may be that of an older day.
func (c *executionChains) hasTarget(l *chainLink) bool {
	fits := func(t *chainLink) bool { return l.fit(t) > fitsOnlyID }
	return slices.ContainsFunc(c.candidates(l), fits)
}

// repeatsRef reports whether an amendment's own exec ends with its ref, so that it would be its own target.
func (c *executionChains) repeatsRef(l *chainLink) bool {
	return l.flags != 0 && strings.HasSuffix(textOf(c.roles.exec, l.rec), textOf(c.roles.ref, l.rec))
}

// findOriginals sets the field original of copies.
func (c *executionChains) findOriginals(ctx context.Context, copies []*chainLink) error {
	priorOf := func(l *chainLink) string { return textOf(c.roles.prior, l.rec) }
	return c.search(ctx, c.roles.exec, copies, priorOf, func(l, t *chainLink) {
		same := t.flags == 0 && !c.roles.isCopy(t.rec) && t.day == l.day && t.sym == l.sym && t.side == l.side
		if same && (l.original == nil || t.order == l.order) {
			l.original = t
		}
	})
}

// search calls found for each of some links with each trade or copy that has the link's id in a field.
func (c *executionChains) search(ctx context.Context, field schema.Member, links []*chainLink,
	id func(*chainLink) string, found func(l, t *chainLink)) error {
	if len(links) == 0 || !field.Kind.IsID() {
		return nil
	}
	var ids []tradeKey
	byID, stored := map[tradeKey][]*chainLink{}, make([]byte, field.Kind.Size())
	for _, l := range links {
		if text := id(l); text != "" && field.PutID(stored, []byte(text)) == nil {
			ids = append(ids, tradeKey(stored))
			byID[tradeKey(stored)] = append(byID[tradeKey(stored)], l)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	scanner := &amender{q: c.q, to: c.to, trade: field}
	sieve, rec := newIDSieve(ids, wordCount(field.Kind)), make([]byte, c.q.s.Width())
	for i, v := range c.q.snapshots() {
		records := c.recordReader()
		err := scanner.eachCandidate(ctx, v, sieve, func(b *block, row int) error {
			if err := records.record(rec, b, row); err != nil {
				return err
			}
			wanting := byID[tradeKey(field.Bytes(rec))]
			if len(wanting) == 0 || c.roles.kindOf(rec) != shapes.Execute && !c.roles.isCopy(rec) {
				return nil
			}
			t, err := c.linkOnce(recordPlace{i, stream.Seq(b.g.SeqAt(row))}, rec)
			for _, l := range wanting {
				found(l, t)
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// isCopy reports whether a record is the memo of a fill that another record counts. prior has the exec of that one.
func (r *executionRoles) isCopy(rec []byte) bool {
	return r.kindOf(rec) == shapes.Memo && numberOf(r.flags, rec)&shapes.FlagReplay != 0
}
