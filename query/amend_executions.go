package query

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// An amendment of an execution has an ID of its own, and names its target in ref. The target may be another
// amendment, and may be stored anywhere, because logs are imported in any order. So all amendments are read first,
// then all records that they may refer to, and each chain is followed to its fill in memory.

// A recordPlace identifies a record among several snapshots.
type recordPlace struct {
	stream int
	seq    stream.Seq
}

func (r *tradeRecord) place() recordPlace { return recordPlace{r.stream, r.seq} }

// compareByTime orders records as a merge of their snapshots would if each were sorted.
func compareByTime(x, y *tradeRecord) int {
	return cmp.Or(cmp.Compare(schema.Time(x.rec), schema.Time(y.rec)), cmp.Compare(x.stream, y.stream),
		cmp.Compare(x.seq, y.seq))
}

// An executionKey is what a reference must agree in with its target.
type executionKey struct {
	exec    string
	session uint64
}

// A chainLink is a fill or an amendment.
type chainLink struct {
	tradeRecord
	order    string
	day, sym uint64
	side     shapes.Side
	capture  bool // it comes from a trade capture report

	indirect []*chainLink // of an amendment: further targets, which findIndirectTargets finds
	original *chainLink   // of a copy: the fill that counts
}

// executionChains finds the fills of amendments.
type executionChains struct {
	*amender
	amendments []*chainLink // by time
	byPlace    map[recordPlace]*chainLink
	targets    map[executionKey][]*chainLink // for each key that an amendment refers to
}

// A chainEnd is where an amendment's chain leads. fill is nil if the chain breaks off or is a cycle.
type chainEnd struct {
	fill      *chainLink
	ambiguous bool
	parent    *chainLink // what the amendment refers to
	latest    *chainLink // among the amendment and those between it and the fill
	length    int
}

// compareAmendments orders amendments by their own records. Nothing amends a busted fill, so a bust wins a tie.
func compareAmendments(x, y *chainLink) int {
	return cmp.Or(cmp.Compare(schema.Time(x.rec), schema.Time(y.rec)),
		cmp.Compare(x.flags&shapes.FlagBust, y.flags&shapes.FlagBust), compareByTime(&x.tradeRecord, &y.tradeRecord))
}

// compareEnds orders the amendments of a fill. Each follows the one that it refers to, whatever their times: many
// senders give an amendment the time of the trade.
func compareEnds(x, y chainEnd) int {
	return cmp.Or(compareAmendments(x.latest, y.latest), cmp.Compare(x.length, y.length))
}

// amendExecutions records the edits for a stream of executions.
func (a *amender) amendExecutions(ctx context.Context, fields []string) error {
	if err := a.q.checkRetired("exec", "ref", "kind", "session", "day", "sym", "order"); err != nil {
		return err
	}
	r := a.q.executionRoles()
	if err := a.q.refuseIDs(r.sym.Name); err != nil {
		return err
	}
	a.roles, a.trade = r, r.exec
	fields = append(slices.Clip(fields), r.exec.Name, r.ref.Name, r.kind.Name, r.day.Name, r.order.Name, r.sym.Name,
		r.prior.Name, r.client.Name, a.q.role("side").Name)
	if err := a.bind(fields, "session"); err != nil {
		return err
	}
	c := &executionChains{amender: a, byPlace: map[recordPlace]*chainLink{}, targets: map[executionKey][]*chainLink{}}
	if err := c.findAmendments(ctx); err != nil || len(c.amendments) == 0 {
		return err
	}
	if err := c.findTargets(ctx); err != nil {
		return err
	}
	if err := c.findIndirectTargets(ctx); err != nil {
		return err
	}
	split := c.splitCancels()
	ends, err := c.follow(ctx, func(*tradeRecord) bool { return true })
	if err != nil {
		return err
	}
	if err := c.checkOpened(ctx, ends); err != nil {
		return err
	}
	if err := c.applyAll(ends); err != nil || !split {
		return err
	}
	a.edits.dropRepeats()
	return nil
}

func (c *executionChains) key(id schema.Member, rec []byte) executionKey {
	return executionKey{textOf(id, rec), numberOf(c.roles.session, rec)}
}

// link returns a copy of a record.
func (c *executionChains) link(at recordPlace, rec []byte) (*chainLink, error) {
	r := tradeRecord{rec: slices.Clone(rec), stream: at.stream, seq: at.seq,
		flags: storedBits(c.q.s, rec, c.flags) & amendmentBits}
	l := &chainLink{tradeRecord: r, order: c.roles.orderOf(rec), day: numberOf(c.roles.day, rec),
		sym: numberOf(c.roles.sym, rec), side: shapes.Side(numberOf(c.q.role("side"), rec)),
		capture: numberOf(c.roles.flags, rec)&captureFlag != 0}
	return l, c.q.budget.Reserve(2*amendedBytes + int64(len(rec)))
}

// linkOnce returns the same link each time for a record.
func (c *executionChains) linkOnce(at recordPlace, rec []byte) (*chainLink, error) {
	if l := c.byPlace[at]; l != nil {
		return l, nil
	}
	l, err := c.link(at, rec)
	c.byPlace[at] = l
	return l, err
}

func (c *executionChains) findAmendments(ctx context.Context) error {
	rec := make([]byte, c.q.s.Width())
	for i, v := range c.q.snapshots() {
		records := c.recordReader()
		err := c.q.eachFlagged(ctx, v, always, 0, c.to, func(b *block, row int) error {
			if err := records.record(rec, b, row); err != nil || !c.roles.amends(rec) {
				return err
			}
			l, err := c.link(recordPlace{i, stream.Seq(b.g.SeqAt(row))}, rec)
			c.amendments, c.byPlace[l.place()] = append(c.amendments, l), l
			return err
		})
		if err != nil {
			return err
		}
	}
	slices.SortFunc(c.amendments, compareAmendments)
	return nil
}

func (c *executionChains) findTargets(ctx context.Context) error {
	var ids []tradeKey
	stored := make([]byte, c.trade.Kind.Size())
	for _, l := range c.amendments {
		key := c.key(c.roles.ref, l.rec)
		// A reference that does not fit the field exec has no target.
		if key.exec != "" && c.trade.PutID(stored, []byte(key.exec)) == nil {
			c.targets[key], ids = nil, append(ids, tradeKey(stored))
		}
	}
	sieve, rec := newIDSieve(ids, wordCount(c.trade.Kind)), make([]byte, c.q.s.Width())
	for i, v := range c.q.snapshots() {
		records := c.recordReader()
		err := c.eachCandidate(ctx, v, sieve, func(b *block, row int) error {
			if err := records.record(rec, b, row); err != nil {
				return err
			}
			return c.keepTarget(recordPlace{i, stream.Seq(b.g.SeqAt(row))}, rec)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *executionChains) keepTarget(at recordPlace, rec []byte) error {
	key := c.key(c.trade, rec)
	list, wanted := c.targets[key]
	if !wanted || c.roles.kindOf(rec) != shapes.Execute {
		return nil
	}
	l, err := c.linkOnce(at, rec)
	if l.flags != 0 && key == c.key(c.roles.ref, rec) {
		return err // it repeats the ID of its target, which a reference to that ID finds directly
	}
	c.targets[key] = append(list, l)
	return err
}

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
	otherSymbol := t.sym != l.sym && (l.sym != 0 || !l.capture) // such a cancel may name no instrument
	if schema.Time(t.rec) > schema.Time(l.rec) || otherSymbol || t.flags&shapes.FlagBust != 0 {
		if order && l.order != "" && (day || t.day < l.day && t.sym == l.sym) {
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

// target returns the visible record that an amendment refers to, or nil. The choice is ambiguous if only time
// decided it, or if the record contradicts the amendment. Another order may be the one that was replaced, but also a
// stranger with the ID of a fill from a day that the stream lacks.
func (c *executionChains) target(l *chainLink, visible func(*tradeRecord) bool) (best *chainLink, ambiguous bool) {
	bestFit := fitsNot
	for _, t := range c.candidates(l) {
		switch fit := l.fit(t); {
		case fit == fitsNot || !visible(&t.tradeRecord):
		case fit == bestFit && l.prefersSide(best, t):
		case fit > bestFit, fit == bestFit && l.prefersSide(t, best):
			best, bestFit = t, fit
			ambiguous = fit == fitsDespiteRecord || t.order != l.order && t.order != "" && l.order != ""
		case fit == bestFit:
			ambiguous = true
			if compareByTime(&t.tradeRecord, &best.tradeRecord) > 0 {
				best = t
			}
		}
	}
	if best != nil && c.roles.isCopy(best.rec) {
		best = best.original
	}
	return best, ambiguous
}

// follow returns the end of each amendment's chain among the visible records. It visits each link once.
func (c *executionChains) follow(ctx context.Context,
	visible func(*tradeRecord) bool) (map[*chainLink]chainEnd, error) {
	ends := make(map[*chainLink]chainEnd, len(c.amendments))
	var path []*chainLink
	for _, l := range c.amendments {
		var end chainEnd
		for path = path[:0]; l != nil && l.flags != 0; {
			if known, ok := ends[l]; ok { // within the path it has no fill yet, which ends a cycle
				end = known
				break
			}
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			next, ambiguous := c.target(l, visible)
			ends[l], path = chainEnd{ambiguous: ambiguous, parent: next}, append(path, l)
			l = next
		}
		if l != nil && l.flags == 0 {
			end.fill = l
		}
		for _, step := range slices.Backward(path) {
			end.ambiguous = end.ambiguous || ends[step].ambiguous
			end.parent, end.length = ends[step].parent, end.length+1
			if end.latest == nil || compareAmendments(step, end.latest) > 0 {
				end.latest = step
			}
			ends[step] = end
		}
	}
	return ends, nil
}

// checkOpened fails if a record after the opening changes which of its fills one of its amendments applies to.
func (c *executionChains) checkOpened(ctx context.Context, ends map[*chainLink]chainEnd) error {
	if c.opening == nil {
		return nil
	}
	before, err := c.follow(ctx, c.inOpening)
	if err != nil {
		return err
	}
	for _, l := range c.amendments {
		was, now := before[l].fill, ends[l].fill
		if c.inOpening(&l.tradeRecord) && was != now && (was != nil || c.inOpening(&now.tradeRecord)) {
			return fmt.Errorf("%w: newer records change the fill that record %d amends", ErrOpeningAmended, l.seq)
		}
	}
	return nil
}

// applyAll passes each fill to apply with its amendments, and those without a fill together.
func (c *executionChains) applyAll(ends map[*chainLink]chainEnd) error {
	var fills []*chainLink
	histories, previous := map[*chainLink][]tradeRecord{}, map[*chainLink]*chainLink{}
	slices.SortStableFunc(c.amendments, func(x, y *chainLink) int { return compareEnds(ends[x], ends[y]) })
	for _, l := range c.amendments {
		end := ends[l]
		before := previous[end.fill]
		if before == nil {
			fills = append(fills, end.fill)
		}
		// Only the order of import decides between two corrections that have one time and are not chained.
		tied := before != nil && before != end.parent && l.flags&shapes.FlagBust == 0 &&
			schema.Time(ends[before].latest.rec) == schema.Time(end.latest.rec)
		l.ambiguous, previous[end.fill] = end.ambiguous || tied, l
		histories[end.fill] = append(histories[end.fill], l.tradeRecord)
	}
	for _, fill := range fills {
		var trade *tradeRecord
		if fill != nil {
			trade = &fill.tradeRecord
		}
		if err := c.apply(trade, histories[fill], false); err != nil {
			return err
		}
	}
	return nil
}

// inherit gives a correction the fields that identify its fill, and the fill's account if it has none.
func (r *executionRoles) inherit(correction, fill []byte) {
	for _, m := range []schema.Member{r.exec, r.ref, r.order, r.client, r.prior, r.day, r.sym, r.session} {
		copy(roleBytes(m, correction), roleBytes(m, fill))
	}
	if textOf(r.account, correction) == "" {
		copy(roleBytes(r.account, correction), roleBytes(r.account, fill))
	}
}
