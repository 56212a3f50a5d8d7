package query

import (
	"bytes"
	"context"
	"math"
	"slices"
	"strings"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Some amendments do not name the exec of a fill in their session. Each other way to name a fill costs a scan of one
// field, and is tried only for the amendments that still have no target.

// shortRefMin is the length of the shortest end of an exec that stands for it. 1 is the end of 11 by chance.
const shortRefMin = 4

// A reference is a way in which a record names another.
type reference struct {
	from, to schema.Member // the fields that have the same ID
	accepts  func(l, t *chainLink) bool
	// ending, if not nil, has two further fields: its to ends with at least shortRefMin bytes that are its from.
	ending *reference
	// within, if not nil, returns a condition that holds for the records which the list may name in only this way.
	// In most streams the bounds of every segment contradict it, and the field to is then not read.
	within func(list []*chainLink) Pred
}

// directReference is the usual way. A record that repeats the ID of its target is no target itself, because a
// reference to that ID finds the other one.
func (r *executionRoles) directReference() reference {
	return reference{from: r.ref, to: r.exec, accepts: func(l, t *chainLink) bool {
		return l.session == t.session && !r.repeatsID(t) && !r.isCopy(t.rec)
	}}
}

func (r *executionRoles) repeatsID(t *chainLink) bool {
	return t.flags != 0 && textOf(r.exec, t.rec) == textOf(r.ref, t.rec)
}

// sameDayCopy is the usual way for a fill whose report in the amendment's session is a copy. It is tried before other
// days, on which that session may have had a fill with the same IDs.
func (r *executionRoles) sameDayCopy() reference {
	return reference{from: r.ref, to: r.exec, accepts: func(l, t *chainLink) bool {
		sameSide := l.side == t.side || l.side == shapes.NoSide
		return r.isCopy(t.rec) && l.session == t.session && sameSide && l.fit(t) == fitsOrderAndDay
	}}
}

// indirectReferences returns the other ways, in the order in which they are tried.
func (r *executionRoles) indirectReferences() []reference {
	return []reference{
		// The exec of a copy, or of a fill that came through another gateway.
		{from: r.ref, to: r.exec, accepts: func(l, t *chainLink) bool {
			return r.amendable(t) && (l.session == t.session || r.sameOrderAndDay(l, t))
		}},
		// The ID of a trade capture report, which its fill keeps in ref.
		{from: r.ref, to: r.ref, within: r.captured, accepts: func(l, t *chainLink) bool {
			return t.capture && t.flags == 0 && l.session == t.session
		}},
		// The end of an exec.
		{from: r.order, to: r.order, ending: &reference{from: r.ref, to: r.exec}, within: r.longerThanRefs,
			accepts: func(l, t *chainLink) bool { return l.order != "" && l.session == t.session && r.amendable(t) }},
	}
}

// captured holds for all records of trade capture reports.
func (r *executionRoles) captured([]*chainLink) Pred {
	return Not(Between(r.flags.Name, 0, fixrecord.Capture-1))
}

// longerThanRefs holds for the records whose exec is longer than one of the refs. Any other exec that ends with a ref
// equals it, which the first indirect reference covers.
func (r *executionRoles) longerThanRefs(list []*chainLink) Pred {
	if !isText(r.exec.Kind) || !isText(r.ref.Kind) {
		return Pred{}
	}
	shortest := r.exec.Kind.Size()
	for _, l := range list {
		if len(textOf(r.ref, l.rec)) >= shortRefMin {
			stored := bytes.TrimRight(r.ref.Bytes(l.rec), "\x00")
			shortest = min(shortest, len(stored))
		}
	}
	if shortest == r.exec.Kind.Size() {
		return Or()
	}
	// Words are little-endian, so one that has a further byte is at least this large.
	least := uint64(1) << (8 * (shortest % wordSize))
	return wordIn(r.exec.Index+shortest/wordSize, set{{least, math.MaxUint64}}, false).pred()
}

// references returns all ways in which an amendment can name its target.
func (r *executionRoles) references() []reference {
	return append(r.indirectReferences(), r.directReference())
}

// amendable reports whether a record can be the target of an indirect reference.
func (r *executionRoles) amendable(t *chainLink) bool {
	ownTarget := t.flags != 0 && strings.HasSuffix(textOf(r.exec, t.rec), textOf(r.ref, t.rec))
	return t.flags&shapes.FlagBust == 0 && !ownTarget
}

// sameOrderAndDay reports whether t fits well enough to be the target of an amendment from another session.
func (r *executionRoles) sameOrderAndDay(l, t *chainLink) bool {
	return l.order != "" && l.fit(t) == fitsOrderAndDay && textOf(r.client, l.rec) == textOf(r.client, t.rec)
}

// rivalReference finds the records of other sessions that nothing in an amendment contradicts.
func (r *executionRoles) rivalReference() reference {
	agree := func(x, y string) bool { return x == y || x == "" || y == "" }
	return reference{from: r.ref, to: r.exec, accepts: func(l, t *chainLink) bool {
		sameIDs := agree(l.order, t.order) && agree(textOf(r.client, l.rec), textOf(r.client, t.rec))
		sameSide := l.side == t.side || l.side == shapes.NoSide
		return l.session != t.session && sameIDs && sameSide && r.amendable(t) && l.fit(t) != fitsNot
	}}
}

// findRivals examines the targets of earlier days. A backup gateway may amend a fill that it never sent, and have had
// the same IDs before. No record says which sessions belong together, so a newer fill elsewhere is always a doubt.
func (c *executionChains) findRivals(ctx context.Context, list []*chainLink) error {
	var late []*chainLink
	days, first := map[*choice]uint64{}, int64(math.MaxInt64)
	for _, l := range list {
		known := len(days)
		for _, chosen := range l.choices() {
			if chosen.link != nil && chosen.link.day < l.day {
				days[chosen] = chosen.link.day
				first = min(first, storedBits(c.q.s, chosen.link.rec, c.roles.day.Index))
			}
		}
		if len(days) > known {
			late = append(late, l)
		}
	}
	return c.eachReferred(ctx, c.roles.rivalReference(), late, Gt(c.roles.day.Name, first), func(l, t *chainLink) {
		for _, chosen := range l.choices() {
			day, isLate := days[chosen]
			if !isLate || t.day <= day || chosen == &l.opened && !c.inOpening(&t.tradeRecord) {
				continue
			}
			// The sides of a cancelled trade must stay together.
			if l.sides == nil && c.roles.sameOrderAndDay(l, t) {
				chosen.consider(l, t)
			}
			chosen.ambiguous = true
			l.rivalInScope = l.rivalInScope || c.inScope(t)
		}
	})
}

// copyReference is how a copy names the fill that counts.
func (r *executionRoles) copyReference() reference {
	return reference{from: r.prior, to: r.exec, accepts: func(l, t *chainLink) bool {
		sameLot := t.sym == l.sym || (t.px == l.px && t.qty == l.qty) // a copy may name its instrument otherwise
		return t.flags == 0 && !r.isCopy(t.rec) && t.day == l.day && sameLot && t.side == l.side
	}}
}

// referringTo returns a condition that holds for each amendment that names one of the records in any way.
func (r *executionRoles) referringTo(list []*chainLink) Pred {
	return Or(hasOneOf(r.ref, r.exec, list), hasOneOf(r.ref, r.ref, list), hasOneOf(r.order, r.order, list))
}

// cancelsBothSides reports whether an amendment may cancel two fills: the sides of a trade capture report share
// their IDs.
func (l *chainLink) cancelsBothSides() bool {
	return l.capture && l.side == shapes.NoSide && l.flags&shapes.FlagBust != 0
}

// offerSide makes t a candidate for its side of a cancelled trade. The sides do not compete, because each has its own
// order.
func (l *chainLink) offerSide(t *chainLink) {
	if !l.cancelsBothSides() || t.side != shapes.Buy && t.side != shapes.Sell {
		return
	}
	if l.sides == nil {
		l.sides = make([]choice, 2)
	}
	l.sides[t.side].consider(l, t)
}

// findStraySides searches again for the sides whose best candidate is not of the target's trade. With IDs that restart,
// the cancel's own order on another day fits better than the other side's order.
func (c *executionChains) findStraySides(ctx context.Context, list []*chainLink) error {
	ofTrade := func(l, t *chainLink) bool { return t.day == l.target.link.day && t.sym == l.target.link.sym }
	var cancels, targets []*chainLink
	for _, l := range list {
		strays := func(side choice) bool { return side.link != nil && !ofTrade(l, side.link) }
		if l.target.link != nil && slices.ContainsFunc(l.sides, strays) {
			clear(l.sides)
			cancels = append(cancels, l)
			targets = append(targets, l.target.link)
		}
	}
	return c.eachReferredBy(ctx, c.roles.references(), cancels, c.near(targets), func(l, t *chainLink) {
		if ofTrade(l, t) {
			l.offerSide(t)
		}
	})
}

// findCopiedSides completes the cancels of trades of which one side is a copy. Their search has ended at the other.
func (c *executionChains) findCopiedSides(ctx context.Context, list []*chainLink) error {
	var cancels, targets []*chainLink
	for _, l := range list {
		if l.sides != nil && l.target.link != nil {
			cancels = append(cancels, l)
			targets = append(targets, l.target.link)
		}
	}
	way := reference{from: c.roles.ref, to: c.roles.exec, accepts: func(l, t *chainLink) bool {
		return c.roles.isCopy(t.rec) && l.session == t.session && t.day == l.target.link.day
	}}
	return c.eachReferred(ctx, way, cancels, c.near(targets), (*chainLink).offerSide)
}

// splitCancel makes two busts of a cancel whose trade has two sides.
func (c *executionChains) splitCancel(l *chainLink) {
	if l.sides == nil {
		return
	}
	bought, sold := l.sides[shapes.Buy].link, l.sides[shapes.Sell].link
	if bought == nil || sold == nil || bought.sym != sold.sym || bought.day != sold.day {
		return
	}
	// Where each order counts its own IDs, a fill of another order at another time is another trade.
	strangers := l.order != "" && bought.order != sold.order && schema.Time(bought.rec) != schema.Time(sold.rec)
	if strangers || l.target.link != bought && l.target.link != sold {
		return
	}
	second := *l
	second.rec = slices.Clone(l.rec)
	c.amendments = append(c.amendments, &second)
	for side, bust := range []*chainLink{l, &second} {
		bust.target = l.sides[side]
		if c.inOpening(&bust.target.link.tradeRecord) {
			bust.opened = bust.target
		}
	}
}

// replaceCopies makes the amendments whose target is a copy refer to the fill that counts.
func (c *executionChains) replaceCopies(ctx context.Context, list []*chainLink) error {
	var choices []*choice
	var copies []*chainLink
	withdrawals := map[recordPlace]*chainLink{} // by their fills
	for _, l := range slices.Concat(c.amendments, list) {
		if l.withdraws() && l.target.link != nil {
			withdrawals[l.target.link.place()] = l
		}
	}
	for _, l := range list {
		for _, chosen := range l.choices() {
			if chosen.link != nil && !l.withdraws() && withdrawals[chosen.link.place()] != nil {
				chosen.link = withdrawals[chosen.link.place()] // which names the fill that counts, as a copy does
				choices, copies = append(choices, chosen), append(copies, chosen.link)
				continue
			}
			if chosen.link != nil && c.roles.isCopy(chosen.link.rec) {
				choices = append(choices, chosen)
				copies = append(copies, chosen.link)
			}
		}
	}
	originals := map[*chainLink]*chainLink{}
	err := c.eachReferred(ctx, c.roles.copyReference(), copies, c.onDaysOf(copies), func(l, t *chainLink) {
		if known := originals[l]; known == nil || l.isRatherCopyOf(t, known) {
			originals[l] = t
		}
	})
	for _, chosen := range choices {
		chosen.link = originals[chosen.link]
	}
	return err
}

// withdraws reports whether l is the bust by which a FIX import makes a copy of a stored fill.
func (l *chainLink) withdraws() bool { return l.doubted && l.isBust() }

// isWithdrawalOf reports whether l is such a bust, and has the time of t. Of two such fills, it means the later.
func (l *chainLink) isWithdrawalOf(t, other *chainLink) bool {
	hasTime := func(fill *chainLink) bool { return schema.Time(fill.rec) == schema.Time(l.rec) }
	if !l.withdraws() || !hasTime(t) {
		return false
	}
	return !hasTime(other) || compareByTime(&t.tradeRecord, &other.tradeRecord) > 0
}

// isRatherCopyOf decides between two fills with the ID that the copy l names. A copy has the values of its fill, but
// a router may have given it another order. Among equals, the import has paired it with the first.
func (l *chainLink) isRatherCopyOf(t, other *chainLink) bool {
	hasValues := func(fill *chainLink) bool { return fill.px == l.px && fill.qty == l.qty }
	if hasValues(t) != hasValues(other) {
		return hasValues(t)
	}
	if (t.sym == l.sym) != (other.sym == l.sym) {
		return t.sym == l.sym
	}
	if (t.order == l.order) != (other.order == l.order) {
		return t.order == l.order
	}
	return compareByTime(&t.tradeRecord, &other.tradeRecord) < 0
}

// isCopy reports whether a record is the memo of a fill that another record counts. prior has the exec of that one.
func (r *executionRoles) isCopy(rec []byte) bool {
	return r.kindOf(rec) == shapes.Memo && numberOf(r.flags, rec)&shapes.FlagReplay != 0
}

// isChargedSummary holds for a memo with a fee of a multileg trade: its summary, or a leg where summaries count.
func (r *executionRoles) isChargedSummary(rec []byte) bool {
	return r.kindOf(rec) == shapes.Memo && numberOf(r.flags, rec)&fixrecord.Charged != 0 && !r.isCopy(rec)
}
