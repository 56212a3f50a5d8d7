package query

import (
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// An orderPlace identifies a record among several partitions.
type orderPlace struct {
	stream int
	seq    uint64
}

// An eventPlace identifies a record of the stream of orders or of the stream of fills.
type eventPlace struct {
	orderPlace
	isFill bool
}

// An orderEvent is the part of a record that concerns one order. A trade between two orders gives two events.
type orderEvent struct {
	eventPlace
	ts, px, qty          int64
	account, sym, source int64
	fixrecord.Totals                  // CumQty, LeavesQty and so on, if the execution report stores them
	entrySeq             uint64       // the sequence number by which fills name an order: see orderRules.bySeq
	net                  *netFill     // the fill after its bust or correction; nil if it has none
	report               *stateReport // the order state in the record, if any; valid until the next batch
	order, client, prior nameID
	day, flags           uint32 // day is the trading day of an execution report, as YYYYMMDD; otherwise 0
	kind                 shapes.Kind
	side                 shapes.Side
	sidePlace            uint16 // roles.Codes.Place of the side, for filters; 0 if the stream uses standard codes
	followsGap           bool
}

// A netFill is the price and quantity of a fill after an amendment (a bust or correction), and the amendment's time.
type netFill struct {
	moment
	px, qty   int64
	earliest  int64    // the amendment's timestamp minus a minute, to allow for clock skew at the venue
	lacksTime bool     // the amendment's timestamp is not after the fill's, so it probably just copies the fill's
	flags     uint32   // the flags of the amendment
	before    *netFill // the result of the previous amendment, if any
}

func (e *orderEvent) isTrade() bool {
	return e.kind == shapes.Execute || e.kind == shapes.Print || e.kind == shapes.KindFilled
}

func (e *orderEvent) isCopy() bool { return e.kind == shapes.Memo && e.flags&shapes.FlagReplay != 0 }

func (e *orderEvent) isImmediate() bool {
	return e.kind == shapes.IOC || e.kind == shapes.FOK || e.kind == shapes.Market
}

func (e *orderEvent) enters() bool {
	return e.kind == shapes.New || e.kind == shapes.Limit || e.kind == shapes.PostOnly || e.isImmediate()
}

func (e *orderEvent) opens() bool {
	return e.prior == 0 && (e.kind == shapes.New || e.kind == shapes.Pending || e.kind == shapes.Reject)
}

// A RecordError says why a record cannot be part of a list of orders.
type RecordError string

func (e RecordError) Error() string { return string(e) }
