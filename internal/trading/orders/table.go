package orders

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
// Table.shared keeps the earlier orders with that ID that a record may still refer to.

// An ID is the number of an ID in its Names, from 1. 0 means no ID.
type ID uint32

// Names assign a number to each order ID. They also store a uint64 per ID: the low 32 bits are the number of the
// last order with that ID, and the high 32 bits are the day on which the order used the ID.
type Names struct {
	*keytable.Table
	Field schema.Member
	Scope []int // the caller's columns, such as the session, that precede the ID in each key
	Words int
}

func (t *Names) width() int { return len(t.Scope) + max(1, t.Words) }

// empty returns a new, empty table with the same field and scope.
func (t *Names) empty(mem *budget.Budget) *Names {
	other := *t
	other.Table = keytable.New(t.width(), []uint64{0}, mem)
	return &other
}

// WordsOf returns an ID as it is stored, without its scope.
func (t *Names) WordsOf(id ID) []uint64 { return t.Key(uint32(id - 1))[len(t.Scope):] }

// AppendText appends a text or UUID ID. It appends nothing for 0, and if the IDs are numbers.
func (t *Names) AppendText(text []byte, id ID) []byte {
	if id == 0 || !t.Field.Kind.IsID() {
		return text
	}
	var stored [64]byte // the widest ID
	for i, word := range t.WordsOf(id) {
		binary.LittleEndian.PutUint64(stored[8*i:], word)
	}
	return t.Field.AppendID(text, stored[:t.Field.Kind.Size()])
}

// Rules describe how to interpret the records of a stream. They are fixed before any event is applied.
type Rules struct {
	// These three fields say what each record is; the first that is true applies. If none is, a record is an order.
	IsReports   bool // each record is an execution report: see orderOfReport
	HoldsStates bool // each record holds the whole state of its order: see orderOfState
	HasKinds    bool // each record is an event with a kind, such as a cancellation: see orderOfRequest

	// Where the fills are.
	IsFeed           bool // the stream is a venue's market data feed, which reports every fill
	TradesInOrders   bool // the stream of orders has trade records, which reduce the open quantities
	FillsApart       bool // the fills are in a separate stream
	HasDecisions     bool // that stream has kinds, and so the engine's own decisions too: see decisions.go
	HasLastFills     bool // each state record also holds the fill that caused it
	BySeq            bool // the stream of fills refers to orders by sequence number, not by ID
	SidesAgree       bool // as a rule, a fill has the side of its taker, so one that contradicts an order is odd
	FillsHaveSymbols bool // and so have the orders

	// How field values are interpreted.
	HasSides       bool  // the stream has a field for the side
	PerSecond      int64 // the units of ts in a second
	HasImportKinds bool  // the stream is an imported feed, which may use KindLeft and KindFilled
	HasNullPrices  bool  // the stream with the fills declares a null price, which becomes 0 in an event

	// See OpeningSides.
	HasOpening     bool
	IsOpeningWhole bool // an unknown ID is that of a closed order, which no request or event of a book can reopen

	// What the table keeps besides the states.
	KeepsHistory bool     // each order's first record and former IDs, which Candidates need
	KeepsRecords bool     // all records of each order: see Table.OpenRecords
	Edits        *Edits   // if not nil, it collects the repeated and the busted fills
	Suspects     Suspects // the orders that must remember their single fills

	// UnsettledSince, if not nil, is the time from which one of the two streams may still get records. A closed order
	// with an event since then is kept, because a rejection may take back the request that has closed it.
	UnsettledSince *int64

	Days      map[int64]SessionDays     // by session, for execution reports
	LearnDays func(session int64) error // ensures that days has a session
	Annotate  func(*Event) Annotations  // nil selects all orders
	// IsDoubted, if not nil, reports the orders that may be open for a reason that their events do not show.
	IsDoubted func(*Row) bool
	// AreApart, if not nil, reports whether an event is of another order than the one with a tag.
	AreApart func(tag int, e *Event) bool
}

// A Table holds the orders that a replay has seen so far, and finds them by ID.
type Table struct {
	Rules
	mem          *budget.Budget
	ids, clients *Names
	shared       map[sharedName]uint64        // earlier orders whose ID was reused, as day<<32 | order number, or 0
	states       budget.PagedList[orderState] // indexed from 1
	count        uint32
	today        uint32                    // the trading day of the last event, as YYYYMMDD
	beforeGap    uint32                    // orders numbered up to this value may have lost records to retention
	entries      []orderPoint              // maps a record's sequence number to its order; used only with BySeq
	clears       map[[2]int64][]orderPoint // the Clear records of each book, which is a symbol and a venue
	strays       []Event                   // fills that have matched no order yet; see EndFills
	fillCounts   fillCounts
	preview      struct {
		state orderState
		more  rareOrderState
		row   Row
	} // see copyOf and isDoubted
	rebased   Event // the buffer for the result of orderState.rebase
	uncharged int64 // bytes not yet reserved from the budget

	hasUsedToday, hasReusedOrderID bool // see IsSelfContained

	// These fields are used only when the table evicts orders.
	knowsRivals bool        // an earlier pass has already added the warnings about ambiguous IDs
	forgetting  *forgetting // nil if the table keeps all orders
	firsts      []Place     // the first record of each order
	horizon     int64       // the latest event time of any evicted order
	spare       []*rareOrderState
	numbers     []uint32
	movers      [2]nameMover
}

// NewTable returns a table without orders. names give the form of the IDs, by OrderIDs and ClientIDs.
func NewTable(rules Rules, mem *budget.Budget, names [2]*Names) *Table {
	return &Table{Rules: rules, mem: mem, ids: names[OrderIDs].empty(mem), clients: names[ClientIDs].empty(mem),
		firsts: make([]Place, 1), horizon: math.MinInt64}
}

// A tableName is an ID with the index of its table.
type tableName struct {
	table int
	id    ID
}

// A sharedName is a key of Table.shared: a reused ID with an account and a symbol, where 0 matches any.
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

// The memory of an entry in Table.shared and in Table.clears.
const sharedNameBytes, clearBytes = 64, 256

type orderPoint struct {
	at    int64
	order uint32
}

func (t *Table) all(yield func(*orderState) bool) {
	for n := range t.count {
		if s := t.states.At(n + 1); s.number == n+1 && !yield(s) {
			return
		}
	}
}

// add creates an order from its first event. orderOf has already reserved the space.
func (t *Table) add(e *Event) *orderState {
	t.count++
	s := t.states.At(t.count)
	*s = orderState{number: t.count, source: e.Source, side: e.Side, sidePlace: e.SidePlace,
		entry: e.TS, last: e.TS, lastEvent: e.TS,
		firstFill: math.MaxInt64, day: e.Day}
	if t.KeepsHistory {
		t.firsts = append(t.firsts, e.Place)
	}
	return s
}

// owner returns the last order with an ID, and the day on which that order used the ID. The order may be nil.
func (t *Table) owner(names *Names, id ID) (*orderState, uint32) {
	if id == 0 {
		return nil, 0
	}
	return t.resolve(names.Value(uint32(id - 1))[0])
}

// resolve decodes the value of an ID into an order and a day. For a merged order, it returns the survivor.
func (t *Table) resolve(value uint64) (*orderState, uint32) {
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
func (t *Table) claim(names *Names, id ID, e *Event) orderClaim {
	last, lastDay := t.owner(names, id)
	if last == nil {
		return orderClaim{}
	}
	if last.agreesWith(e) {
		// Treat equal timestamps as the same day. Some venues state the trading day only in fills, so two simultaneous
		// reports of one order can be stored with different days.
		return orderClaim{last, lastDay == e.Day || (t.IsReports && last.last == e.TS), true}
	}
	for _, key := range e.sharedNames(t.nameOf(names, id)) {
		if s, day := t.resolve(t.shared[key]); s != nil && s.agreesWith(e) {
			return orderClaim{s, day == e.Day, true}
		}
	}
	return orderClaim{last, lastDay == e.Day, false}
}

func (t *Table) nameOf(names *Names, id ID) tableName {
	if names == t.ids {
		return tableName{OrderIDs, id}
	}
	return tableName{ClientIDs, id}
}

// agreesWith reports whether the account and the symbol of an event are compatible with an order.
func (s *orderState) agreesWith(e *Event) bool {
	if differ(e.Account, s.account) {
		return false
	}
	return !differ(e.Sym, s.sym) || e.Flags&shapes.FlagImplied != 0 || s.notes&flagMultileg != 0
}

// give assigns an ID of the event e to the order s, so that later lookups of the ID find s.
func (t *Table) give(names *Names, id ID, s *orderState, e *Event) {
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
	*value = ownerValue(s, e.Day)
}

// supersede forgets any earlier order with the same OrderID, account and symbol as e, because s replaces that order.
// Otherwise, once s is evicted, a lookup of the ID would wrongly find the earlier order again.
func (t *Table) supersede(s *orderState, e *Event) {
	if len(t.shared) == 0 {
		return
	}
	keys := e.sharedNames(tableName{OrderIDs, e.Order})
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

// sharedNames returns the keys under which an earlier order with this ID may be stored in Table.shared: with e's
// account and symbol, with only the symbol, and with only the account.
func (e *Event) sharedNames(name tableName) [3]sharedName {
	return [...]sharedName{name.of(e.Account, e.Sym), name.of(0, e.Sym), name.of(e.Account, 0)}
}

func ownerValue(s *orderState, day uint32) uint64 { return uint64(day)<<32 | uint64(s.number) }

// displace runs when s takes over an ID. It saves the previous owner in t.shared if later records may refer to it.
func (t *Table) displace(name tableName, value uint64, s *orderState, e *Event) {
	old, day := t.resolve(value)
	if old == s {
		return
	}
	t.hasReusedOrderID = t.hasReusedOrderID || name.table == OrderIDs
	mayBeOpen := !old.isOver() || old.notes&flagUnsureID != 0
	if t.KeepsHistory && mayBeOpen && name.id != old.order && name.id != old.client {
		if more := t.rare(old); !slices.Contains(more.former, name) {
			more.former = append(more.former, name)
		}
	}
	otherAccount, otherSymbol := differ(old.account, e.Account), differ(old.sym, e.Sym)
	isWorking, isNamesake := !old.isOver(), !otherAccount && !otherSymbol
	isReachable := isWorking || day == e.Day
	if isNamesake { // same account and symbol: the old order stays findable only by its ClOrdID, and only if open
		isReachable = isWorking && name.table == ClientIDs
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
func (t *Table) share(key sharedName, value uint64) {
	s, _ := t.resolve(value)
	earlier, _ := t.resolve(t.shared[key])
	hasOtherOwner := key.table == ClientIDs && earlier != nil && earlier != s && earlier.client == key.id
	t.hasUsedToday = t.hasUsedToday || hasOtherOwner
	if hasOtherOwner && earlier.mayWorkOn(t.today) {
		t.shared[key.behind()] = t.shared[key]
	}
	t.shared[key] = value
}

// mayWorkOn reports whether an order may be working on a day. Unless the order is known to be good beyond its day, it
// counts as ended on later days, because many venues do not report the end of a day order.
func (s *orderState) mayWorkOn(day uint32) bool {
	isCurrent := s.day == day || s.notes&flagLasting != 0
	return isCurrent && !s.isOver()
}

// orderOf returns the order of an event, or nil if it has none.
func (t *Table) orderOf(e *Event) (*orderState, error) {
	if err := t.states.Extend(t.mem, int(t.count)+2); err != nil {
		return nil, err
	}
	switch {
	case t.IsReports:
		return t.orderOfReport(e)
	case e.IsFill:
		return t.orderOfFill(e)
	case e.Kind == shapes.Halt, e.Kind == shapes.Resume:
		return nil, nil
	case e.Kind == shapes.Clear:
		book := [2]int64{e.Sym, e.Source}
		if t.clears == nil {
			t.clears = map[[2]int64][]orderPoint{}
		}
		t.clears[book] = append(t.clears[book], orderPoint{e.TS, t.count})
		return nil, t.mem.Reserve(clearBytes)
	case t.IsFeed && e.Order != 0 && isTopOfBook(t.ids.WordsOf(e.Order)[0]):
		return nil, RecordError(fmt.Sprintf("record %d is of a top-of-book feed, which has no orders", e.Seq))
	}
	s := t.orderOfRequest(e)
	if t.BySeq && e.Kind != shapes.Cancel {
		point := orderPoint{at: int64(e.EntrySeq)} // a fill can also refer to a trade that has no order
		if s != nil {
			point.order = s.number
		}
		if err := budget.Append(t.mem, &t.entries, point); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// isTopOfBook reports whether an ID stands for a whole side of a book, and not for an order.
func isTopOfBook(id uint64) bool { return id == shapes.TopBid || id == shapes.TopAsk }

// differ reports whether a and b are both nonzero and unequal. 0 means that a value is not stated.
func differ[T ID | int64](a, b T) bool { return a != 0 && b != 0 && a != b }

// orderOfRequest returns the order of a request or of a venue's event, which may be a new order. It returns nil for a
// Print (a trade) whose order is unknown.
func (t *Table) orderOfRequest(e *Event) *orderState {
	if t.HoldsStates {
		return t.orderOfState(e)
	}
	id := e.Order
	if e.Kind == shapes.Replace {
		id = cmp.Or(e.Prior, id)
	}
	claim := t.claim(t.ids, id, e)
	s, isLive := claim.order, false
	if s != nil {
		t.applyClears(s)
		isLive = s.left > 0 && s.ending == 0
	}
	switch {
	case s != nil && e.Enters() && !claim.agrees: // with another account or symbol, it is separate despite the same ID
		t.takeID(id)
		s = t.add(e)
	case e.Kind == shapes.Print && (s == nil || t.ids.WordsOf(id)[0] == 0):
		return nil
	case s == nil:
		s = t.add(e)
	case !t.HasKinds: // without event kinds, it is unclear whether the record changes the order or reuses its ID
		s.notes |= noteUnclear
	case !e.Enters(): // the record changes the order that it names
	case isLive && e.Kind == shapes.New: // the record acknowledges the open order
	case isLive && !s.isAccepted: // the order's first record arrived after its other records
	case e.Kind == shapes.New && s.accepted == 0 && s.hasStart: // e acknowledges an order that has already ended
	case isLive && e.isImmediate() && (t.BySeq || t.IsFeed): // an immediate order never rests, so s keeps the ID
		return t.add(e)
	case isLive && t.IsFeed: // the feed repeats the record that added the order
	default: // a new order reuses the ID
		if isLive {
			t.rare(s).hasLostID = s.notes&noteUnclear == 0
			s.notes |= noteUnclear
		}
		t.takeID(id)
		s = t.add(e)
	}
	if e.Kind == shapes.New {
		s.accepted = e.Order
	}
	// If a replacement changes the ID, free the old ID, unless a fill from a separate stream could still refer to it.
	if id != e.Order && !t.FillsApart {
		t.free(id, s)
	}
	t.give(t.ids, e.Order, s, e)
	return s
}

// free releases an ID that s no longer uses after a replacement.
func (t *Table) free(id ID, s *orderState) {
	if last, _ := t.owner(t.ids, id); last == s {
		t.ids.Value(uint32(id - 1))[0] = 0
	}
	if t.KeepsHistory {
		more := t.rare(s)
		more.former = append(more.former, tableName{OrderIDs, id})
	}
}

// orderOfFill returns the order of a record from the stream of fills. If the order is unknown, orderOfFill adds the
// fill to t.strays and returns nil.
func (t *Table) orderOfFill(e *Event) (*orderState, error) {
	if t.BySeq {
		compare := func(m orderPoint, seq uint64) int { return cmp.Compare(uint64(m.at), seq) }
		i, found := slices.BinarySearchFunc(t.entries, e.EntrySeq, compare)
		if found && t.entries[i].order == 0 { // the fill refers to a trade (a Print) that has no order
			return nil, nil
		}
		if found {
			return t.states.At(t.entries[i].order), nil
		}
	} else if s := t.claim(t.ids, e.Order, e).order; s != nil {
		return s, nil
	}
	return nil, budget.Append(t.mem, &t.strays, *e)
}

// applyClears cancels an order if a Clear record emptied its book after the order was entered.
func (t *Table) applyClears(s *orderState) {
	if t.clears == nil {
		return
	}
	clears := t.clears[[2]int64{s.sym, s.source}]
	compare := func(m orderPoint, n uint32) int { return cmp.Compare(m.order, n) }
	i, _ := slices.BinarySearchFunc(clears, s.number, compare)
	mayRest := s.ending == 0 && (s.left > 0 || !s.hasStart)
	if i < len(clears) && mayRest {
		s.ending, s.lastEvent = shapes.Cancel, max(s.lastEvent, clears[i].at)
	}
}
