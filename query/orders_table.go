package query

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// This file decides which order an event belongs to. Senders reuse IDs, so each ID maps to the last order that had it.
// orderTable.shared keeps the earlier orders with that ID that a record may still refer to.

// A nameID is the number of an ID in its nameTable, from 1. 0 means no ID.
type nameID uint32

// A nameTable assigns a number to each order ID. It also stores a uint64 per ID: the low 32 bits are the number of the
// last order with that ID, and the high 32 bits are the day on which the order used the ID.
type nameTable struct {
	*keytable.Table
	field schema.Member
	scope []int // the orderSource columns, such as the session, that precede the ID in each key
	words int
}

func (t *nameTable) width() int { return len(t.scope) + max(1, t.words) }

// empty returns a new, empty table with the same field and scope.
func (t *nameTable) empty(mem *budget.Budget) *nameTable {
	other := *t
	other.Table = keytable.New(t.width(), []uint64{0}, mem)
	return &other
}

func (t *nameTable) wordsOf(id nameID) []uint64 { return t.Key(uint32(id - 1))[len(t.scope):] }

// appendText appends a text or UUID ID. It appends nothing for 0, and if the IDs are numbers.
func (t *nameTable) appendText(text []byte, id nameID) []byte {
	if id == 0 || !t.field.Kind.IsID() {
		return text
	}
	var stored [64]byte // the widest ID
	for i, word := range t.wordsOf(id) {
		binary.LittleEndian.PutUint64(stored[8*i:], word)
	}
	return t.field.AppendID(text, stored[:t.field.Kind.Size()])
}

// orderRules describe how to interpret the records of a stream. They are fixed before any event is applied.
type orderRules struct {
	// These three fields say what each record is; the first that is true applies. If none is, a record is an order.
	isReports   bool // each record is an execution report: see orderOfReport
	holdsStates bool // each record holds the whole state of its order: see orderOfState
	hasKinds    bool // each record is an event with a kind, such as a cancellation: see orderOfRequest

	// Where the fills are.
	isFeed           bool // the stream is a venue's market data feed, which reports every fill
	tradesInOrders   bool // the stream of orders has trade records, which reduce the open quantities
	fillsApart       bool // the fills are in a separate stream
	hasLastFills     bool // each state record also holds the fill that caused it
	bySeq            bool // the stream of fills refers to orders by sequence number, not by ID
	sidesAgree       bool // as a rule, a fill has the side of its taker, so one that contradicts an order is odd
	fillsHaveSymbols bool // and so have the orders

	// How field values are interpreted.
	hasSides       bool  // the stream has a field for the side
	perSecond      int64 // the units of ts in a second
	hasImportKinds bool  // the stream is an imported feed, which may use KindLeft and KindFilled
	hasNullPrices  bool  // the stream with the fills declares a null price, which becomes 0 in an event

	// See openingMarks.
	hasOpening     bool
	isOpeningWhole bool // an unknown ID is that of a closed order, which no request or event of a book can reopen

	// What the table keeps besides the states.
	keepsHistory bool       // each order's first record and former IDs, which Candidates need
	keepsRecords bool       // all records of each order: see orderTable.OpenRecords
	edits        *fillEdits // if not nil, it collects the repeated and the busted fills
	suspects     suspectSet // the orders that must remember their single fills

	days      map[int64]sessionDays     // by session, for execution reports
	LearnDays func(session int64) error // ensures that days has a session
	Mark      func(*orderEvent) Marks   // nil selects all orders
	// areApart, if not nil, reports whether an event is of another order than the one with a tag.
	areApart func(tag int, e *orderEvent) bool
}

// An orderTable holds the orders that a replay has seen so far, and finds them by ID.
type orderTable struct {
	orderRules
	mem          *budget.Budget
	ids, clients *nameTable
	shared       map[sharedName]uint64        // earlier orders whose ID was reused, as day<<32 | order number; 0 means none
	states       budget.PagedList[orderState] // indexed from 1
	count        uint32
	today        uint32                   // the trading day of the last event, as YYYYMMDD
	beforeGap    uint32                   // orders numbered up to this value may have lost records to retention
	entries      []orderMark              // maps a record's sequence number to its order; used only with bySeq
	clears       map[[2]int64][]orderMark // the Clear records of each book, which is a symbol and a venue
	strays       []orderEvent             // fills that have matched no order yet; see RetryStrays
	fillCounts   fillCounts
	preview      struct {
		state orderState
		more  rareOrderState
	} // see copyOf
	rebased   orderEvent // the buffer for the result of orderState.rebase
	uncharged int64      // bytes not yet reserved from the budget

	// These fields are used only when the table evicts orders.
	knowsRivals bool         // an earlier pass has already added the warnings about ambiguous IDs
	forgetting  *forgetting  // nil if the table keeps all orders
	firsts      []orderPlace // the first record of each order
	horizon     int64        // the latest event time of any evicted order
	spare       []*rareOrderState
	numbers     []uint32
	movers      [2]nameMover
}

// newOrderTable returns a table without orders. names give the form of the IDs, by ofIDs and ofClients.
func newOrderTable(rules orderRules, mem *budget.Budget, names [2]*nameTable) *orderTable {
	return &orderTable{orderRules: rules, mem: mem, ids: names[ofIDs].empty(mem), clients: names[ofClients].empty(mem),
		firsts: make([]orderPlace, 1), horizon: math.MinInt64}
}

// A tableName is an ID with the index of its table.
type tableName struct {
	table int
	id    nameID
}

// A sharedName is a key of orderTable.shared: a reused ID with an account and a symbol, where 0 matches any.
type sharedName struct {
	tableName
	account, sym int64
	isBehind     bool // selects a second slot for this key, which holds an even older order
}

func (n tableName) of(account, sym int64) sharedName {
	return sharedName{tableName: n, account: account, sym: sym}
}

func (n sharedName) behind() sharedName {
	n.isBehind = true
	return n
}

// The memory of an entry in orderTable.shared and in orderTable.clears.
const sharedNameBytes, clearBytes = 64, 256

type orderMark struct {
	at    int64
	order uint32
}

func (t *orderTable) all(yield func(*orderState) bool) {
	for n := range t.count {
		if s := t.states.At(n + 1); s.number == n+1 && !yield(s) {
			return
		}
	}
}

// add creates an order from its first event. orderOf has already reserved the space.
func (t *orderTable) add(e *orderEvent) *orderState {
	t.count++
	s := t.states.At(t.count)
	*s = orderState{number: t.count, source: e.source, side: e.side, sidePlace: e.sidePlace,
		entry: e.ts, last: e.ts, lastEvent: e.ts,
		firstFill: math.MaxInt64, day: e.day}
	if t.keepsHistory {
		t.firsts = append(t.firsts, e.orderPlace)
	}
	return s
}

// owner returns the last order with an ID, and the day on which that order used the ID. The order may be nil.
func (t *orderTable) owner(names *nameTable, id nameID) (*orderState, uint32) {
	if id == 0 {
		return nil, 0
	}
	return t.resolve(names.Value(uint32(id - 1))[0])
}

// resolve decodes a nameTable value into an order and a day. For a merged order, it returns the survivor.
func (t *orderTable) resolve(value uint64) (*orderState, uint32) {
	for n := uint32(value); n != 0; {
		s := t.states.At(n)
		if s.number == n {
			return s, uint32(value >> 32)
		}
		n = s.number
	}
	return nil, 0
}

// An orderClaim is the result of looking up an order by one of a record's IDs.
type orderClaim struct {
	order   *orderState // may be nil
	isToday bool        // the order used the ID on the record's day
	agrees  bool        // the order exists, and its account and symbol do not conflict with the record's
}

// claim looks up the most recent order with the given ID. It prefers an order whose account and symbol match e.
func (t *orderTable) claim(names *nameTable, id nameID, e *orderEvent) orderClaim {
	last, lastDay := t.owner(names, id)
	if last == nil {
		return orderClaim{}
	}
	if last.agreesWith(e) {
		// Treat equal timestamps as the same day. Some venues state the trading day only in fills, so two simultaneous
		// reports of one order can be stored with different days.
		return orderClaim{last, lastDay == e.day || (t.isReports && last.last == e.ts), true}
	}
	for _, key := range e.sharedNames(t.nameOf(names, id)) {
		if s, day := t.resolve(t.shared[key]); s != nil && s.agreesWith(e) {
			return orderClaim{s, day == e.day, true}
		}
	}
	return orderClaim{last, lastDay == e.day, false}
}

func (t *orderTable) nameOf(names *nameTable, id nameID) tableName {
	if names == t.ids {
		return tableName{ofIDs, id}
	}
	return tableName{ofClients, id}
}

// agreesWith reports whether the account and the symbol of an event are compatible with an order.
func (s *orderState) agreesWith(e *orderEvent) bool {
	if differ(e.account, s.account) {
		return false
	}
	return !differ(e.sym, s.sym) || e.flags&shapes.FlagImplied != 0 || s.notes&markMultileg != 0
}

// give assigns an ID of the event e to the order s, so that later lookups of the ID find s.
func (t *orderTable) give(names *nameTable, id nameID, s *orderState, e *orderEvent) {
	if id == 0 {
		return
	}
	value := &names.Value(uint32(id - 1))[0]
	if number := uint32(*value); number != s.number {
		if names == t.ids {
			t.supersede(s, e)
		}
		if number != 0 {
			t.displace(t.nameOf(names, id), *value, s, e)
		}
	}
	*value = ownerValue(s, e.day)
}

// supersede forgets any earlier order with the same OrderID, account and symbol as e, because s replaces that order.
// Otherwise, once s is evicted, a lookup of the ID would wrongly find the earlier order again.
func (t *orderTable) supersede(s *orderState, e *orderEvent) {
	if len(t.shared) == 0 {
		return
	}
	keys := e.sharedNames(tableName{ofIDs, e.order})
	old, _ := t.resolve(t.shared[keys[0]])
	if old == nil || old == s {
		return
	}
	for _, key := range keys {
		if owner, _ := t.resolve(t.shared[key]); owner == old {
			t.shared[key] = 0
		}
	}
}

// sharedNames returns the keys under which an earlier order with this ID may be stored in orderTable.shared: with e's
// account and symbol, with only the symbol, and with only the account.
func (e *orderEvent) sharedNames(name tableName) [3]sharedName {
	return [...]sharedName{name.of(e.account, e.sym), name.of(0, e.sym), name.of(e.account, 0)}
}

func ownerValue(s *orderState, day uint32) uint64 { return uint64(day)<<32 | uint64(s.number) }

// displace runs when s takes over an ID. It saves the previous owner in t.shared if later records may refer to it.
func (t *orderTable) displace(name tableName, value uint64, s *orderState, e *orderEvent) {
	old, day := t.resolve(value)
	if old == s {
		return
	}
	mayBeOpen := !old.isOver() || old.notes&markUnsureID != 0
	if t.keepsHistory && mayBeOpen && name.id != old.order && name.id != old.client {
		if more := t.rare(old); !slices.Contains(more.former, name) {
			more.former = append(more.former, name)
		}
	}
	otherAccount, otherSymbol := differ(old.account, e.account), differ(old.sym, e.sym)
	isWorking, isNamesake := !old.isOver(), !otherAccount && !otherSymbol
	isReachable := isWorking || day == e.day
	if isNamesake { // same account and symbol: the old order stays findable only by its ClOrdID, and only if open
		isReachable = isWorking && name.table == ofClients
	}
	if !isReachable {
		return
	}
	if t.shared == nil {
		t.shared = map[sharedName]uint64{}
	}
	before := len(t.shared)
	t.share(name.of(old.account, old.sym), value)
	if otherSymbol {
		t.shared[name.of(0, old.sym)] = value
	}
	if otherAccount {
		t.shared[name.of(old.account, 0)] = value
	}
	t.uncharged += int64(len(t.shared)-before) * sharedNameBytes
}

// share remembers an order whose ID was reused, under key. If key already holds an open order with that ClOrdID, that
// order moves to a second slot. A good-till-cancelled order can thus be found after two reuses of its ClOrdID.
func (t *orderTable) share(key sharedName, value uint64) {
	s, _ := t.resolve(value)
	earlier, _ := t.resolve(t.shared[key])
	hasOtherOwner := key.table == ofClients && earlier != nil && earlier != s && earlier.client == key.id
	if hasOtherOwner && earlier.mayWorkOn(t.today) {
		t.shared[key.behind()] = t.shared[key]
	}
	t.shared[key] = value
}

// mayWorkOn reports whether an order may be working on a day. Unless the order is known to be good beyond its day, it
// counts as ended on later days, because many venues do not report the end of a day order.
func (s *orderState) mayWorkOn(day uint32) bool {
	isCurrent := s.day == day || s.notes&markLasting != 0
	return isCurrent && !s.isOver()
}

// orderOf returns the order of an event, or nil if it has none.
func (t *orderTable) orderOf(e *orderEvent) (*orderState, error) {
	if err := t.states.Extend(t.mem, int(t.count)+2); err != nil {
		return nil, err
	}
	switch {
	case t.isReports:
		return t.orderOfReport(e)
	case e.isFill:
		return t.orderOfFill(e)
	case e.kind == shapes.Halt, e.kind == shapes.Resume:
		return nil, nil
	case e.kind == shapes.Clear:
		book := [2]int64{e.sym, e.source}
		if t.clears == nil {
			t.clears = map[[2]int64][]orderMark{}
		}
		t.clears[book] = append(t.clears[book], orderMark{e.ts, t.count})
		return nil, t.mem.Reserve(clearBytes)
	case t.isFeed && e.order != 0 && isTopOfBook(t.ids.wordsOf(e.order)[0]):
		return nil, RecordError(fmt.Sprintf("record %d is of a top-of-book feed, which has no orders", e.seq))
	}
	s := t.orderOfRequest(e)
	if t.bySeq && e.kind != shapes.Cancel {
		mark := orderMark{at: int64(e.entrySeq)} // a trade with no order gets a mark too, because a fill can refer to it
		if s != nil {
			mark.order = s.number
		}
		if err := budget.Append(t.mem, &t.entries, mark); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// isTopOfBook reports whether an ID stands for a whole side of a book, and not for an order.
func isTopOfBook(id uint64) bool { return id == shapes.TopBid || id == shapes.TopAsk }

// differ reports whether a and b are both nonzero and unequal. 0 means that a value is not stated.
func differ[T nameID | int64](a, b T) bool { return a != 0 && b != 0 && a != b }

// orderOfRequest returns the order of a request or of a venue's event, which may be a new order. It returns nil for a
// Print (a trade) whose order is unknown.
func (t *orderTable) orderOfRequest(e *orderEvent) *orderState {
	if t.holdsStates {
		return t.orderOfState(e)
	}
	id := e.order
	if e.kind == shapes.Replace {
		id = cmp.Or(e.prior, id)
	}
	claim := t.claim(t.ids, id, e)
	s, isLive := claim.order, false
	if e.enters() && !claim.agrees { // with another account or symbol, a new order is separate despite the same ID
		s = nil
	}
	if s != nil {
		t.applyClears(s)
		isLive = s.left > 0 && s.ending == 0
	}
	switch {
	case e.kind == shapes.Print && (s == nil || t.ids.wordsOf(id)[0] == 0):
		return nil
	case s == nil:
		s = t.add(e)
	case !t.hasKinds: // without event kinds, it is unclear whether the record changes the order or reuses its ID
		s.notes |= noteUnclear
	case !e.enters(): // the record changes the order that it names
	case isLive && e.kind == shapes.New: // the record acknowledges the open order
	case isLive && !s.isAccepted: // the order's first record arrived after its other records
	case e.kind == shapes.New && s.accepted == 0 && s.hasStart: // e acknowledges an order that has already ended
	case isLive && e.isImmediate() && (t.bySeq || t.isFeed): // an immediate order never rests, so s keeps the ID
		return t.add(e)
	case isLive && t.isFeed: // the feed repeats the record that added the order
	default: // a new order reuses the ID
		if isLive {
			s.notes |= noteUnclear
		}
		s = t.add(e)
	}
	if e.kind == shapes.New {
		s.accepted = e.order
	}
	// If a replacement changes the ID, free the old ID, unless a fill from a separate stream could still refer to it.
	if id != e.order && !t.fillsApart {
		t.free(id, s)
	}
	t.give(t.ids, e.order, s, e)
	return s
}

// free releases an ID that s no longer uses after a replacement.
func (t *orderTable) free(id nameID, s *orderState) {
	if last, _ := t.owner(t.ids, id); last == s {
		t.ids.Value(uint32(id - 1))[0] = 0
	}
	if t.keepsHistory {
		more := t.rare(s)
		more.former = append(more.former, tableName{ofIDs, id})
	}
}

// orderOfFill returns the order of a record from the stream of fills. If the order is unknown, orderOfFill adds the
// fill to t.strays and returns nil.
func (t *orderTable) orderOfFill(e *orderEvent) (*orderState, error) {
	if t.bySeq {
		compare := func(m orderMark, seq uint64) int { return cmp.Compare(uint64(m.at), seq) }
		i, found := slices.BinarySearchFunc(t.entries, e.entrySeq, compare)
		if found && t.entries[i].order == 0 { // the fill refers to a trade (a Print) that has no order
			return nil, nil
		}
		if found {
			return t.states.At(t.entries[i].order), nil
		}
	} else if s := t.claim(t.ids, e.order, e).order; s != nil {
		return s, nil
	}
	return nil, budget.Append(t.mem, &t.strays, *e)
}

// applyClears cancels an order if a Clear record emptied its book after the order was entered.
func (t *orderTable) applyClears(s *orderState) {
	if t.clears == nil {
		return
	}
	clears := t.clears[[2]int64{s.sym, s.source}]
	compare := func(m orderMark, n uint32) int { return cmp.Compare(m.order, n) }
	i, _ := slices.BinarySearchFunc(clears, s.number, compare)
	mayRest := s.ending == 0 && (s.left > 0 || !s.hasStart)
	if i < len(clears) && mayRest {
		s.ending, s.lastEvent = shapes.Cancel, max(s.lastEvent, clears[i].at)
	}
}
