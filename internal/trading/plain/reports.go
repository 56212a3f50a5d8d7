package plain

import (
	"example.com/ledger/internal/format/fixrecord"
	"example.com/ledger/shapes"
)

// The execution reports of a plain order have one OrderID, one day and one side, and their times do not fall:
//
//	kind     ClOrdID  OrigClOrdID  quantity  CumQty  LeavesQty
//	pending  A                          100
//	new      A                          100       0        100
//	execute  A                           30      30         70   CumQty is the sum of the fills, or is omitted
//	pending  B        A                 100      30
//	replace  B        A                  50      30         20
//	execute  B                           20      50          0   the order is closed
//	reject   C        B                  50      50              a request has come too late
//
// A cancellation, an expiry or a final status closes the order too. So do fills without totals that use up the order's
// quantity, for as long as all reports agree on that quantity.

// plainFlags are those that a report of a plain order may have.
const plainFlags = shapes.FlagAuction | shapes.FlagBlock | shapes.FlagOddLot | shapes.FlagDay | shapes.FlagLasting |
	fixrecord.Endings | fixrecord.SecondParty

// A Report is an execution report.
type Report struct {
	IDs
	Time, Account, Symbol, Side int64
	Quantity                    int64 // negative if the report is odd for a reason of the caller's
	CumQty, Leaves              int64
	HasLeaves                   bool
	Day, Flags                  uint32
	Kind                        shapes.Kind
}

// TakeReport adds an execution report to its order, and returns the order's number.
func (p *Pass) TakeReport(r *Report) Number {
	o, isNew := p.orderWith(r.Scope, r.Order)
	if r.Prior == r.Client {
		r.Prior = 0
	}
	if isNew {
		o.account, o.symbol, o.side, o.day, o.time = r.Account, r.Symbol, r.Side, r.Day, r.Time
		p.logClient(o, r.Scope, r.Client)
		o.client = r.Client
		if r.opens() {
			o.size = r.Quantity
		}
	}
	if r.Client != o.client || r.Prior != 0 {
		o.hasClients = true
		p.logClient(o, r.Scope, r.Prior)
		p.logClient(o, r.Scope, r.Client)
	}
	isOfOrder := o.takeOwner(r.Account, r.Symbol) && r.Side == o.side && r.Day == o.day && r.Time >= o.time
	o.time = r.Time
	if !isOfOrder || r.Quantity < 0 || r.Flags&^plainFlags != 0 || !o.followsReport(r) {
		p.doubt(o)
	} else if o.endsWith(r) {
		p.close(o)
	}
	return o.number
}

// opens reports whether a report can be the first of an order.
func (r *Report) opens() bool {
	return r.Prior == 0 && (r.Kind == shapes.New || r.Kind == shapes.Pending || r.Kind == shapes.Reject)
}

// followsReport adds a report to its order, and reports whether the report was expected. It sets the order's size to 0
// once that is in doubt.
func (o *order) followsReport(r *Report) bool {
	switch r.Kind {
	case shapes.Execute:
		o.total += r.Quantity
		if o.isClosed || r.Quantity == 0 || o.total < 0 {
			return false
		}
	case shapes.New:
		if o.isClosed || o.hasClients {
			return false
		}
		if r.Quantity != o.size {
			o.size = 0
		}
	case shapes.Replace:
		if o.isClosed {
			return false
		}
		o.replace(r)
	case shapes.Pending, shapes.Reject:
		if r.Prior == 0 && o.hasClients { // it may be the first report of another order
			return false
		}
	case shapes.Cancel, shapes.Expire:
	default:
		return false
	}
	if r.HasLeaves && r.Leaves != o.size-o.total {
		o.size = 0
	}
	hasTotal := r.CumQty == o.total || (r.CumQty == 0 && !r.HasLeaves)
	return hasTotal && (!o.isClosed || r.Leaves == 0)
}

func (o *order) replace(r *Report) {
	skipsClient := r.Prior != 0 && r.Prior != o.client
	if skipsClient || o.client == 0 {
		o.size = 0
	} else if o.size != 0 {
		o.size = r.Quantity
	}
	if r.Client != 0 {
		o.client = r.Client
	}
}

// endsWith reports whether an expected report leaves its order closed.
func (o *order) endsWith(r *Report) bool {
	switch {
	case r.Leaves != 0:
		return false
	case r.Kind == shapes.Cancel, r.Kind == shapes.Expire, r.Flags&fixrecord.Endings != 0:
		return true
	case r.Kind == shapes.Execute && r.HasLeaves:
		return true
	case r.Kind == shapes.Reject && r.Prior == 0 && o.total == 0:
		return true
	}
	return o.size > 0 && o.total >= o.size
}
