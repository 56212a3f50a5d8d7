package query

import (
	"context"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/shapes"
)

// Executions have no ID of their trade. Instead a FIX import marks the fill that reports a trade for the second party.

// markedApartMax is the most seconds between the two reports if a query tells the parties apart. Both should have the
// time of the trade, and with more, a party's own later trade would look like the other party's report.
const markedApartMax = 1

// isSecondParty holds for the fills with that mark. The bounds of most segments decide its first comparison.
func (q *Query) isSecondParty() Pred {
	marked, _ := ParseWhere(q.s, fmt.Sprintf("%s >= %d && %[1]s & %[3]d == %[2]d", q.role("flags").Name,
		fixrecord.SecondParty, fixrecord.SecondParty|amendmentBits)) // hasRoomForFIXFlags has checked the field
	return And(marked, oneOf(q.codes(roles.Kind), uint8(shapes.Execute)))
}

// hasSecondParties reports whether q selects a marked fill, as it is stored.
func (q *Query) hasSecondParties(ctx context.Context) (bool, error) {
	hasFields := q.hasRole(roles.Side) && q.hasRole(roles.Kind) && q.hasRole(roles.Price) && q.hasRole(roles.Quantity)
	if !hasFields || !q.hasRoomForFIXFlags() || (q.env.Names != nil && !q.hasMarksEntry()) {
		return false, nil
	}
	return q.ungrouped().Where(q.isSecondParty()).selectsAny(ctx)
}

// hasMarksEntry reports whether the dictionary says that an import has marked records. A program may use their bits.
func (q *Query) hasMarksEntry() bool {
	_, has := q.env.Names.Number("session", fixrecord.Entry(fixrecord.MarksEntry, "31"))
	return has
}

// withoutSecondParties is OncePerTrade for executions.
func (q *Query) withoutSecondParties(ctx context.Context, keys []string, mode AmendmentMode) (*Query, int, error) {
	once := *q
	own, err := q.unsharedFields(keys)
	if err != nil {
		return nil, 0, err
	}
	// Unless it was busted, every first report is then in the same group, or before the period.
	if len(own) == 0 && len(q.edits) == 0 && q.env.Names != nil {
		result, err := q.ungrouped().Where(q.isSecondParty()).Run(ctx, Count())
		if err != nil {
			return nil, 0, err
		}
		pairs, _ := result.At(0, 0).Int64()
		return once.Where(Not(q.isSecondParty())), int(pairs), nil
	}
	mem := q.budget.Step()
	defer mem.Reset()
	seconds := int64(twoAccountsApartMax)
	if slices.ContainsFunc(own, func(field string) bool { return field != q.role("flags").Name }) {
		seconds = markedApartMax
	}
	omitted, err := q.ungrouped().pairedSecondParties(ctx, mem, keys, mode, seconds)
	if err != nil || len(omitted) == 0 {
		return q, 0, err
	}
	once.edits = q.omitting(omitted)
	return &once, len(omitted), q.budget.Reserve(int64(len(omitted)) * omissionBytes)
}

// unsharedFields returns the fields of the condition and the keys in which the two reports of a trade may differ.
func (q *Query) unsharedFields(keys []string) ([]string, error) {
	p, err := q.recordPlan()
	if err != nil {
		return nil, err
	}
	shared := []string{q.field(roles.Symbol), q.field(roles.Price), q.field(roles.Quantity), q.field(roles.Kind),
		q.role("day").Name}
	named := slices.Clone(keys)
	for _, id := range p.where.columns(nil) {
		if id >= 0 {
			named = append(named, q.s.MemberOf(id).Name)
		}
	}
	if p.where.picksRecords() {
		named = append(named, "seq")
	}
	return slices.DeleteFunc(named, func(field string) bool { return slices.Contains(shared, field) }), nil
}

// A waitingFill waits for the first report of its trade.
type waitingFill struct {
	recordPlace
	ts int64
}

// pairedSecondParties returns the marked fills whose first report q selects in the same group, or would select if its
// period began earlier. The two reports are at most some seconds apart.
func (q *Query) pairedSecondParties(ctx context.Context, mem *Budget, keys []string, mode AmendmentMode,
	seconds int64) (paired []recordPlace, _ error) {
	const markedBytes = 128
	waiting := map[uint64][]waitingFill{}
	marked := *q
	err := marked.Where(q.isSecondParty()).eachLot(ctx, keys, false, func(lot uint64, f waitingFill) error {
		waiting[lot] = append(waiting[lot], f)
		return mem.Reserve(markedBytes)
	})
	if err != nil {
		return nil, err
	}
	_, earlier, hasStart, err := q.beforePeriod(ctx, seconds)
	if hasStart {
		q, err = q.withEarlier(ctx, earlier, mode)
	}
	if err != nil {
		return nil, err
	}
	reach, firsts := seconds*q.s.Unit().PerSecond(), *q
	firsts.Where(And(oneOf(q.codes(roles.Kind), uint8(shapes.Execute)), Not(q.isSecondParty())))
	err = firsts.eachLot(ctx, keys, true, func(lot uint64, first waitingFill) error {
		list := waiting[lot]
		at := slices.IndexFunc(list, func(f waitingFill) bool { return max(f.ts-first.ts, first.ts-f.ts) <= reach })
		if at >= 0 {
			paired = append(paired, list[at].recordPlace)
			list[at] = list[0]
			waiting[lot] = list[1:]
		}
		return nil
	})
	return paired, err
}

// eachLot calls visit with each record, and a hash of its symbol, price, quantity, keys and side, or the opposite side.
func (q *Query) eachLot(ctx context.Context, keys []string, isOpposite bool,
	visit func(uint64, waitingFill) error) error {
	fields := []string{"ts", q.field(roles.Side)}
	var places []int
	for _, name := range append([]string{q.field(roles.Symbol), q.field(roles.Price), q.field(roles.Quantity)}, keys...) {
		c, err := lookupAny(q.s, name, 0)
		if err != nil { // the stream lacks the symbol
			continue
		}
		for _, word := range c.words(q.s) {
			places, fields = append(places, len(fields)), append(fields, word.name)
		}
	}
	sideColumn := q.codeColumn(roles.Side, &fields, 1)
	return q.eachRows(ctx, fields, func(rows *Rows) error {
		for i, side := range sideColumn.read(rows) {
			if isOpposite {
				side = 1 - side
			}
			lot := uint64(side)
			for _, place := range places {
				lot = fold(lot, uint64(rows.vals[place][i]))
			}
			if err := visit(lot, waitingFill{recordPlace{rows.Stream(i), rows.Seq(i)}, rows.vals[0][i]}); err != nil {
				return err
			}
		}
		return nil
	})
}
