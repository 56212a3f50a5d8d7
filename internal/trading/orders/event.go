package orders

import (
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// A Place identifies a record among several partitions.
type Place struct {
	Stream int
	Seq    uint64
}

// An Origin identifies a record of the stream of orders or of the stream of fills.
type Origin struct {
	Place
	IsFill bool
}

// An Event is the part of a record that concerns one order. A trade between two orders gives two events.
type Event struct {
	Origin
	TS, Px, Qty          int64
	Account, Sym, Source int64
	fixrecord.Totals              // CumQty, LeavesQty and so on, if the execution report stores them
	EntrySeq             uint64   // the sequence number by which fills name an order: see Rules.BySeq
	Net                  *NetFill // the fill after its bust or correction; nil if it has none
	Report               *Report  // the order state in the record, if any; valid until the next batch
	Order, Client, Prior ID
	Day, Flags           uint32 // day is the trading day of an execution report, as YYYYMMDD; otherwise 0
	Kind                 shapes.Kind
	Side                 shapes.Side
	SidePlace            uint16 // roles.Codes.Place of the side, for filters; 0 if the stream uses standard codes
	IsMaker              bool   // the event is a fill, and its order is known to have rested
	FollowsGap           bool
	IsStop               bool // the event enters a stop order
	NeverRests           bool // the kind is New or the order is a stop, and its terms are those of an immediate order
	HasUnknownTerms      bool // the kind is New, and the time in force or the order's type has no word
}

// A NetFill is the price and quantity of a fill after an amendment (a bust or correction), and the amendment's time.
type NetFill struct {
	Moment
	Px, Qty   int64
	Earliest  int64    // the amendment's timestamp minus a minute, to allow for clock skew at the venue
	LacksTime bool     // the amendment's timestamp is not after the fill's, so it probably just copies the fill's
	Flags     uint32   // the flags of the amendment
	Before    *NetFill // the result of the previous amendment, if any
}

// IsTrade reports whether the event is a fill, or a trade of a feed.
func (e *Event) IsTrade() bool {
	return e.Kind == shapes.Execute || e.Kind == shapes.Print || e.Kind == shapes.KindFilled
}

// IsCopy reports whether the event repeats a fill that another record may have too.
func (e *Event) IsCopy() bool { return e.Kind == shapes.Memo && e.Flags&shapes.FlagReplay != 0 }

func (e *Event) isImmediate() bool {
	return e.Kind == shapes.IOC || e.Kind == shapes.FOK || e.Kind == shapes.Market || e.NeverRests
}

// Enters reports whether the event enters an order.
func (e *Event) Enters() bool {
	return e.Kind == shapes.New || e.Kind == shapes.Limit || e.Kind == shapes.PostOnly || e.isImmediate()
}

// Opens reports whether the event can be the first execution report of an order. A pending request that states a total
// is about an order that has traded.
func (e *Event) Opens() bool {
	isPendingNew := e.Kind == shapes.Pending && e.CumQty == 0
	return e.Prior == 0 && (e.Kind == shapes.New || isPendingNew || e.Kind == shapes.Reject)
}

// A RecordError says why a record cannot be part of a list of orders.
type RecordError string

func (e RecordError) Error() string { return string(e) }
