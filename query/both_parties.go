package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A venue reports each trade to its buyer and to its seller. The two records have the same trade, symbol, price and
// quantity. A volume must count one of them, so this file finds the pairs and leaves out the seller's record.
// If a period or an interval ends between the two, the trade counts with the earlier record.

const (
	// Some journals give an entry and its exit one ID, and venues begin their IDs again each day. So the two records
	// must be close in time, the more so if nothing shows that they are of two accounts.
	twoAccountsApartMax = 12 * 60 * 60
	oneAccountApartMax  = 60

	// pairPassesMax limits the passes among which the trades are divided if they do not fit in memory.
	pairPassesMax = 256
	// omissionBytes is what a scan needs to pass over one record.
	omissionBytes = 256
)

var errBothSides = fmt.Errorf("%w: trades are reported to both parties, so each has both sides; leave out --sides, "+
	"or select one account", ErrInvalid)

// OncePerTrade returns a query that counts a trade once if q selects its reports to both parties in one group. It also
// returns how many such trades there are. Candles, bars and volume at price do so by themselves.
func (q *Query) OncePerTrade(ctx context.Context) (once *Query, pairs int, err error) {
	if q.err != nil {
		return q, 0, q.err
	}
	if mayHavePairs, err := q.mayHavePairs(ctx); !mayHavePairs {
		return q, 0, err
	}
	mode := cmp.Or(q.pending, &AmendmentOptions{Mode: IgnoreAmendments}).Mode
	if q, err = q.oneBudget().amendedWhole(ctx); err != nil {
		return nil, 0, err
	}
	return q.withoutSecondReports(ctx, q.by, mode)
}

// mayHavePairs is false if the stream's fields, or the flags of its executions, show that each trade has one record.
func (q *Query) mayHavePairs(ctx context.Context) (bool, error) {
	if q.holdsExecutions() {
		return q.hasSecondParties(ctx)
	}
	return q.mayReportBothParties(), nil
}

// amendedTrades is amended for a query that adds up trades in the groups of some keys.
func (q *Query) amendedTrades(ctx context.Context, o *AmendmentOptions, fields, keys []string) (*Query, int, error) {
	mode, mayHavePairs := cmp.Or(o, q.pending, new(AmendmentOptions)).Mode, false
	if mode != IgnoreAmendments && q.err == nil {
		var err error
		if mayHavePairs, err = q.mayHavePairs(ctx); err != nil {
			return nil, 0, err
		}
	}
	if mayHavePairs {
		fields = memberNames(q.s) // a corrected record must keep all that identifies its trade
	}
	amended, err := q.amended(ctx, o, fields, nil)
	if err != nil || !mayHavePairs {
		return amended, 0, err
	}
	return amended.withoutSecondReports(ctx, keys, mode)
}

// withoutSecondReports is OncePerTrade for a query whose amendments are applied, in some mode.
func (q *Query) withoutSecondReports(ctx context.Context, keys []string, mode AmendmentMode) (*Query, int, error) {
	if q.holdsExecutions() {
		return q.withoutSecondParties(ctx, keys, mode)
	}
	s := q.newPairSearch(keys)
	if err := s.lookBack(ctx, mode); err != nil {
		return nil, 0, err
	}
	s.among = s.candidates(ctx)
	if s.among.isEmpty() {
		return q, 0, nil
	}
	mem := q.budget.Step()
	defer mem.Reset()
	err := s.run(ctx, mem, 1)
	for passes := 4; errors.Is(err, ErrMemory) && passes <= pairPassesMax; passes *= 4 {
		mem.Reset()
		err = s.run(ctx, mem, passes)
	}
	if err == nil && s.restsOnOneAccount {
		used := slices.Concat(keys, q.pred.Pinned())
		if err = roles.Read(q.resolver()).Ask([]string{roles.Account}, used); err != nil {
			err = fmt.Errorf("%w: a trade may be reported to both parties, and %w", ErrInvalid, err)
		}
	}
	if err != nil || len(s.paired) == 0 {
		return q, 0, err
	}
	once, omitted := s.omitByCondition(*q)
	if len(omitted) > 0 {
		once.edits = q.omitting(omitted)
	}
	return once, len(s.paired), q.budget.Reserve(int64(len(omitted)) * omissionBytes)
}

// omitByCondition makes q leave out all sales if each has its purchase, as at a venue, because a condition is much
// faster than an edit for each. It returns the records that still need an edit.
func (s *pairSearch) omitByCondition(q Query) (once *Query, omitted []recordPlace) {
	var kept []stream.Seq // the sales that count, because they are the earlier report
	sales := 0
	for _, p := range s.paired {
		if p.isSale {
			sales++
		} else if p.keptSale != noSale {
			kept = append(kept, p.keptSale)
		}
	}
	slices.Sort(kept)
	isVenue := sales+len(kept) == s.sales
	for _, p := range s.paired {
		_, passes := slices.BinarySearch(kept, p.seq) // another partition has the same sequence numbers
		if !isVenue || !p.isSale || passes {
			omitted = append(omitted, p.recordPlace)
		}
	}
	if isVenue {
		q.Where(Or(Not(s.isSale()), In("seq", kept...)))
	}
	return &q, omitted
}

// omitting returns the edits of q, with further records left out.
func (q *Query) omitting(places []recordPlace) map[*stream.Snapshot]editList {
	omitted := map[*stream.Snapshot]editList{}
	for _, at := range places {
		v := q.snapshots()[at.stream]
		omitted[v] = append(omitted[v], tradeEdit{seq: at.seq})
	}
	edits := map[*stream.Snapshot]editList{}
	maps.Copy(edits, q.edits)
	for v, list := range omitted {
		list = append(list, q.edits[v]...) // after the omissions, which outrank a correction
		slices.SortStableFunc(list, func(x, y tradeEdit) int { return cmp.Compare(x.seq, y.seq) })
		edits[v] = slices.CompactFunc(list, func(x, y tradeEdit) bool { return x.seq == y.seq })
	}
	return edits
}

// A pairSearch reads the selected records that have a trade and a quantity.
type pairSearch struct {
	q              *Query
	fields         []string // the quantity, ts, and then those below
	key            []int    // the places among fields of all that the two records of a trade share
	account, order []int
	side           codeColumn // its Field is empty if the sign of the quantity is the side

	among   picks       // the records that may be of a pair
	start   periodStart // the search also has some records before it: see lookBack
	cut     *Interval   // of the query's rows; may be nil
	current [2]int64    // the first and the last time of the interval that was needed last

	sales  int            // within the period
	paired []secondReport // one for each trade with both reports
	// unsure are further such trades, whose records have neither different accounts nor the same second. Each may
	// also be the exit from a position at the price of its entry.
	unsure []secondReport
	// restsOnOneAccount means that two records count as two trades, and would be one if their accounts differed.
	restsOnOneAccount bool
}

// A secondReport is the record of a trade that does not count.
type secondReport struct {
	recordPlace
	isSale   bool
	keptSale stream.Seq // the sale that counts in its place within the period, or noSale
}

const noSale = math.MaxUint64

// The words that the table of a pairSearch has for the last record of a trade that awaits its other side.
const (
	awaitedSide = iota // 1 more than the side, or 0 if there is no such record
	awaitedTime
	awaitedAccount
	awaitedOrder
	awaitedStream
	awaitedSeq
	awaitedWords
)

func (q *Query) newPairSearch(keys []string) *pairSearch {
	qty := q.field(roles.Quantity)
	s := &pairSearch{q: q.ungrouped().Where(q.isTraded()), fields: []string{qty, "ts"},
		start: periodStart{ts: math.MinInt64}, current: [2]int64{1, 0}}
	if q.cuts() {
		s.cut = &q.interval
	}
	place := func(names ...string) (places []int) {
		for _, name := range names {
			c, err := lookupAny(q.s, name, 0)
			if err != nil { // the stream lacks the role
				continue
			}
			for _, word := range c.words(q.s) {
				places, s.fields = append(places, len(s.fields)), append(s.fields, word.name)
			}
		}
		return places
	}
	s.key = append(place(q.field(roles.Trade), q.field(roles.Symbol), "venue", q.field(roles.Price)), place(keys...)...)
	s.account, s.order = place(q.field(roles.Account)), place(q.field(roles.Order))
	if q.hasRole(roles.Side) {
		s.fields = append(s.fields, q.field(roles.Side))
		s.side = q.codeColumn(roles.Side, &s.fields, len(s.fields)-1)
	}
	return s
}

// ungrouped returns a copy of q for a search among its records. The query itself reports the gaps.
func (q *Query) ungrouped() *Query {
	all := *q
	all.by, all.top, all.interval, all.whole, all.history, all.missing = nil, 0, Interval{}, false, false, nil
	all.pending, all.having = nil, Pred{}
	return &all
}

func (q *Query) isTraded() Pred {
	trade := q.role(roles.Trade)
	return And(Not(isEmpty(trade)), Not(q.isPlaceholder(trade)), Ne(q.field(roles.Quantity), 0))
}

// isPlaceholder returns a condition for the records that have a value such as -1 in place of a trade's ID.
func (q *Query) isPlaceholder(trade schema.Member) Pred {
	var values []Pred
	for _, text := range fixrecord.Placeholders {
		switch {
		case trade.Kind == schema.UUID:
		case trade.Kind.IsID():
			values = append(values, Eq(trade.Name, text))
		case hasStrings(q.env.Names, trade.Name):
			if code, ok := q.env.Names.Number(trade.Name, text); ok {
				values = append(values, Eq(trade.Name, code))
			}
		case trade.Kind.Signed() && text == "-1":
			values = append(values, Eq(trade.Name, -1))
		}
	}
	return Or(values...)
}

// isSale holds for the records that run counts as sales.
func (s *pairSearch) isSale() Pred {
	if s.side.Field.Name == "" {
		return And(s.q.isTraded(), Lt(s.fields[0], 0))
	}
	return And(s.q.isTraded(), oneOf(s.side.Codes, uint8(shapes.Sell)))
}

// run finds the pairs in some passes, each of which takes a share of the trades.
func (s *pairSearch) run(ctx context.Context, mem *Budget, passes int) error {
	s.sales, s.paired, s.unsure = 0, nil, nil
	for pass := range passes {
		table := keytable.New(len(s.key)+1, make([]uint64, awaitedWords), mem)
		keys := make([][]uint64, len(s.key)+1)
		var taken []int
		var ids [rowsWindow]uint32
		err := new(*s.q).pick(s.among, 0).eachRows(ctx, s.fields, func(rows *Rows) error {
			taken = s.share(rows, pass, passes, taken[:0], keys)
			if err := table.Insert(keys, ids[:len(taken)]); err != nil {
				return err
			}
			sides := s.sidesOf(rows)
			for k, i := range taken {
				if err := s.take(rows, i, sides[i], table.Value(ids[k]), mem); err != nil {
					return err
				}
			}
			return nil
		})
		table.Free()
		if err != nil {
			return err
		}
	}
	if s.among != nil && len(s.paired)+len(s.unsure) > 0 {
		if err := s.countSales(ctx); err != nil {
			return err
		}
	}
	if 2*(len(s.paired)+len(s.unsure)) > s.sales { // a venue reports most trades twice, and few exits keep the price
		s.paired = append(s.paired, s.unsure...)
	} else if len(s.unsure) > 0 {
		s.restsOnOneAccount = true
	}
	return nil
}

// countSales counts the sales of the period, of which the passes have seen only some.
func (s *pairSearch) countSales(ctx context.Context) error {
	result, err := new(*s.q).Where(And(s.isSale(), Ge("ts", s.start.ts), Ge("seq", s.start.seq))).Run(ctx, Count())
	if err != nil {
		return err
	}
	sales, _ := result.At(0, 0).Int64()
	s.sales = int(sales)
	return nil
}

// share appends the rows of one pass to taken, and sets keys to their columns.
func (s *pairSearch) share(rows *Rows, pass, passes int, taken []int, keys [][]uint64) []int {
	for i := range rows.n {
		if passes == 1 || int(shardOf(folded(rows, s.key, i), passes)) == pass {
			taken = append(taken, i)
		}
	}
	for k := range keys {
		keys[k] = keys[k][:0]
	}
	for _, i := range taken {
		for k, place := range s.key {
			keys[k] = append(keys[k], uint64(rows.vals[place][i]))
		}
		qty := rows.vals[0][i]
		keys[len(s.key)] = append(keys[len(s.key)], uint64(max(qty, -qty)))
	}
	return taken
}

// folded returns a number that stands for some columns of a row. It is 0 if they are all 0.
func folded(rows *Rows, places []int, i int) (sum uint64) {
	for _, place := range places {
		if word := uint64(rows.vals[place][i]); word != 0 {
			sum = fold(sum, word)
		}
	}
	return sum
}

func (s *pairSearch) sidesOf(rows *Rows) []int64 {
	if s.side.Field.Name != "" {
		return s.side.read(rows)
	}
	sides := sized(&s.side.scratch, rows.n)
	for i, qty := range rows.Bits(0) {
		sides[i] = int64(uint64(qty) >> 63)
	}
	return sides
}

// take pairs a record with the one that its trade awaits, or else lets it wait.
func (s *pairSearch) take(rows *Rows, i int, side int64, awaited []uint64, mem *Budget) error {
	if uint64(side) > uint64(shapes.Sell) {
		return nil
	}
	isSale := side == int64(shapes.Sell)
	if isSale && s.start.includes(rows.vals[1][i], rows.Seq(i)) {
		s.sales++
	}
	own := [awaitedWords]uint64{awaitedSide: uint64(side) + 1, awaitedTime: uint64(rows.vals[1][i]),
		awaitedAccount: folded(rows, s.account, i), awaitedOrder: folded(rows, s.order, i),
		awaitedStream: uint64(rows.Stream(i)), awaitedSeq: uint64(rows.Seq(i))}
	if !s.areOfOneTrade(own[:], awaited) {
		copy(awaited, own[:])
		return nil
	}
	purchase, sale := own[:], awaited
	if isSale {
		purchase, sale = sale, purchase
	}
	awaited[awaitedSide] = 0
	second, isCounted := s.secondOf(purchase, sale)
	if !isCounted {
		return nil
	}
	list := &s.paired
	if own[awaitedAccount] == awaited[awaitedAccount] && secondsApart(own[:], awaited, s.q.s.Unit()) > 0 {
		list = &s.unsure
	}
	return budget.Append(mem, list, second)
}

// secondOf returns the record of a trade to leave out. isCounted is false if both are before the period.
func (s *pairSearch) secondOf(purchase, sale []uint64) (_ secondReport, isCounted bool) {
	placeOf := func(r []uint64) recordPlace { return recordPlace{int(r[awaitedStream]), stream.Seq(r[awaitedSeq])} }
	bought, sold := int64(purchase[awaitedTime]), int64(sale[awaitedTime])
	hasPurchase, hasSale := s.start.includes(bought, placeOf(purchase).seq), s.start.includes(sold, placeOf(sale).seq)
	switch {
	case !hasSale:
		return secondReport{recordPlace: placeOf(purchase), keptSale: noSale}, hasPurchase
	case hasPurchase && sold < bought && s.endsBetween(sold, bought):
		return secondReport{recordPlace: placeOf(purchase), keptSale: placeOf(sale).seq}, true
	}
	return secondReport{recordPlace: placeOf(sale), isSale: true}, true
}

// endsBetween reports whether the interval of a time ends before a later one.
func (s *pairSearch) endsBetween(earlier, later int64) bool {
	if s.cut == nil {
		return false
	}
	if earlier < s.current[0] || earlier > s.current[1] {
		s.current[0], s.current[1], _ = s.cut.Bounds(earlier, s.q.s.Unit()) // the query checks its interval
	}
	return later > s.current[1]
}

func (s *pairSearch) areOfOneTrade(own, awaited []uint64) bool {
	if awaited[awaitedSide] == 0 || awaited[awaitedSide] == own[awaitedSide] {
		return false
	}
	seconds := secondsApart(own, awaited, s.q.s.Unit())
	if own[awaitedAccount] != awaited[awaitedAccount] || seconds >= twoAccountsApartMax {
		return seconds < twoAccountsApartMax
	}
	isBookedBack := own[awaitedOrder] != 0 && own[awaitedOrder] == awaited[awaitedOrder]
	isOne := !isBookedBack && seconds < oneAccountApartMax
	s.restsOnOneAccount = s.restsOnOneAccount || !isOne
	return isOne
}

func secondsApart(own, awaited []uint64, unit schema.Unit) int64 {
	apart := int64(own[awaitedTime] - awaited[awaitedTime])
	return max(apart, -apart) / unit.PerSecond()
}
