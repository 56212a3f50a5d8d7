package orders

import (
	"cmp"
	"fmt"
	"math"
	"math/bits"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/shapes"
)

// This file applies an event to its order. docs/reference/orders.md explains the statuses and the notes.

type orderNotes uint32

const (
	noteNoStart orderNotes = 1 << iota
	noteNoFills
	noteGap
	noteLegs
	noteUnclear
	noteShrunk
	noteUnpriced
	noteOverfilled
	noteReopened
	noteRenewed
	noteCopies
	noteNamesake
	notePostOnly
	noteDoneForDay
	noteUnstored
	noteUnamended
	noteSurplus
	noteOtherLeaves
	noteDayPassed
	noteOverruled
	noteLapsed
	noteOnlyFills

	// The flags below are internal. Unlike the notes above, they are not shown to users.
	flagBegun     // an event has been applied
	flagLeaves    // a report has stated the remaining quantity
	flagDayOnly   // the order is good only for its day
	flagLasting   // the order is good beyond its day
	flagUncounted // a report other than a fill says that the order is filled, but has no CumQty
	flagMultileg  // the order's records have several symbols
	flagReported  // rareOrderState.report holds a reported state, which overrides the summed events
	flagUnsureID  // the records may belong to two orders
	flagAmended   // the order has a bust or correction; in a stream of order states, a fill has no price
	flagIdle      // the order has had no event since FlagIdle ran, so it may be evicted

	notesPrinted = flagBegun - 1
	// With any of these notes, the open quantity of an order that has not ended is unknown.
	notesUnknown = noteNoStart | noteNoFills | noteGap | noteLegs | noteUnclear | noteOnlyFills
)

var orderNoteTexts = [...]string{"start missing", "fills missing", "records dropped", "filled in legs",
	"unclear event", "filled or reduced", "price missing", "overfilled", "reopened by amendment", "renewed",
	"copied fills", "same ID as another order", "post-only", "done for the day", "some fills missing",
	"CumQty not amended", "more fills than reported", "LeavesQty differs", "day has passed", "later report overruled",
	"may have lapsed", "only fills"}

// text returns the text of a single note.
func (n orderNotes) text() string { return orderNoteTexts[bits.TrailingZeros32(uint32(n))] }

func (n orderNotes) all(yield func(string) bool) {
	n &= notesPrinted
	for i := 0; n>>i != 0; i++ {
		if n>>i&1 != 0 && !yield(orderNoteTexts[i]) {
			return
		}
	}
}

type fillTotal struct {
	filled int64
	value  exact.Int
}

func (t *fillTotal) add(other fillTotal) {
	t.filled += other.filled
	t.value.Add(other.value)
}

type orderState struct {
	fillTotal
	px, qty              int64
	left                 int64 // the open quantity; with execution reports it is unset until Table.settle runs
	account, sym, source int64
	entry, firstFill     int64
	last, lastEvent      int64 // last is the time of the last event; lastEvent also counts busts and corrections
	more                 *rareOrderState
	decided              Place  // the position of the execution report that shows the most progress
	number               uint32 // the index in Table.states; after a merge, that of the surviving order
	day                  uint32 // the trading day of the last record, as YYYYMMDD
	order, client        ID
	accepted             ID // the OrderID in the order's acknowledgement (its New record)
	fillClient           ID // the ClOrdID in the execution report of the last fill
	notes                orderNotes
	ending               shapes.Kind // how the order ended: Cancel, Reject, Expire or Execute (filled); else 0
	side                 shapes.Side
	sidePlace            uint16 // roles.Codes.Place of the side, for filters; 0 if the stream uses standard codes
	hasStart, isAccepted bool
	isSelected           bool
	unsure               unsureCells

	request, earlierRequest request // the last two, if the engine's decisions are stored
	hasEarlyFill            bool    // a record of the stream of fills is older than the order
	replacement             replacementTie
	stop                    stopState
	isPresumedOver          bool // it was done for the day with a rest, and has ended only because it has no TimeInForce
	isSpread                bool // filled is the progress of a spread, and value is that of its legs
}

// A stopState says what becomes of a stop order once it is triggered. It is 0 for any other order, and after that.
type stopState uint8

const (
	restsOnceTriggered stopState = iota + 1
	lapsesOnceTriggered
)

// unsureCells are the parts of an order's row in which two readings of its records differ.
type unsureCells uint8

const (
	unsureStatus unsureCells = 1 << iota // and the open quantity
	unsureFilled
	unsureTerms  // the price and the quantity
	unsureByFill // the cause is a fill that contradicts the order
)

// rareOrderState has the fields that most orders do not need.
type rareOrderState struct {
	statedTotals
	*stateHistory // nil unless each record holds its order's whole state
	// captured sums the fills in trade captures or state records; copied sums replayed fills. The two may overlap.
	captured, copied fillTotal
	unreduced        int64 // quantity that has traded, but that the feed has not yet removed from the book
	events           []int // Annotations.Tags, or the order's numbers among the Candidates
	amended          []amendedFill
	queue            *amendmentQueue // nil while amended is short
	former           []tableName     // the IDs that the order has given up in a replacement, or lost to other orders
	report           Report          // the order's merged state, if the records have state fields
	sinceReport      int64           // the quantity filled in the stream of fills since the last state record
	records          []Origin        // see Rules.KeepsRecords
	beforeChange     *formerTerms    // see changeRequest
	spread           spreadProgress
	opening          OpeningSides
	hasLostID        bool   // the order is unclear only because a later entry has its ID
	matched          uint64 // see Row.Matched
}

func (t *Table) rare(s *orderState) *rareOrderState {
	switch last := len(t.spare) - 1; {
	case s.more != nil:
	case last >= 0:
		s.more, t.spare = t.spare[last], t.spare[:last]
		*s.more = rareOrderState{}
	default:
		s.more = new(rareOrderState)
		t.uncharged += budget.Footprint[rareOrderState]()
	}
	return s.more
}

// isOver reports whether the execution reports so far show that the order has ended or is completely filled.
func (s *orderState) isOver() bool {
	if s.ending != 0 {
		return true
	}
	total, traded := s.qty, s.filled
	if s.more != nil {
		total, traded = total+s.more.beyond, max(traded, s.more.cumQty)
	}
	return s.qty > 0 && traded >= total && s.notes&(flagAmended|noteLegs) == 0
}

func (t *Table) apply(s *orderState, e *Event) error {
	if t.FillsApart && t.HasKinds && !t.TradesInOrders {
		s.followTie(e)
	}
	switch {
	case t.IsReports:
		t.applyReport(s, e)
	case t.HoldsStates:
		t.applyState(s, e)
	case e.isDecision():
		t.applyDecision(s, e)
	case t.HasDecisions && !e.IsFill && !t.takeRequest(s, e):
	default:
		t.applyRequest(s, e)
		t.takeReport(s, e)
	}
	s.notes = s.notes&^flagIdle | flagBegun
	if !e.IsFill {
		s.order, s.client = cmp.Or(s.order, e.Order), cmp.Or(s.client, e.Client)
		s.account, s.sym = cmp.Or(s.account, e.Account), cmp.Or(s.sym, e.Sym)
	}
	s.last, s.lastEvent, s.day = e.TS, max(s.lastEvent, e.TS), e.Day
	t.today = e.Day
	if s.filled < 0 || s.qty < 0 {
		return RecordError(fmt.Sprintf("record %d: the order's quantity exceeds 63 bits", e.Seq))
	}
	if bytes := t.uncharged; bytes > 0 {
		t.uncharged = 0
		return t.mem.Reserve(bytes)
	}
	return nil
}

// applyRequest applies an event from a stream of order requests or book events. In such a stream, the quantity of a
// replacement is the new open quantity, not the order's total.
func (t *Table) applyRequest(s *orderState, e *Event) {
	switch {
	case t.refusesReplacement(s, e), e.Kind >= shapes.KindLeft && !t.HasImportKinds:
		s.notes |= noteUnclear
	case e.IsTrade():
		t.applyTrade(s, e)
	case e.Kind == shapes.New && s.isAccepted:
	case e.Enters(), e.Kind == shapes.Replace:
		t.applyTerms(s, e)
	case e.Kind == shapes.KindLeft:
		if e.Qty < s.left && !t.FillsApart {
			s.notes |= noteShrunk
		}
		s.left = min(s.left, e.Qty)
	case e.Kind == shapes.Reduce:
		s.reduce(e.Qty)
	case e.Kind != shapes.Memo:
		s.applyAnswer(e)
		if e.Kind == shapes.Reject && s.ending == shapes.Reject {
			t.returnID(s, e)
		}
	}
}

func (t *Table) applyTerms(s *orderState, e *Event) {
	isRefill := s.more != nil && s.more.unreduced > 0
	if isRefill {
		s.more.unreduced = 0
	}
	if e.Kind == shapes.Replace && !isRefill && s.hasEnded() {
		return
	}
	s.accept(e)
	if t.HasImportKinds && !t.HasNullPrices { // such a feed states each price, and that of a spread may be 0
		s.px = e.Px
	}
	s.hasStart = s.hasStart || e.Enters()
	if s.hasStart && e.Qty > 0 {
		s.qty, s.left = s.qty-s.left+e.Qty, e.Qty
	}
	switch {
	case e.Enters() && (e.Qty == 0 || e.Side > shapes.Sell):
		s.ending = shapes.Reject
	case e.IsStop:
		s.stop = restsOnceTriggered
		if e.NeverRests || e.Px == 0 {
			s.stop = lapsesOnceTriggered
		}
	case e.isImmediate(), e.Qty == 0:
		s.ending = shapes.Cancel
	case e.Kind == shapes.PostOnly && !t.IsFeed && !t.HasDecisions && !t.TradesInOrders:
		s.notes |= notePostOnly
	case e.HasUnknownTerms:
		s.notes |= noteUnclear
	}
}

func (t *Table) applyTrade(s *orderState, e *Event) {
	if e.IsFill == t.FillsApart {
		s.fill(&s.fillTotal, e)
	}
	if e.IsFill != t.TradesInOrders && e.Kind != shapes.Print {
		s.left -= min(s.left, e.Qty)
	}
	if e.Kind == shapes.KindFilled {
		t.rare(s).unreduced += e.Qty
	}
	if e.Px == 0 && (!s.hasStart || t.HasNullPrices) {
		s.notes |= noteUnpriced
	}
	s.trigger()
}

// trigger turns a stop order into an ordinary order.
func (s *orderState) trigger() {
	if s.stop == lapsesOnceTriggered {
		s.ending = cmp.Or(s.ending, shapes.Cancel)
	}
	s.stop = 0
}

func (s *orderState) reduce(qty int64) {
	if s.more != nil {
		traded := min(qty, s.more.unreduced)
		s.more.unreduced -= traded
		qty -= traded
	}
	switch {
	case s.left == 0, s.ending != 0:
	case qty >= s.left:
		s.ending = shapes.Cancel
	default:
		s.qty, s.left = s.qty-qty, s.left-qty
	}
}

// accept notes that s is accepted and open. It copies e's IDs, account, price and (the first time) side, but not
// quantity.
func (s *orderState) accept(e *Event) {
	if !s.isAccepted {
		s.side, s.sidePlace = e.Side, e.SidePlace
	}
	s.order, s.client = cmp.Or(e.Order, s.order), cmp.Or(e.Client, s.client)
	s.account, s.px = cmp.Or(e.Account, s.account), cmp.Or(e.Px, s.px)
	s.isAccepted, s.ending = true, 0
}

// applyAnswer applies a Pending, Cancel, Expire or Reject event. These mean the same in every type of stream.
func (s *orderState) applyAnswer(e *Event) {
	isWorking := s.isAccepted || s.firstFill != math.MaxInt64
	if e.Opens() && !isWorking && !s.hasStart {
		s.hasStart, s.px, s.qty, s.left = true, e.Px, e.Qty, e.Qty
	}
	switch e.Kind {
	case shapes.Pending:
	case shapes.Cancel, shapes.Expire:
		s.ending = e.Kind
	case shapes.Reject: // the venue rejects the order, a request to change the order, or a duplicate
		isOfOther := s.filled > 0 || differ(e.Client, s.client) || e.Order != s.order
		if e.Prior == 0 && (!isWorking || !isOfOther) {
			s.ending = cmp.Or(s.ending, e.Kind)
		}
	default:
		s.notes |= noteUnclear
	}
}

func (s *orderState) fill(total *fillTotal, e *Event) {
	net := NetFill{Moment: e.moment(), Px: e.Px, Qty: e.Qty}
	if e.Net != nil {
		net = *e.Net
	}
	if net.Qty > 0 {
		s.firstFill = min(s.firstFill, e.TS)
	}
	s.lastEvent = max(s.lastEvent, net.TS)
	total.filled += net.Qty
	total.value.AddMul(uint64(net.Px), uint64(net.Qty), true, true)
}

// merge combines two entries that have turned out to be the same order, and returns the result. s may be nil.
func (t *Table) merge(s, other *orderState) *orderState {
	if s == nil {
		return other
	}
	if other.number < s.number {
		s, other = other, s
	}
	isFurther := s.notes&flagLeaves != 0 && s.knownFilled() > other.knownFilled() // s has progressed further than other
	wasReplaced := s.isAccepted && !s.hasStart && other.hasStart                  // s began by replacing other
	s.add(other.fillTotal)
	if more := other.more; more != nil {
		t.rare(s).captured.add(more.captured)
		s.more.copied.add(more.copied)
		s.more.matched |= more.matched
		s.more.opening |= more.opening
		s.more.records = append(s.more.records, more.records...)
		s.more.events = append(s.more.events, more.events...)
		s.more.amended = append(s.more.amended, more.amended...)
		s.more.former = append(s.more.former, more.former...)
		if more.spread.filled > s.more.spread.filled {
			s.more.spread = more.spread
		}
		if more.cumQty > s.more.cumQty || (more.cumQty == s.more.cumQty && !wasReplaced) {
			s.more.statedTotals = more.statedTotals
		}
	}
	if isFurther || wasReplaced {
		s.px = cmp.Or(s.px, other.px)
	} else if other.isAccepted || s.qty == 0 || other.notes&flagLeaves != 0 {
		s.px, s.qty = cmp.Or(other.px, s.px), other.qty
	}
	if other.decided.Seq > s.decided.Seq {
		s.decided = other.decided
	}
	s.accepted, s.ending = cmp.Or(s.accepted, other.accepted), cmp.Or(s.ending, other.ending)
	s.account, s.sym = cmp.Or(s.account, other.account), cmp.Or(s.sym, other.sym)
	s.firstFill, s.lastEvent = min(s.firstFill, other.firstFill), max(s.lastEvent, other.lastEvent)
	s.hasStart, s.isAccepted = s.hasStart || other.hasStart, s.isAccepted || other.isAccepted
	s.isSelected, s.notes = s.isSelected || other.isSelected, s.notes|other.notes
	other.number = s.number
	return s
}

// settle computes an order's final quantities and notes after the last record, as of the given day (YYYYMMDD).
func (t *Table) settle(s *orderState, now uint32) {
	if t.HoldsStates {
		t.settleState(s)
		return
	}
	t.applyClears(s)
	if s.more != nil && s.more.copied.filled > s.more.captured.filled {
		s.add(s.more.copied)
		s.notes |= noteCopies
	} else if s.more != nil {
		s.add(s.more.captured)
	}
	if !s.hasStart {
		s.notes |= noteNoStart
	}
	if !t.IsReports && !t.IsFeed && !t.TradesInOrders && !t.FillsApart {
		s.notes |= noteNoFills
	}
	if t.IsReports {
		s.settleReports()
		t.settleDay(s, now)
	} else if s.more != nil {
		t.settleReport(s)
	}
	if s.qty > 0 && s.filled > s.qty && s.notes&noteLegs == 0 {
		s.notes |= noteOverfilled
	}
	if s.left > 0 && s.number <= t.beforeGap {
		s.notes |= noteGap
	}
	if s.left == 0 || s.ending != 0 { // these notes matter only while the order is open
		s.notes &^= noteReopened | noteRenewed | notePostOnly | noteDoneForDay | noteOnlyFills
		if s.notes&flagUnsureID == 0 {
			s.notes &^= noteNamesake
		}
	}
	if s.ending != 0 && s.ending != shapes.Execute {
		s.notes &^= noteOtherLeaves
	}
}

// Special values of the open quantity.
const (
	openUnknown  = -1 // the order may have ended
	openUnstated = -2 // the order can trade, but no report has its quantity
)

func (s *orderState) status() (status string, open int64) {
	isUsedUp := s.qty > 0 && s.left == 0 && s.notes&(noteLegs|noteUnclear) == 0
	doubts := s.notes & notesUnknown
	if s.notes&flagLeaves != 0 {
		doubts &^= noteNoStart | noteNoFills
	}
	switch {
	case s.unsure&unsureByFill != 0 && s.ending != 0: // it has ended, whatever it has filled
		return "unknown", 0
	case s.unsure&unsureStatus != 0, s.hasUnplacedFill():
		return "unknown", openUnknown
	case isUsedUp && s.filled >= s.qty, s.ending == shapes.Execute:
		return "filled", 0
	case s.ending == shapes.Reject:
		return "rejected", 0
	case s.ending == shapes.Expire:
		return "expired", 0
	case s.ending != 0 && s.notes&noteNoFills != 0, isUsedUp && s.notes&noteShrunk != 0:
		return "unknown", 0 // fills may be missing, so the order may have been filled before it ended
	case s.ending != 0, isUsedUp: // nothing is left to trade, even if a fill was later busted
		return "cancelled", 0
	case doubts != 0, s.qty == 0 && s.filled > 0 && s.notes&flagLeaves == 0:
		return "unknown", openUnknown
	case s.filled > 0:
		return "partial", s.left
	case s.isAccepted, s.notes&flagLeaves != 0:
		return "open", cmp.Or(s.left, openUnstated)
	}
	return "pending", cmp.Or(s.left, openUnstated)
}
