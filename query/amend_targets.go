package query

import (
	"cmp"
	"context"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// ExecIDs may restart every day, so a reference can have a namesake on each day of the history. Each amendment keeps
// only its best candidate. Its own day is searched first, because nothing fits better than the same order there.

// How well a record with the right ID fits an amendment, from worst to best.
const (
	fitsNot = iota
	fitsOnlyID
	fitsDespiteRecord // the order is the same, but the record is later, of another symbol, or a bust
	fitsDay
	fitsOrder
	fitsOrderAndDay
)

func (l *chainLink) fit(t *chainLink) int {
	order, day := t.order == l.order, t.day == l.day
	otherSymbol := t.sym != l.sym && !l.fitsAnySymbol()
	if schema.Time(t.rec) > schema.Time(l.rec) || otherSymbol || t.flags&shapes.FlagBust != 0 {
		if order && l.order != "" && (day || t.day < l.day && (t.sym == l.sym || l.vague)) {
			return fitsDespiteRecord
		}
		return fitsNot
	}
	switch {
	case order && day:
		return fitsOrderAndDay
	case order:
		return fitsOrder
	case day:
		return fitsDay
	}
	return fitsOnlyID
}

// fitsAnySymbol reports whether an amendment is a cancel of a captured trade that names no instrument.
func (l *chainLink) fitsAnySymbol() bool { return l.capture && l.sym == 0 }

// A choice is the best target so far. It is ambiguous if only time decided it, or if the record contradicts the
// amendment. Another order may be the one that was replaced, but also a stranger with the ID of a fill from a day
// that the stream lacks.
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

// consider offers t as the target of l. Of the two sides of a captured trade, that of l is preferred.
func (c *choice) consider(l, t *chainLink) {
	prefers := func(x, y *chainLink) bool { return l.capture && x.side == l.side && y.side != l.side }
	switch fit := l.fit(t); {
	case fit == fitsNot:
	case fit == c.fit && (t.place() == c.link.place() || prefers(c.link, t)):
	case fit > c.fit, fit == c.fit && prefers(t, c.link):
		otherOrder := t.order != l.order && t.order != "" && l.order != ""
		*c = choice{link: t, fit: fit, ambiguous: fit == fitsDespiteRecord || otherOrder}
	case fit == c.fit:
		c.ambiguous = true
		if compareByTime(&t.tradeRecord, &c.link.tradeRecord) > 0 {
			c.link = t
		}
	}
}

// offer makes t a candidate for each of the targets of l.
func (c *executionChains) offer(l, t *chainLink) {
	l.target.consider(l, t)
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
	var days, symbols []int64
	for _, l := range list {
		days = append(days, storedBits(c.q.s, l.rec, c.roles.day.Index))
		symbols = append(symbols, storedBits(c.q.s, l.rec, c.roles.sym.Index))
	}
	near := In(c.roles.day.Name, days...)
	if c.roles.sym.Name == "" || slices.ContainsFunc(list, (*chainLink).fitsAnySymbol) {
		return near
	}
	return And(near, In(c.roles.sym.Name, symbols...))
}

// eachReferred visits each pair of a listed record and one that it names, and that satisfies a condition.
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
	referring := make([]map[string][]*chainLink, len(ways))
	for i, way := range ways {
		same := slices.IndexFunc(ways[:i], func(r reference) bool { return r.from == way.from && r.to == way.to })
		if same >= 0 && ways[same].within == nil {
			referring[i] = referring[same]
			continue
		}
		wanted := hasOneOf(way.to, way.from, list)
		if way.within != nil {
			wanted = And(way.within(list), wanted)
		}
		named = append(named, wanted)
		referring[i] = linksByID(way.from, list)
	}
	return c.eachExecution(ctx, And(where, Or(named...)), func(t *chainLink) error {
		for i, way := range ways {
			for _, l := range referring[i][textOf(way.to, t.rec)] {
				if way.accepts(l, t) {
					visit(l, t)
				}
			}
		}
		return ctx.Err()
	})
}

// linksByID groups the records that have an ID in a field.
func linksByID(field schema.Member, list []*chainLink) map[string][]*chainLink {
	links := make(map[string][]*chainLink, len(list))
	for _, l := range list {
		if id := textOf(field, l.rec); id != "" {
			links[id] = append(links[id], l)
		}
	}
	return links
}

// hasOneOf returns the condition that a field has an ID that one of the records has in the field source.
func hasOneOf(field, source schema.Member, list []*chainLink) Pred {
	var ids []string
	for _, l := range list {
		if id := textOf(source, l.rec); id != "" && field.Kind.IsID() && fitsID(field, id) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return Or()
	}
	return In(field.Name, ids...)
}

// eachExecution visits the fills, copies and amendments for which a condition holds. It skips gaps, which the query
// reports.
func (c *executionChains) eachExecution(ctx context.Context, where Pred, visit func(*chainLink) error) error {
	t, err := bindPred(c.q.s, where)
	if err != nil || t == never {
		return err
	}
	w := workerPool.Get().(*worker)
	defer w.finish()
	for i, v := range c.q.snapshots() {
		w.cursor.reset(ctx, c.q.s, t)
		read := c.linkReader(i, visit)
		var failed error
		take := func(sel []uint32, n int) {
			for k := 0; k < n && failed == nil; k++ {
				failed = read(w.b, w.b.lo+selectedAt(sel, k))
			}
		}
		way := &walk{window: rowsWindow, stretch: true, missing: ignoreGap, threads: c.q.preselector(), spreadIDs: true}
		err := w.eachIn(v, uint64(v.Oldest()), c.end(i), way, take, func() bool { return failed == nil })
		if err != nil || failed != nil {
			return cmp.Or(err, failed)
		}
	}
	return nil
}

// linkReader returns a function that passes a record of a snapshot to visit, unless it is an order event.
func (c *executionChains) linkReader(snapshot int, visit func(*chainLink) error) func(b *block, row int) error {
	records, rec := c.recordReader(), make([]byte, c.q.s.Width())
	return func(b *block, row int) error {
		at := recordPlace{snapshot, stream.Seq(b.g.SeqAt(row))}
		if known := c.byPlace[at]; known != nil {
			return visit(known)
		}
		if err := records.record(rec, b, row); err != nil {
			return err
		}
		if c.roles.kindOf(rec) != shapes.Execute && !c.roles.isCopy(rec) {
			return nil
		}
		return visit(c.link(at, rec))
	}
}
