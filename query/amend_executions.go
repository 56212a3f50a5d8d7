package query

import (
	"cmp"
	"context"
	"slices"
	"sort"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// An amendment of an execution has an ID of its own, and names its target in ref. The target may be another
// amendment, and may be stored anywhere, because logs are imported in any order. amend_reach.go finds the amendments
// that can concern a query, amend_targets.go finds their targets, and this file follows each chain to its fill.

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

// A chainLink is a fill or an amendment.
type chainLink struct {
	tradeRecord
	order    string
	day, sym uint64
	px, qty  uint64 // as they are stored
	session  uint64
	side     shapes.Side
	capture  bool // it comes from a trade capture report
	vague    bool // it has fixrecord.Vague
	doubted  bool // it has fixrecord.Doubted

	kept bool // it is in executionChains.byPlace
	// An amendment's target among all records, and among those of the opening.
	target, opened choice
	sides          []choice   // of a cancel of both sides of a trade: its targets as a purchase and as a sale
	resolved       bool       // they have been searched for
	rivalInScope   bool       // it matters wherever its target is: see findRivals and spreadBusts
	correction     *chainLink // of a bust: see findCorrected
}

// executionChains finds the fills of amendments.
type executionChains struct {
	*amender
	scope      *tree // holds for each fill that the query may select, before or after a correction
	days       Pred  // holds for the days of the scope
	amenders   Pred  // holds for the amendments that are not too old for the scope, whatever its symbols
	amendments []*chainLink
	byPlace    map[recordPlace]*chainLink // the amendments and their targets
	unlinked   []*chainLink               // amendments whose targets are still to be kept
	frontier   []*chainLink               // records whose amendments are still to be found
	passedOver bool                       // a fill in the scope may have amendments that are not kept: see amend_scope.go
	moved      bool                       // a correction that is kept may change the sym of its fill
	compared   int                        // counts the records that the searches for targets have read

	withSummaries bool // scans also yield the memos of isChargedSummary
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
	if err := cmp.Or(a.q.refuseIDs(r.sym.Name), checkCodes(r.kinds)); err != nil {
		return err
	}
	a.roles, a.trade = r, r.exec
	fields = append(slices.Clip(fields), r.exec.Name, r.ref.Name, r.kind.Name, r.day.Name, r.order.Name, r.sym.Name,
		r.prior.Name, r.client.Name, r.side.Name, r.px.Name, r.qty.Name)
	if err := a.bind(fields, "session"); err != nil {
		return err
	}
	c := &executionChains{amender: a, byPlace: map[recordPlace]*chainLink{}}
	if err := c.findAmendments(ctx); err != nil || len(c.amendments) == 0 {
		return err
	}
	slices.SortFunc(c.amendments, compareAmendments)
	if err := c.spreadBusts(ctx); err != nil {
		return err
	}
	ends := c.follow(func(l *chainLink) choice { return l.target })
	c.ruleOutBusts(ends, func(*chainLink) bool { return true })
	if err := c.checkOpened(ends); err != nil {
		return err
	}
	return c.applyAll(ends)
}

// link returns a copy of a record.
func (c *executionChains) link(at recordPlace, rec []byte) *chainLink {
	r := tradeRecord{rec: slices.Clone(rec), stream: at.stream, seq: at.seq,
		flags: storedBits(c.q.s, rec, c.flags) & amendmentBits}
	return &chainLink{tradeRecord: r, order: c.roles.orderOf(rec), day: numberOf(c.roles.day, rec),
		sym: numberOf(c.roles.sym, rec), session: numberOf(c.roles.session, rec),
		side: shapes.Side(c.roles.sides.In(rec)), capture: numberOf(c.roles.flags, rec)&fixrecord.Capture != 0,
		px: numberOf(c.roles.px, rec), qty: numberOf(c.roles.qty, rec),
		vague:   c.roles.amends(rec) && numberOf(c.roles.flags, rec)&fixrecord.Vague != 0,
		doubted: numberOf(c.roles.flags, rec)&fixrecord.Doubted != 0}
}

// follow returns the end of each amendment's chain. It visits each link once.
func (c *executionChains) follow(targetOf func(*chainLink) choice) map[*chainLink]chainEnd {
	ends := make(map[*chainLink]chainEnd, len(c.amendments))
	var path []*chainLink
	for _, l := range c.amendments {
		var end chainEnd
		for path = path[:0]; l != nil && l.flags != 0; {
			if known, ok := ends[l]; ok { // within the path it has no fill yet, which ends a cycle
				end = known
				break
			}
			next := targetOf(l)
			ends[l], path = chainEnd{ambiguous: next.ambiguous, parent: next.link}, append(path, l)
			l = next.link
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
	return ends
}

// ruleOutBusts takes the fill from each bust that contradicts a record of an earlier day, and all corrections of that
// fill too. The bust then means a namesake that the stream lacks. Only the corrections for which counts holds are
// considered.
func (c *executionChains) ruleOutBusts(ends map[*chainLink]chainEnd, counts func(*chainLink) bool) {
	type value struct {
		fill    *chainLink
		isPrice bool
		bits    uint64
	}
	doubted := func(l *chainLink) bool {
		end := ends[l]
		return end.fill != nil && end.parent.day < l.day && l.contradicts(end.parent) && l.contradicts(end.fill)
	}
	if !slices.ContainsFunc(c.amendments, doubted) {
		return
	}
	corrected := map[value]bool{}
	for _, l := range c.amendments {
		if !l.isBust() && counts(l) {
			corrected[value{ends[l].fill, true, l.px}] = true
			corrected[value{ends[l].fill, false, l.qty}] = true
		}
	}
	ruledOut := map[*chainLink]bool{}
	for _, l := range c.amendments {
		fill := ends[l].fill
		ruledOut[l] = doubted(l) && !corrected[value{fill, true, l.px}] && !corrected[value{fill, false, l.qty}]
	}
	// What refers to such a bust has no fill either. A parent has the shorter chain.
	byLength := slices.SortedFunc(slices.Values(c.amendments), func(x, y *chainLink) int {
		return cmp.Compare(ends[x].length, ends[y].length)
	})
	for _, l := range byLength {
		if end := ends[l]; ruledOut[l] || ruledOut[end.parent] {
			ruledOut[l], end.fill = true, nil
			ends[l] = end
		}
	}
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

// spreadBusts gives each of several busts its own fill, where the slices of an order share their ExecID, price and
// quantity. Each bust alone fits all of them, and so has chosen the latest.
func (c *executionChains) spreadBusts(ctx context.Context) error {
	type bustID struct {
		fill *chainLink
		exec string
	}
	seen, voided := map[bustID]bool{}, map[recordPlace]bool{}
	surplus := map[sliceKey][]*chainLink{} // the busts whose fill an earlier bust has voided
	var fills []*chainLink
	for _, l := range c.amendments {
		fill := l.target.link
		id := bustID{fill, textOf(c.roles.exec, l.rec)}
		if fill == nil || fill.flags != 0 || !l.isBust() || seen[id] { // a repeated bust voids nothing more
			continue
		}
		if voided[fill.place()] && l.target.ambiguous && l.quotes(fill) && l.sides == nil {
			fills = append(fills, fill)
			surplus[c.sliceOf(fill)] = append(surplus[c.sliceOf(fill)], l)
		}
		seen[id], voided[fill.place()] = true, true
	}
	if len(fills) == 0 {
		return nil
	}
	twins := map[sliceKey][]*chainLink{}
	sameExec := And(c.near(fills), hasOneOf(c.roles.exec, c.roles.exec, fills))
	err := c.eachExecution(ctx, sameExec, func(t *chainLink) error {
		key := c.sliceOf(t)
		if t.flags != 0 || c.roles.isCopy(t.rec) || voided[t.place()] || surplus[key] == nil {
			return nil
		}
		twins[key] = append(twins[key], t)
		return c.q.budget.Reserve(amendedBytes + int64(len(t.rec)))
	})
	if err != nil {
		return err
	}
	for key, rest := range twins {
		slices.SortFunc(rest, func(x, y *chainLink) int { return compareByTime(&x.tradeRecord, &y.tradeRecord) })
		for _, l := range surplus[key] {
			later := sort.Search(len(rest), func(i int) bool { return !l.canFollow(rest[i]) })
			if later == 0 {
				continue
			}
			wasOpened := l.opened.link == l.target.link
			if l.target.link, err = c.keep(rest[later-1]); err != nil {
				return err
			}
			if wasOpened {
				l.opened = l.target
			}
			rest = slices.Delete(rest, later-1, later)
		}
	}
	return nil
}

// A sliceKey has all that a bust can say about its fill.
type sliceKey struct {
	exec, order                string
	session, day, sym, px, qty uint64
	side                       shapes.Side
}

func (c *executionChains) sliceOf(t *chainLink) sliceKey {
	return sliceKey{textOf(c.roles.exec, t.rec), t.order, t.session, t.day, t.sym, t.px, t.qty, t.side}
}
