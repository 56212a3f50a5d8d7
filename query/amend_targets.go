package query

import (
	"context"
	"math/bits"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// ExecIDs may restart every day, so a reference can have a namesake on each day of the history. All these records have
// the exec E1, in the session of a bust of Tuesday noon that has the ref E1, the order O1, and 7 ACME at 12:
//
//	   day      time   order  record           fit
//	1  Tuesday  09:00  O1     7 ACME at 12     fitsOrderAndDay
//	2  Monday   09:00  O1     7 ACME at 12     fitsOrder
//	3  Tuesday  09:00  O2     7 ACME at 12     fitsDay: O1 may have replaced O2
//	4  Tuesday  13:00  O1     7 ACME at 12     fitsDespiteRecord: it is later than the bust, but clocks differ
//	5  Monday   09:00  O2     7 ACME at 12     fitsOnlyID
//	6  Monday   09:00  O1     100 ACME at 10   fitsDespiteValues: only if it was corrected to the bust's values
//	7  Tuesday  13:00  O2     7 ACME at 12     the same: O1 may have replaced O2
//
// The bust voids the first of them that exists, and keeps only its best candidate during the search. Its own day is
// searched first, because nothing fits better than the same order there.

// How well a record with the right ID fits an amendment, from worst to best.
const (
	fitsNot           = iota
	fitsDespiteValues // see executionChains.ruleOutBusts
	fitsOnlyID
	fitsDespiteRecord
	fitsDay
	fitsOrder
	fitsOrderAndDay
)

// fit returns how well t fits the amendment l.
func (l *chainLink) fit(t *chainLink) int {
	sameOrder, sameDay := t.order == l.order, t.day == l.day
	isUnusual := !l.canFollow(t)
	switch {
	case isUnusual && !l.orderVouchesFor(t) && !l.dayVouchesFor(t):
		return fitsNot
	case l.doubtsValuesOf(t):
		return fitsDespiteValues
	case isUnusual:
		return fitsDespiteRecord
	case sameOrder && sameDay:
		return fitsOrderAndDay
	case sameOrder:
		return fitsOrder
	case sameDay:
		return fitsDay
	}
	return fitsOnlyID
}

// doubtsValuesOf reports whether the values of a bust speak against t. Where they are those of a correction, they speak
// for the records that it can have corrected, and against those of later days.
func (l *chainLink) doubtsValuesOf(t *chainLink) bool {
	if !l.contradicts(t) {
		return false
	}
	if l.correction == nil {
		return t.day < l.day
	}
	return t.day > l.correction.day || t.order != l.order
}

// findCorrected searches again for the busts that quote a correction of their order, and have no sure target.
func (c *executionChains) findCorrected(ctx context.Context, list []*chainLink) error {
	busts := slices.DeleteFunc(slices.Clone(list), func(l *chainLink) bool {
		t := l.target.link
		if t == nil || !l.isBust() || l.qty == 0 || l.order == "" {
			return true
		}
		return l.target.fit >= fitsOrder && !l.contradicts(t)
	})
	way := reference{from: c.roles.order, to: c.roles.order, accepts: func(l, t *chainLink) bool {
		return t.flags != 0 && l.session == t.session && l.canFollow(t) && l.quotes(t)
	}}
	err := c.eachReferred(ctx, way, busts, c.flagged(), func(l, t *chainLink) {
		if l.correction == nil || t.day > l.correction.day {
			l.correction = t
		}
	})
	if err != nil {
		return err
	}
	busts = slices.DeleteFunc(busts, func(l *chainLink) bool {
		return l.correction == nil || (l.correction.day >= l.day && l.target.fit == fitsOrderAndDay)
	})
	for _, l := range busts {
		l.target, l.opened, l.sides = choice{}, choice{}, nil
	}
	return c.eachReferred(ctx, c.roles.directReference(), busts, Pred{}, c.offer)
}

// canFollow reports whether t is what an amendment usually refers to: no bust, not later, and of its instrument.
func (l *chainLink) canFollow(t *chainLink) bool {
	isLater := schema.Time(t.rec) > schema.Time(l.rec)
	sameSymbol := t.sym == l.sym || l.fitsAnySymbol()
	return !t.isBust() && !isLater && sameSymbol
}

// orderVouchesFor reports whether t is of the amendment's order. OrderIDs may restart too, so on an earlier day the
// symbol must confirm it, unless the amendment may lack some of its terms.
func (l *chainLink) orderVouchesFor(t *chainLink) bool {
	if l.order == "" || t.order != l.order {
		return false
	}
	if t.day < l.day {
		return t.sym == l.sym || l.vague
	}
	return t.day == l.day
}

// dayVouchesFor reports whether t is a fill of the amendment's day and symbol. An ExecID is unique within a day, and
// many amendments have the time of their trade, by another clock or with fewer digits than the fill has.
func (l *chainLink) dayVouchesFor(t *chainLink) bool {
	leavesSymbolToOrder := l.isBust() && l.sym == 0 && l.order != "" && l.order == t.order
	return t.flags == 0 && t.day == l.day && (t.sym == l.sym || leavesSymbolToOrder)
}

func (l *chainLink) isBust() bool { return l.flags&shapes.FlagBust != 0 }

// contradicts reports whether l is a bust that states both another price and another quantity than t has. Many busts
// carry 0, and a correction is there to have other values.
func (l *chainLink) contradicts(t *chainLink) bool {
	statesValues := l.isBust() && l.px != 0 && l.qty != 0
	return statesValues && !t.isBust() && l.px != t.px && l.qty != t.qty
}

// quotes reports whether l is a bust that states the price and the quantity of t.
func (l *chainLink) quotes(t *chainLink) bool {
	return l.isBust() && l.qty != 0 && l.px == t.px && l.qty == t.qty
}

// prefers decides between two records that fit equally well. Of the sides of a captured trade, an amendment prefers its
// own. Of the fills that share an ID, a bust prefers the one that it quotes.
func (l *chainLink) prefers(x, y *chainLink) bool {
	if l.withdraws() {
		return l.isWithdrawalOf(x, y)
	}
	if l.capture && (x.side == l.side) != (y.side == l.side) {
		return x.side == l.side
	}
	return l.quotes(x) && !l.quotes(y)
}

// fitsAnySymbol reports whether an amendment is a cancel of a captured trade that names no instrument.
func (l *chainLink) fitsAnySymbol() bool { return l.capture && l.sym == 0 }

// A choice is the best target so far. It is ambiguous if only time decided it, or if the record contradicts the
// amendment. Another order is the one that was replaced, but on another day and with other values it may also be a
// stranger with the ID of a fill from a day that the stream lacks.
type choice struct {
	link      *chainLink
	fit       int
	ambiguous bool
}

// choices returns all targets that an amendment keeps.
func (l *chainLink) choices() []*choice {
	all := []*choice{&l.target, &l.opened}
	for i := range l.sides {
		all = append(all, &l.sides[i])
	}
	return all
}

// consider offers t as the target of l.
func (c *choice) consider(l, t *chainLink) {
	fit := l.fit(t)
	if fit == fitsNot || fit < c.fit {
		return
	}
	if fit > c.fit || l.prefers(t, c.link) {
		otherOrder := t.order != l.order && t.order != "" && l.order != ""
		keepsValue := l.side == t.side && (l.px == t.px || l.qty == t.qty)
		mayBeStranger := otherOrder && t.day != l.day && !l.quotes(t) && !keepsValue
		*c = choice{link: t, fit: fit, ambiguous: mayBeStranger || (!l.canFollow(t) && !l.dayVouchesFor(t))}
		return
	}
	if t.place() == c.link.place() || l.prefers(c.link, t) {
		return
	}
	c.ambiguous = true
	if compareByTime(&t.tradeRecord, &c.link.tradeRecord) > 0 {
		c.link = t
	}
}

// offer makes t a candidate for each of the targets of l.
func (c *executionChains) offer(l, t *chainLink) {
	l.target.consider(l, t)
	if l.quotes(t) && l.fit(t) == fitsOrderAndDay && c.inScope(t) {
		l.rivalInScope = true
	}
	if c.inOpening(&t.tradeRecord) {
		l.opened.consider(l, t)
	}
	l.offerSide(t)
}

// findTargets sets the targets of amendments.
func (c *executionChains) findTargets(ctx context.Context, list []*chainLink) error {
	direct, near := c.roles.directReference(), c.near(list)
	if err := c.eachReferred(ctx, direct, list, near, c.offer); err != nil {
		return err
	}
	settled := func(l *chainLink) bool {
		return l.target.fit == fitsOrderAndDay && (!c.inOpening(&l.tradeRecord) || l.opened.fit == fitsOrderAndDay)
	}
	open := slices.DeleteFunc(slices.Clone(list), settled)
	if err := c.eachReferred(ctx, c.roles.sameDayCopy(), open, near, c.offer); err != nil {
		return err
	}
	open = slices.DeleteFunc(open, settled)
	if err := c.eachReferred(ctx, direct, open, Not(near), c.offer); err != nil {
		return err
	}
	if err := c.findCorrected(ctx, list); err != nil {
		return err
	}
	open = slices.Clone(list)
	for _, way := range c.roles.indirectReferences() {
		// A record that fits only in its ID may be of an older day.
		open = slices.DeleteFunc(open, func(l *chainLink) bool { return l.target.fit > fitsOnlyID })
		if err := c.eachReferred(ctx, way, open, Pred{}, c.offer); err != nil {
			return err
		}
	}
	if err := c.findStraySides(ctx, list); err != nil {
		return err
	}
	if err := c.findRivals(ctx, list); err != nil {
		return err
	}
	if err := c.findCopiedSides(ctx, list); err != nil {
		return err
	}
	return c.replaceCopies(ctx, list)
}

// near returns the condition that a record has one of the days and one of the symbols of some records.
func (c *executionChains) near(list []*chainLink) Pred {
	var symbols []int64
	for _, l := range list {
		symbols = append(symbols, storedBits(c.q.s, l.rec, c.roles.sym.Index))
	}
	near := c.onDaysOf(list)
	if c.roles.sym.Name == "" || slices.ContainsFunc(list, (*chainLink).fitsAnySymbol) {
		return near
	}
	return And(near, In(c.roles.sym.Name, symbols...))
}

func (c *executionChains) onDaysOf(list []*chainLink) Pred {
	var days []int64
	for _, l := range list {
		days = append(days, storedBits(c.q.s, l.rec, c.roles.day.Index))
	}
	return In(c.roles.day.Name, days...)
}

// eachReferred visits each pair of a listed record and one that it names, and that satisfies a condition. Of
// very many pairs with one ID, it visits those that can matter: see amend_crowds.go.
func (c *executionChains) eachReferred(ctx context.Context, way reference, list []*chainLink, where Pred,
	visit func(l, t *chainLink)) error {
	return c.eachReferredBy(ctx, []reference{way}, list, where, visit)
}

// eachReferredBy is eachReferred for several ways in one scan.
func (c *executionChains) eachReferredBy(ctx context.Context, ways []reference, list []*chainLink, where Pred,
	visit func(l, t *chainLink)) error {
	if len(list) == 0 {
		return nil
	}
	var named []Pred
	var leads []lead
	led := true
	referring := make([]referrers, len(ways))
	for i, way := range ways {
		referring[i] = newReferrers(way, list)
		same := slices.IndexFunc(ways[:i], func(r reference) bool { return r.from == way.from && r.to == way.to })
		if same >= 0 && ways[same].within == nil {
			continue
		}
		ids := idsFor(way.to, way.from, list)
		var within Pred
		if way.within != nil {
			within = way.within(list)
		}
		bound, err := bindStored(c.q.s, within)
		if err != nil {
			return err
		}
		if len(ids) == 0 {
			continue
		}
		l, known := c.leadFor(way.to.Name, ids)
		l.within, led = bound, led && known
		named, leads = append(named, And(within, l.condition(ids))), append(leads, l)
	}
	if !led {
		leads = nil
	}
	var held int64
	defer func() { c.q.budget.Release(held) }()
	err := c.eachExecution(ctx, And(where, Or(named...)), func(t *chainLink) error {
		c.compared++
		isHeld := false
		for i := range referring {
			isHeld = referring[i].offer(t, visit) || isHeld
		}
		if isHeld {
			size := 2*amendedBytes + int64(len(t.rec))
			if err := c.q.budget.Reserve(size); err != nil {
				return err
			}
			held += size
		}
		return ctx.Err()
	}, leads...)
	if err != nil {
		return err
	}
	for _, r := range referring {
		for _, all := range r.crowds {
			c.eachNeighbor(all, func(l, t *chainLink) {
				if r.way.accepts(l, t) {
					visit(l, t)
				}
			})
		}
	}
	return ctx.Err()
}

// referrers has some records by the ID with which they refer to others in one way.
type referrers struct {
	way     reference
	byID    map[referredID]*crowd
	crowds  []*crowd // those that hold records
	endings uint64   // bit n-1 is set if a referredID has an ending of n bytes
}

// A referredID has an ending only for reference.ending. Without it, each fill of an order would be compared with each
// amendment of that order.
type referredID struct{ id, ending string }

func newReferrers(way reference, list []*chainLink) referrers {
	r := referrers{way: way, byID: make(map[referredID]*crowd, len(list))}
	for _, l := range list {
		key := referredID{id: textOf(way.from, l.rec)}
		if key.id == "" {
			continue
		}
		if way.ending != nil {
			key.ending = textOf(way.ending.from, l.rec)
			if len(key.ending) < shortRefMin || len(key.ending) > idSizeMax {
				continue
			}
			r.endings |= 1 << (len(key.ending) - 1)
		}
		all := r.byID[key]
		if all == nil {
			all = &crowd{}
			r.byID[key] = all
		}
		all.amendments = append(all.amendments, l)
	}
	return r
}

// offer visits the records that name t. If they are too many, it holds t for eachNeighbor instead, and reports that.
func (r *referrers) offer(t *chainLink, visit func(l, t *chainLink)) (isHeld bool) {
	offerTo := func(all *crowd) {
		switch {
		case all == nil:
		case len(all.amendments) > crowdedAbove:
			if all.named == nil {
				r.crowds = append(r.crowds, all)
			}
			all.named, isHeld = append(all.named, t), true
		default:
			for _, l := range all.amendments {
				if r.way.accepts(l, t) {
					visit(l, t)
				}
			}
		}
	}
	id := textOf(r.way.to, t.rec)
	if r.way.ending == nil {
		offerTo(r.byID[referredID{id: id}])
		return isHeld
	}
	whole := textOf(r.way.ending.to, t.rec)
	for rest := r.endings; rest != 0; rest &= rest - 1 {
		if size := bits.TrailingZeros64(rest) + 1; size <= len(whole) {
			offerTo(r.byID[referredID{id, whole[len(whole)-size:]}])
		}
	}
	return isHeld
}

// hasOneOf returns the condition that a field has an ID that one of the records has in the field source.
func hasOneOf(field, source schema.Member, list []*chainLink) Pred {
	ids := idsFor(field, source, list)
	if len(ids) == 0 {
		return Or()
	}
	return In(field.Name, ids...)
}

// idsFor returns the IDs that some records have in the field source, as far as a field can hold them.
func idsFor(field, source schema.Member, list []*chainLink) (ids []string) {
	for _, l := range list {
		if id := textOf(source, l.rec); id != "" && field.Kind.IsID() && fitsID(field, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
