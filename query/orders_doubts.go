package query

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
)

// A doubtList collects the doubts that concern the condition of a query. A missing fill has no record to test, so the
// condition is applied to the other records of its order, without the parts that concern one fill's own values.
type doubtList struct {
	since, until int64                      // the first and the last time that the condition allows
	isOfOrders   bool                       // the condition selects all fills of an order or none, apart from their times
	hasDropped   bool                       // and no saved orders stand for those records
	ids          map[string]bool            // the OrderIDs of those found
	found        map[orders.Place]FillDoubt // by the order's first record
}

// newDoubtList also sets r.concerns.
func (r *orderRun) newDoubtList(where *tree) *doubtList {
	l := &doubtList{found: map[orders.Place]FillDoubt{}, ids: map[string]bool{}}
	l.since, l.until = where.times()
	if _, hasPeriod := where.conjunct(colTime); hasPeriod {
		where = where.without(colTime)
	}
	if seqs, isBounded := where.conjunct(colSeq); isBounded && len(seqs) == 1 && seqs[0].lo == 0 {
		where = where.without(colSeq) // the run ends there too
	}
	columnsOf := func(names ...string) (ids []int) {
		for _, name := range names {
			ids = append(ids, r.q.columnsOf(r.q.role(name))...)
		}
		return ids
	}
	ofFill := columnsOf(roles.Price, roles.Quantity, roles.Kind, "flags")
	r.concerns = where.relaxed(func(t *tree) bool {
		return !slices.ContainsFunc(t.columns(nil), func(id int) bool { return slices.Contains(ofFill, id) })
	})
	ofOrder := columnsOf(roles.Account, roles.Symbol, roles.Side, "session")
	l.isOfOrders = !slices.ContainsFunc(where.columns(nil), func(id int) bool { return !slices.Contains(ofOrder, id) })
	history := r.q.env.History
	l.hasDropped = hasGaps(r.q.snapshots()) || (history != nil && history.ends.Partial)
	return l
}

// findConcerned finds the records for which both r.concerns and named hold.
func (r *orderRun) findConcerned(ctx context.Context, named Pred) error {
	const placeBytes = 48
	if r.concerns == nil || r.concerns == always {
		return nil
	}
	r.concerned = map[orders.Place]bool{}
	concerned := r.upToEnd(r.q).Where(And(named, r.concerns.pred())).pick(r.among, 0)
	return concerned.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
		for i := range rows.Len() {
			r.concerned[placeIn(rows, i)] = true
		}
		return r.mem.Reserve(int64(rows.Len()) * placeBytes)
	})
}

// add is an examiner.
func (l *doubtList) add(f *orderRun, sought map[string]bool) error {
	for found := range f.table.Doubts(sought) {
		if !found.IsSelected || f.q.env.History.isRemnant(f.q.snapshots()[found.First.Stream], found.First.Seq) {
			continue
		}
		d := FillDoubt{Order: f.nameOfOrder(found.ID), Reason: found.Reason, Side: found.Side, From: found.Entry,
			To: found.Last, Account: f.storedKey(ofAccount, found.Account), Symbol: f.storedKey(ofSymbol, found.Symbol)}
		if found.Lacking > 0 && !found.HasStart {
			d.From, d.MayPrecede = math.MinInt64, true
		}
		mayBeDropped := d.MayPrecede && l.hasDropped // the query refuses such a gap, or a statement stands for it
		if mayBeDropped || d.To < l.since || d.From > l.until {
			continue
		}
		isWhole := found.HasStart && !found.HasNamesake && l.since <= d.From && d.To <= l.until
		if found.Lacking > 0 && l.isOfOrders && isWhole {
			d.Lacking = intValue(exact.Of(found.Lacking), f.qtyScale)
		}
		d.id, d.first = f.names[orders.OrderIDs].KeyOf(found.ID), found.First
		l.found[found.First], l.ids[d.id] = d, true
	}
	return nil
}

// confirm finds the doubts of a list again in a replay of all execution reports that are linked to them. Where a sender
// uses its IDs again, only that replay gives each report to its order.
func (r *orderRun) confirm(ctx context.Context, l *doubtList) error {
	c := orders.NewCandidates()
	c.Names[orders.OrderIDs] = l.ids
	var linked picks
	if all, ok := r.links(); ok {
		linked, _ = all.among(r.among).toSelected(ctx, r.own.naming(c), all.few()) // without them, all are replayed
	}
	f, err := r.replayDoubted(ctx, c, linked)
	if err == nil && linked != nil && !f.table.IsSelfContained() {
		f.mem.Reset()
		f, err = r.replayDoubted(ctx, c, nil)
	}
	defer f.mem.Reset()
	if errors.Is(err, ErrMemory) { // the doubts stay, and no quantity rests on them
		for first, d := range l.found {
			d.Lacking = Value{}
			l.found[first] = d
		}
		return nil
	}
	if err != nil {
		return err
	}
	clear(l.found)
	return l.add(f, maps.Clone(l.ids))
}

// replayDoubted replays some records. It forgets the closed orders, except those with the OrderIDs of c.
func (r *orderRun) replayDoubted(ctx context.Context, c *orders.Candidates, among picks) (*orderRun, error) {
	return r.pass(ctx, func(f *orderRun) error {
		f.table.EvictClosed(f.generation(), math.MaxUint32, c.Names[orders.OrderIDs], nil)
		if err := f.findConcerned(ctx, f.own.naming(c)); err != nil {
			return err
		}
		f.own.q.Within(f.mem)
		err := f.own.findAmendments(ctx, nil)
		f.own.q.pick(among, 0)
		return err
	})
}

// storedKey returns an order's account or symbol as the records have it.
func (r *orderRun) storedKey(column int, value int64) uint64 {
	return uint64(exchanged(value, r.own.q.nulls[r.own.members[column].Name]))
}

func (r *orderRun) nameOfOrder(id orders.ID) string {
	ids := r.names[orders.OrderIDs]
	if ids.Field.Kind.IsID() {
		return string(ids.AppendText(nil, id))
	}
	if hasStrings(r.o.OrderDictionary, ids.Field.Name) {
		if name, found := r.o.OrderDictionary.Text(ids.Field.Name, ids.WordsOf(id)[0]); found {
			return name
		}
	}
	return numberOfID(ids, id).String()
}
