package query

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"unsafe"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/kernel/prefetch"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// A venue reports each trade to its buyer and to its seller. The two records have the same trade, symbol, price and
// quantity. A volume must count one of them, so this file finds the pairs and leaves out the seller's record.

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
	if q.err != nil || !q.mayReportBothParties() {
		return q, 0, q.err
	}
	if q, err = q.oneBudget().amendedWhole(ctx); err != nil {
		return nil, 0, err
	}
	return q.withoutSellers(ctx, q.by)
}

// amendedTrades is amended for a query that adds up trades in the groups of some keys.
func (q *Query) amendedTrades(ctx context.Context, o *AmendmentOptions, fields, keys []string) (*Query, int, error) {
	mayHavePairs := cmp.Or(o, q.pending, new(AmendmentOptions)).Mode != IgnoreAmendments && q.mayReportBothParties()
	if mayHavePairs {
		fields = memberNames(q.s) // a corrected record must keep all that identifies its trade
	}
	amended, err := q.amended(ctx, o, fields, nil)
	if err != nil || !mayHavePairs {
		return amended, 0, err
	}
	return amended.withoutSellers(ctx, keys)
}

// withoutSellers is OncePerTrade for a query whose amendments are applied.
func (q *Query) withoutSellers(ctx context.Context, keys []string) (*Query, int, error) {
	s := q.newPairSearch(keys)
	if isUnique, err := s.idsRise(ctx); isUnique || err != nil {
		return q, 0, err
	}
	mem := q.budget.Step()
	defer mem.Reset()
	if s.lacksPairs(ctx, mem) {
		return q, 0, nil
	}
	mem.Reset()
	err := s.run(ctx, mem, 1)
	for passes := 4; errors.Is(err, ErrMemory) && passes <= pairPassesMax; passes *= 4 {
		mem.Reset()
		err = s.run(ctx, mem, passes)
	}
	if err != nil || len(s.paired) == 0 {
		return q, 0, err
	}
	once := *q
	if len(s.paired) == s.sales { // as at a venue, where a condition is much faster than an edit for each
		return once.Where(Not(s.isSale())), len(s.paired), nil
	}
	once.edits = q.omitting(s.paired)
	return &once, len(s.paired), q.budget.Reserve(int64(len(s.paired)) * omissionBytes)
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

	sales  int
	paired []recordPlace // the sales among them that have their purchase
	// unsure are further such sales, which have neither another account than the purchase, nor its second. Each may
	// also be the exit from a position at the price of its entry.
	unsure []recordPlace
}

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
	all := *q
	all.by, all.top, all.interval, all.whole, all.history, all.missing = nil, 0, Interval{}, false, false, nil
	s := &pairSearch{q: all.Where(q.isTraded()), fields: []string{qty, "ts"}}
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

func (q *Query) isTraded() Pred {
	return And(Not(isEmpty(q.role(roles.Trade))), Ne(q.field(roles.Quantity), 0))
}

// isSale holds for the records that run counts as sales.
func (s *pairSearch) isSale() Pred {
	if s.side.Field.Name == "" {
		return And(s.q.isTraded(), Lt(s.fields[0], 0))
	}
	return And(s.q.isTraded(), oneOf(s.side.Codes, uint8(shapes.Sell)))
}

// idsRise reports whether the numbers of each symbol's trades only rise, as in most journals of one party. That takes a
// tenth of the time of run.
func (s *pairSearch) idsRise(ctx context.Context) (bool, error) {
	trade, symbol := s.q.role(roles.Trade), s.q.role(roles.Symbol)
	if trade.Kind.IsID() || symbol.Kind.IsID() {
		return false, nil
	}
	var last []uint64 // by symbol
	for rows, err := range s.q.storedRows(ctx, trade.Name, cmp.Or(symbol.Name, trade.Name)) {
		if err != nil {
			return false, err
		}
		symbols := rows.keyWords(1)
		if symbol.Name == "" {
			symbols = make([]uint64, rows.n)
		}
		for i, id := range rows.keyWords(0) {
			at := symbols[i]
			if at > math.MaxUint16 {
				return false, nil
			}
			if at >= uint64(len(last)) {
				last = append(last, make([]uint64, int(at)+1-len(last))...)
			}
			if id <= last[at] {
				return false, nil
			}
			last[at] = id
		}
	}
	return true, nil
}

// lacksPairs reports whether no purchase has the hash of a sale, as in one party's journal with IDs of any form. That
// takes a fraction of the time and the memory of run, to which any failure is left.
func (s *pairSearch) lacksPairs(ctx context.Context, mem *Budget) bool {
	trades := 0
	err := s.q.eachRows(ctx, []string{"seq"}, func(rows *Rows) error {
		trades += rows.n
		return nil
	})
	if err != nil || trades > math.MaxInt32/2 {
		return false
	}
	seen, err := budget.MakeDense[uint32](mem, 2*trades)
	if err != nil {
		return false
	}
	defer budget.Free(mem, seen)
	fields := slices.Clone(s.fields)
	leaveUnread(fields, slices.Concat([]int{1}, s.account, s.order)...)
	var scratch []uint64
	for rows, err := range s.q.storedRows(ctx, fields...) {
		if err != nil || rows.n > trades {
			return false
		}
		trades -= rows.n
		hashes := sized(&scratch, rows.n)
		clear(hashes)
		for _, place := range s.key {
			mixColumn(hashes, rows.vals[place])
		}
		if sideMarks(seen).addFindsPair(hashes, s.sidesOf(rows)) {
			return false
		}
	}
	return true
}

// sideMarks is a hash table that never grows, and so needs only four bytes for a trade: 30 bits of its hash that do not
// choose the slot, and below them a bit for each side. An empty slot is 0.
type sideMarks []uint32

// addFindsPair adds some records, and reports whether one may have met its other side. The table must not become full.
func (m sideMarks) addFindsPair(hashes []uint64, sides []int64) bool {
	const bothSides, ahead = 1<<shapes.Buy | 1<<shapes.Sell, 16
	home := func(hash uint64) int { return int(hash >> 32 * uint64(len(m)) >> 32) }
	for i, hash := range hashes {
		if i+ahead < len(hashes) {
			prefetch.Line(uintptr(unsafe.Pointer(&m[home(hashes[i+ahead])])))
		}
		if uint64(sides[i]) > uint64(shapes.Sell) {
			continue
		}
		at, mark := home(hash), uint32(hash)&^bothSides
		for m[at] != 0 && m[at]&^bothSides != mark {
			at++
			if at == len(m) {
				at = 0
			}
		}
		m[at] |= mark | 1<<uint64(sides[i])
		if m[at]&bothSides == bothSides {
			return true
		}
	}
	return false
}

// run finds the pairs in some passes, each of which takes a share of the trades.
func (s *pairSearch) run(ctx context.Context, mem *Budget, passes int) error {
	s.sales, s.paired, s.unsure = 0, nil, nil
	for pass := range passes {
		table := keytable.New(len(s.key)+1, make([]uint64, awaitedWords), mem)
		keys := make([][]uint64, len(s.key)+1)
		var taken []int
		var ids [rowsWindow]uint32
		err := s.q.eachRows(ctx, s.fields, func(rows *Rows) error {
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
	if 2*(len(s.paired)+len(s.unsure)) > s.sales { // a venue reports most trades twice, and few exits keep the price
		s.paired = append(s.paired, s.unsure...)
	}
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
	if isSale {
		s.sales++
	}
	own := [awaitedWords]uint64{awaitedSide: uint64(side) + 1, awaitedTime: uint64(rows.vals[1][i]),
		awaitedAccount: folded(rows, s.account, i), awaitedOrder: folded(rows, s.order, i),
		awaitedStream: uint64(rows.Stream(i)), awaitedSeq: uint64(rows.Seq(i))}
	if !areOfOneTrade(own[:], awaited, s.q.s.Unit()) {
		copy(awaited, own[:])
		return nil
	}
	sale := awaited
	if isSale {
		sale = own[:]
	}
	awaited[awaitedSide] = 0
	list := &s.paired
	if own[awaitedAccount] == awaited[awaitedAccount] && secondsApart(own[:], awaited, s.q.s.Unit()) > 0 {
		list = &s.unsure
	}
	return budget.Append(mem, list, recordPlace{int(sale[awaitedStream]), stream.Seq(sale[awaitedSeq])})
}

func areOfOneTrade(own, awaited []uint64, unit schema.Unit) bool {
	if awaited[awaitedSide] == 0 || awaited[awaitedSide] == own[awaitedSide] {
		return false
	}
	seconds := secondsApart(own, awaited, unit)
	if own[awaitedAccount] != awaited[awaitedAccount] {
		return seconds < twoAccountsApartMax
	}
	isBookedBack := own[awaitedOrder] != 0 && own[awaitedOrder] == awaited[awaitedOrder]
	return !isBookedBack && seconds < oneAccountApartMax
}

func secondsApart(own, awaited []uint64, unit schema.Unit) int64 {
	apart := int64(own[awaitedTime] - awaited[awaitedTime])
	return max(apart, -apart) / unit.PerSecond()
}
