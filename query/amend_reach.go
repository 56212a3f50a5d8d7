package query

import (
	"context"
	"math"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A query of one day must not pay for the amendments of all years. It needs those that it selects itself, and the
// chains that end at a fill in its scope. The scope is the part of the query's condition that no correction can change,
// such as its period or its order. An amendment is never both earlier than its target and of an earlier day (see
// chainLink.fit), so older segments are ruled out by their bounds.
//
// The first round is one of two searches:
//
//   - From the amendments (examineFlagged), as for the candles of last Monday. It reads the amendments of the segments
//     from Monday on, in batches, and forgets those whose target is outside the scope. For a narrow query, a screen
//     first rules most of them out by a few of their columns: see amend_screen.go.
//   - From the fills (startFromScope), as for one order of last year. It reads the fills of the scope, and leaves it to
//     the next round to find their amendments by ID. It runs if the fills are few and the segments with amendments
//     many.
//
// A chain can leave the scope in either direction, so each record that is kept is a reason to look for its own
// amendments. Each further round (nextRound) does that for the frontier: the records that the last round has kept. With
// the fill F, a correction C of F and a bust B of C, the first round may find F, the second C and the third B.
//
// The last resort reads all amendments at once. It runs if a chain is very long, or if a correction has changed a
// symbol and the scope depends on symbols.

// The limits that choose among the searches.
const (
	// lookedUpMax is the most fills of a scope that the search may start from.
	lookedUpMax = 4096
	// recountedMax is the most records of a period that are scanned to learn whether the scope has so few of them.
	recountedMax = 1 << 19
	// scannedMax is the most segments with amendments that are cheaper to scan than those fills are to look up.
	scannedMax = 8
	// listedMax is the most such segments that are cheaper to rule out by their bounds than the index is to ask.
	listedMax = 64
	// roundsMax is the number of rounds after which the last resort runs.
	roundsMax = 8
)

// A reach is the earliest time and day of some records.
type reach struct{ time, day int64 }

// amendersOf returns a condition that holds for every amendment that can refer to such a record.
func (c *executionChains) amendersOf(r reach) Pred {
	return Or(Ge("ts", r.time), Ge(c.roles.day.Name, r.day))
}

// findAmendments keeps all amendments that concern the query, with their targets.
func (c *executionChains) findAmendments(ctx context.Context) error {
	fixed := []int{colSeq, colTime}
	for _, m := range c.roles.inherited() {
		fixed = append(fixed, c.q.columnsOf(m)...)
	}
	c.scope = c.filter.t.on(fixed)
	bySymbol := slices.Contains(c.scope.columns(nil), c.roles.sym.Index)
	complete, err := c.firstRound(ctx)
	if err == nil && !complete && bySymbol {
		err = c.findMoves(ctx)
	}
	for round := 1; err == nil; round++ {
		if err := c.linkKept(ctx); err != nil || complete {
			return err
		}
		// A fill that has moved into the scope may have amendments with any symbol.
		outgrown := c.moved && bySymbol
		if len(c.frontier) == 0 && !outgrown {
			return nil
		}
		complete = round == roundsMax || outgrown
		if complete {
			err = c.eachExecution(ctx, c.flagged(), c.keepAmendment, c.amongAmendments()...)
		} else {
			err = c.nextRound(ctx)
		}
	}
	return err
}

// findMoves keeps the corrections that give a fill a symbol of the scope, although they are outside it themselves, as
// one after the end of its period is. The first round misses them, because their fills are outside it too.
func (c *executionChains) findMoves(ctx context.Context) error {
	sym := c.roles.sym.Index
	others := slices.DeleteFunc(c.scope.columns(nil), func(id int) bool { return id == sym })
	if len(others) == 0 {
		return nil
	}
	batch := &amendmentBatch{executionChains: c, named: true, anySymbol: c.scope.on(others)}
	where := And(c.flagged(), c.amenders, c.scope.on([]int{sym}).pred())
	err := c.eachExecution(ctx, where, func(l *chainLink) error {
		if l.isBust() || c.inScope(l) {
			return nil
		}
		return batch.add(ctx, l)
	}, c.amongAmendments()...)
	if err != nil {
		return err
	}
	return batch.examine(ctx)
}

// flagged holds for all amendments, and for few other records.
func (c *executionChains) flagged() Pred {
	return Not(Between(c.roles.flags.Name, 0, shapes.FlagCorrect-1))
}

func (c *executionChains) inScope(l *chainLink) bool { return c.filter.match(c.scope, l.rec) }

// firstRound finds the amendments in the scope, and those that refer to it. complete means that it kept all
// amendments of the stream.
func (c *executionChains) firstRound(ctx context.Context) (complete bool, _ error) {
	if !c.hasFlaggedParts(1) {
		return true, nil
	}
	records, reaches, err := c.measureScope(ctx)
	if err != nil {
		return false, err
	}
	hasFewFills, err := c.scopeIsSmall(ctx, records)
	if err != nil {
		return false, err
	}
	if hasFewFills && c.scopeIsIndexed() && c.hasFlaggedParts(listedMax+1) {
		return false, c.startFromScope(ctx)
	}
	limit := math.MaxInt
	if hasFewFills {
		limit = scannedMax
	}
	lists, listedAll := c.listFlagged(limit, func(snapshot int, p part) bool {
		if p.err != nil {
			return true
		}
		mayConcernScope := records > 0 && reaches(p.Part)
		return mayConcernScope || c.isWatched(snapshot, p.End-1)
	})
	if lists == nil {
		return false, c.startFromScope(ctx)
	}
	keptAll, err := c.examineFlagged(ctx, lists)
	return listedAll && keptAll, err
}

// examineFlagged is the search from the amendments, in some parts of each snapshot.
func (c *executionChains) examineFlagged(ctx context.Context, lists [][]part) (keptAll bool, _ error) {
	inside, outside := c.newScopeBatch(), &amendmentBatch{executionChains: c}
	passed, err := inside.screenAmendments(ctx, lists)
	if err != nil {
		return false, err
	}
	isScreened := passed != nil
	keptAll = !isScreened
	for i, list := range lists {
		read := c.linkReader(i, func(l *chainLink) error {
			if c.inScope(l) || c.isWatched(i, l.seq) {
				return inside.add(ctx, l)
			}
			keptAll = false
			return outside.add(ctx, l)
		})
		if isScreened {
			list, read = amongPassed(passed, i, list, read)
		}
		threads := c.q.following(c.amongAmendments()).opening(c.recordReader().fields)
		if err := eachFlaggedIn(ctx, c.q.s, list, threads, read); err != nil {
			return false, err
		}
	}
	if err := inside.examine(ctx); err != nil {
		return false, err
	}
	return keptAll && !c.passedOver, outside.examine(ctx)
}

// scopeIsSmall reports whether the fills of the scope can be looked up by ID, given a bound on their number. That
// ignores symbols, and one symbol has few of a short period's records.
func (c *executionChains) scopeIsSmall(ctx context.Context, atMost int64) (bool, error) {
	switch {
	case c.q.watched != nil || atMost > recountedMax:
		return false, nil
	case atMost <= lookedUpMax:
		return true, nil
	}
	r, err := From(c.q.snapshots()...).Workers(c.q.workers).Where(c.scope.pred()).Run(ctx, Count())
	if err != nil {
		return false, err
	}
	records, _ := r.At(0, 0).Int64()
	return records <= lookedUpMax, nil
}

// startFromScope is the search from the fills. It makes those of the scope the frontier, with their copies.
func (c *executionChains) startFromScope(ctx context.Context) error {
	err := c.eachExecution(ctx, c.scope.pred(), func(l *chainLink) error {
		c.frontier = append(c.frontier, l)
		return c.keepAmendment(l)
	})
	if err != nil {
		return err
	}
	copies := And(c.copies(), c.onDaysOf(c.frontier))
	if c.boundsRuleOut(copies, len(c.frontier)) {
		return nil
	}
	copies = And(copies, hasOneOf(c.roles.prior, c.roles.exec, c.frontier))
	return c.eachExecution(ctx, copies, func(l *chainLink) error {
		c.frontier = append(c.frontier, l)
		return nil
	})
}

// boundsRuleOut reports whether the bounds of all parts contradict a condition. It gives up if they are more than the
// IDs that would otherwise be looked up.
func (c *executionChains) boundsRuleOut(where Pred, ids int) bool {
	t, err := bindStored(c.q.s, where)
	if err != nil {
		return false // the scan reports it
	}
	f := &Filter{s: c.q.s, t: t}
	for i, v := range c.q.snapshots() {
		if len(v.Tiered()) > 0 {
			return false
		}
		for p := range outline(v, uint64(v.Oldest()), c.end(i)) {
			ids--
			if ids < 0 || p.err != nil || f.May(p.Part) {
				return false
			}
		}
	}
	return true
}

// copies holds for the copies of the fills in the scope, through which an amendment can name them.
func (c *executionChains) copies() Pred {
	r := c.roles
	return And(oneOf(r.kinds, uint8(shapes.Memo)), Not(Between(r.flags.Name, 0, shapes.FlagReplay-1)), c.days)
}

// hasFlaggedParts reports whether at least so many parts may have amendments.
func (c *executionChains) hasFlaggedParts(atLeast int) bool {
	fewer, _ := c.listFlagged(atLeast-1, func(int, part) bool { return true })
	return fewer == nil
}

// listFlagged returns the wanted parts of each snapshot that may have amendments, and whether there are no others.
// It returns nil if they are more than limit.
func (c *executionChains) listFlagged(limit int, wanted func(snapshot int, p part) bool) (lists [][]part, all bool) {
	lists, all = make([][]part, len(c.q.snapshots())), true
	for i, v := range c.q.snapshots() {
		for p := range c.q.flaggedParts(v, always, 0, c.end(i)) {
			if !wanted(i, p) {
				all = false
				continue
			}
			if limit == 0 {
				return nil, false
			}
			limit--
			lists[i] = append(lists[i], p)
		}
	}
	return lists, all
}

func (c *executionChains) scopeIsIndexed() bool {
	return !slices.ContainsFunc(c.q.snapshots(), func(v *stream.Snapshot) bool { return indexLookup(v, c.scope) == nil })
}

func (c *executionChains) isWatched(snapshot int, seq stream.Seq) bool {
	return snapshot < len(c.q.watched) && seq >= c.q.watched[snapshot]
}

// measureScope returns how many records the scope has at most, and a function that is false for the parts whose
// amendments are too old for it.
func (c *executionChains) measureScope(ctx context.Context) (records int64, reaches func(stream.Part) bool, _ error) {
	// Ranges and IDs are cheap to evaluate. A symbol would cost a scan, and exclude no period.
	cols := []int{colSeq, colTime}
	for _, m := range []schema.Member{c.roles.day, c.roles.exec, c.roles.order, c.roles.client, c.roles.prior} {
		cols = append(cols, c.q.columnsOf(m)...)
	}
	narrow := c.scope.on(cols)
	if seqs, ok := narrow.conjunct(colSeq); ok && seqs.hull().lo == 0 {
		narrow = narrow.without(colSeq)
	}
	if narrow == always {
		return math.MaxInt64, func(stream.Part) bool { return true }, nil
	}
	r, err := From(c.q.snapshots()...).Workers(c.q.workers).Where(narrow.pred()).
		Run(ctx, Count(), Min("ts"), Min(c.roles.day.Name), Max(c.roles.day.Name))
	if err != nil {
		return 0, nil, err
	}
	var from reach
	records, _ = r.At(0, 0).Int64()
	from.time, _ = r.At(0, 1).Int64()
	from.day, _ = r.At(0, 2).Int64()
	lastDay, _ := r.At(0, 3).Int64()
	c.days = Between(c.roles.day.Name, from.day, lastDay)
	c.amenders = c.amendersOf(from)
	if records == 0 {
		c.amenders = Or()
	}
	reachable, err := bindStored(c.q.s, c.amenders)
	if err != nil {
		return 0, nil, err
	}
	return records, (&Filter{s: c.q.s, t: reachable}).May, nil
}

// nextRound finds the amendments that refer to the frontier.
func (c *executionChains) nextRound(ctx context.Context) error {
	from := reach{math.MaxInt64, math.MaxInt64}
	for _, l := range c.frontier {
		from.time = min(from.time, schema.Time(l.rec))
		from.day = min(from.day, storedBits(c.q.s, l.rec, c.roles.day.Index))
	}
	where := And(c.flagged(), c.amendersOf(from), c.roles.referringTo(c.frontier))
	leads := c.amongAmendments()
	if leads != nil {
		leads[0].ids = len(c.frontier)
	}
	c.frontier = nil
	batch := &amendmentBatch{executionChains: c, named: true}
	add := func(l *chainLink) error { return batch.add(ctx, l) }
	if err := c.eachExecution(ctx, where, add, leads...); err != nil {
		return err
	}
	return batch.examine(ctx)
}
