package query

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/trading/lots"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A FIX import stores some reports of a trade as memos, and one of those may be the only report with the fee. It may
// arrive long after the fill, so the query brings them together, for each field by itself:
//
//	fills               memo          fees that count
//	E1: 0               a copy: 3     3
//	E1: 3               a copy: 3     3
//	E1: 3               a copy: 5     3, and the copy is named
//	legs of 1, 2: 0, 0  summary: 3    1 and 2, by quantity
//	legs of 1, 2: 2, 1  summary: 3    2 and 1

// memoFees has the stored values that fills take from memos, for one field.
type memoFees map[recordPlace]int64

// findMemoFees returns those of each field of the fees, or nil. q has the records of the opening too.
func (p *positionRun) findMemoFees(ctx context.Context, q *Query) ([]memoFees, error) {
	if p.o.Fee == "" || !q.holdsExecutions() || q.checkRetired("exec", "session", "day", "sym", "order") != nil {
		return nil, nil
	}
	a := &amender{q: q, opening: p.o.Opening.ends(), pinned: q.env.pins, roles: q.executionRoles(),
		own: len(q.snapshots())}
	if len(q.env.Others) > 0 {
		a.includeOthers()
	}
	if err := a.bind(memberNames(q.s), "session"); err != nil {
		return nil, err
	}
	c := &executionChains{amender: a, withSummaries: true}
	days, err := p.daysWithMemoFees(ctx, c)
	if err != nil || len(days) == 0 {
		return nil, err
	}
	all := make([]memoFees, len(p.fee.fields))
	for i, field := range p.fee.fields {
		all[i] = memoFees{}
		for _, day := range days {
			if err := c.addMemoFees(ctx, all[i], field, day); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

// daysWithMemoFees searches the days of the selected fills, and the records after the opening.
func (p *positionRun) daysWithMemoFees(ctx context.Context, c *executionChains) ([]uint64, error) {
	day := c.roles.day.Name
	selected := From(p.all.snapshots()...).Workers(p.q.workers).Where(p.all.pred)
	selected.after, selected.edits = p.all.after, p.all.edits
	span, err := selected.Run(ctx, Min(day), Max(day))
	if err != nil {
		return nil, err
	}
	first, _ := span.At(0, 0).Int64()
	last, _ := span.At(0, 1).Int64()
	wanted := Between(day, first, last)
	if len(c.opening) > 0 && slices.Max(c.opening) > 0 {
		wanted = Or(wanted, Ge("seq", slices.Min(c.opening)))
	}
	days := map[uint64]bool{}
	memos := And(wanted, oneOf(c.roles.kinds, uint8(shapes.Memo)), p.fee.stated())
	err = c.eachExecution(ctx, memos, func(l *chainLink) error {
		if !c.inOpening(&l.tradeRecord) || (int64(l.day) >= first && int64(l.day) <= last) {
			days[l.day] = true
		}
		return nil
	})
	return slices.Sorted(maps.Keys(days)), err
}

// addMemoFees adds those of one day, whose trades it holds in memory. Usually all reports of a price and
// quantity have the same fee, and need no pairing.
func (c *executionChains) addMemoFees(ctx context.Context, all memoFees, field schema.Member, day uint64) error {
	r, today := c.roles, Eq(c.roles.day.Name, day)
	amounts, lastFees := map[[2]uint64]bool{}, map[[2]uint64]int64{}
	mem := c.q.budget.Step()
	defer mem.Reset()
	orders := map[string]bool{}
	err := c.eachExecution(ctx, today, func(l *chainLink) error {
		amount, fee := [2]uint64{l.px, l.qty}, storedBits(c.q.s, l.rec, field.Index)
		last, known := lastFees[amount]
		lastFees[amount] = fee
		if r.isChargedSummary(l.rec) {
			orders[l.order] = true
		} else if known && fee == last {
			return nil
		}
		if known || fee == 0 || orders[l.order] {
			amounts[amount] = true
		}
		return mem.Reserve(4 * wordSize)
	})
	if err != nil || len(amounts) == 0 {
		return err
	}
	var list []*chainLink
	err = c.eachExecution(ctx, today, func(l *chainLink) error {
		matters := amounts[[2]uint64{l.px, l.qty}] || orders[l.order] || r.isLeg(l.rec)
		if l.flags != 0 || !matters {
			return nil
		}
		list = append(list, l)
		return mem.Reserve(amendedBytes + int64(len(l.rec)))
	})
	if err != nil {
		return err
	}
	now, lost := c.passFees(list, field)
	for _, memo := range lost {
		if c.q.env.OnLostFee != nil {
			c.q.env.OnLostFee(memo.seq)
		}
	}
	opened := slices.DeleteFunc(list, func(l *chainLink) bool { return !c.inOpening(&l.tradeRecord) })
	then, _ := c.passFees(opened, field)
	for _, l := range opened {
		if then[l.place()] != now[l.place()] && l.stream < c.own && c.filter.selects(l.rec) {
			return fmt.Errorf("%w: a newer report has the fee of record %d", ErrOpeningAmended, l.seq)
		}
	}
	maps.Copy(all, now)
	return c.q.budget.Reserve(int64(len(now)) * 6 * wordSize)
}

func (r *executionRoles) isLeg(rec []byte) bool {
	return numberOf(r.flags, rec)&shapes.FlagImplied != 0
}

// passFees returns the fees that records take from the memos of a list, and the memos whose fills have another.
func (c *executionChains) passFees(list []*chainLink, field schema.Member) (fees memoFees, lost []*chainLink) {
	r := c.roles
	own := func(l *chainLink) int64 { return storedBits(c.q.s, l.rec, field.Index) }
	type orderKey struct {
		order, client  string
		session        uint64
		capture, isLeg bool
	}
	keysOf := func(l *chainLink, isLeg bool) [2]orderKey {
		return [2]orderKey{{l.order, "", l.session, l.capture, isLeg},
			{"", cmp.Or(textOf(r.client, l.rec), l.order), l.session, l.capture, isLeg}}
	}
	orders := map[orderKey][]*chainLink{}
	for _, l := range list {
		keys := keysOf(l, r.isLeg(l.rec))
		for _, key := range slices.Compact(keys[:]) {
			if !r.isChargedSummary(l.rec) {
				orders[key] = append(orders[key], l)
			}
		}
	}
	fees = memoFees{}
	stated, parts := memoFees{}, map[*chainLink][]*chainLink{} // summaries of one time share their legs
	for _, memo := range list {
		if !r.isChargedSummary(memo.rec) || own(memo) == 0 {
			continue
		}
		keys := keysOf(memo, !r.isLeg(memo.rec))
		legs := orders[keys[0]]
		if len(legs) == 0 || memo.order == "" {
			legs = orders[keys[1]]
		}
		legs = nearestBySymbol(legs, memo)
		parts[memo] = legs
		stated.divide(own(memo), legs)
		if !slices.ContainsFunc(legs, func(l *chainLink) bool { return own(l) != 0 }) {
			fees.divide(own(memo), legs)
		}
	}
	counted := func(l *chainLink) int64 { return cmp.Or(own(l), fees[l.place()]) }
	c.eachCopy(list, func(memo, fill *chainLink) { // second, because the legs of a summary may be copies
		if counted(fill) == 0 {
			fees[fill.place()] = counted(memo)
		} else if own(memo) == 0 {
			fees[memo.place()] = counted(fill)
		} else if own(memo) != counted(fill) {
			lost = append(lost, memo)
		}
	})
	for memo, legs := range parts {
		var difference int64
		for _, l := range legs {
			difference += stated[l.place()] - counted(l)
		}
		if difference != 0 || len(legs) == 0 {
			lost = append(lost, memo)
		}
	}
	return fees, lost
}

func timeBetween(x, y *chainLink) int64 {
	d := schema.Time(x.rec) - schema.Time(y.rec)
	return max(d, -d)
}

// nearestBySymbol returns the records of each symbol whose time is closest to that of a memo.
func nearestBySymbol(list []*chainLink, memo *chainLink) []*chainLink {
	least := map[uint64]int64{}
	for _, l := range list {
		if known, ok := least[l.sym]; !ok || timeBetween(l, memo) < known {
			least[l.sym] = timeBetween(l, memo)
		}
	}
	list = slices.DeleteFunc(slices.Clone(list), func(l *chainLink) bool { return timeBetween(l, memo) > least[l.sym] })
	slices.SortStableFunc(list, func(x, y *chainLink) int { return cmp.Compare(x.sym, y.sym) }) // not by partition
	return list
}

// divide adds a fee to some fills by their quantities. The parts add up to it exactly.
func (f memoFees) divide(fee int64, fills []*chainLink) {
	weight := func(l *chainLink) int64 { return min(max(int64(l.qty), 1), math.MaxInt64/int64(len(fills))) }
	var whole int64
	for _, l := range fills {
		whole += weight(l)
	}
	rest := exact.Of(fee)
	for _, l := range fills {
		share := lots.TakeShare(&rest, weight(l), whole)
		part, _ := share.Int64() // it is at most the fee
		f[l.place()] += part
		whole -= weight(l)
	}
}

// eachCopy visits each copy with its fill. Fills may share an ExecID, and have one copy in each session and form.
func (c *executionChains) eachCopy(list []*chainLink, visit func(memo, fill *chainLink)) {
	r := c.roles
	type pairing struct {
		fill           *chainLink
		session, flags uint64
	}
	keyOf := func(l *chainLink, id schema.Member) sliceKey {
		return sliceKey{exec: textOf(id, l.rec), px: l.px, qty: l.qty, side: l.side}
	}
	fills, paired := map[sliceKey][]*chainLink{}, map[pairing]bool{}
	for _, l := range list {
		if r.kindOf(l.rec) == shapes.Execute {
			fills[keyOf(l, r.exec)] = append(fills[keyOf(l, r.exec)], l)
		}
	}
	for _, memo := range list {
		if !r.isCopy(memo.rec) {
			continue
		}
		var best pairing
		for _, fill := range fills[keyOf(memo, r.prior)] {
			next := pairing{fill, memo.session, numberOf(r.flags, memo.rec)}
			if !paired[next] && (best.fill == nil || memo.isRatherCopyOf(fill, best.fill)) {
				best = next
			}
		}
		if best.fill != nil {
			paired[best] = true
			visit(memo, best.fill)
		}
	}
}
