package plain

import "example.com/ledger/shapes"

// In a stream of requests or of a book's events, a plain order begins with its entry. It may be acknowledged, replaced
// and reduced. It is closed once it is cancelled, or once its fills have used up its open quantity. An immediate order
// is closed from its start. Later requests and fills leave it closed.
//
// An engine's rejection takes back the last request. It is expected only after an entry, or after a request that came
// too late.

// A Request is a record of a stream of requests or events. Its Client is not read.
type Request struct {
	IDs
	Time, Account, Symbol int64
	Quantity              int64 // negative if the record is odd for a reason of the caller's
	Kind                  shapes.Kind
	Side                  shapes.Side
}

// A Fill is what a record of the second stream, a trade or a decision, says about one order.
type Fill struct {
	Time, Symbol int64
	Quantity     int64 // as in a Request
	Kind         shapes.Kind
	Side         shapes.Side // that the order should have
}

// TakeRequest adds a request to its order, and returns the order's number.
func (p *Pass) TakeRequest(r *Request) Number {
	id := r.Order
	if r.Kind == shapes.Replace && r.Prior != 0 {
		id = r.Prior
	}
	o, isNew := p.orderWith(r.Scope, id)
	isExpected := o.takeOwner(r.Account, r.Symbol) && o.count(r.Quantity)
	if id != r.Order {
		key := keyOf(r.Scope, r.Order)
		p.ids.addOrderID(key, r.Order, o.number)
		isExpected = isExpected && r.Order != 0 && p.table.rename(o.key, key)
	}
	if isNew {
		isExpected = isExpected && p.enter(o, r)
	} else {
		isExpected = isExpected && p.followsRequest(o, r)
	}
	if !isExpected {
		p.doubt(o)
	}
	return o.number
}

// count adds up all quantities of an order, and reports whether no sum of them can overflow.
func (o *order) count(quantity int64) bool {
	o.total += quantity
	return quantity >= 0 && o.total >= 0
}

// enter begins an order with its first request, and reports whether that request is the entry of an order.
func (p *Pass) enter(o *order, r *Request) bool {
	o.size, o.side = r.Quantity, int64(r.Side)
	o.awaitsAnswer, o.awaitsNew = true, r.Kind != shapes.New
	switch r.Kind {
	case shapes.Limit, shapes.PostOnly, shapes.New:
	case shapes.IOC, shapes.FOK, shapes.Market:
		p.close(o)
	default:
		return false
	}
	return r.Quantity > 0
}

// followsRequest adds a further request to its order, and reports whether the request was expected.
func (p *Pass) followsRequest(o *order, r *Request) bool {
	switch r.Kind {
	case shapes.Cancel:
		o.awaitsAnswer = o.isClosed
		p.close(o)
	case shapes.Expire:
		o.awaitsAnswer = false
		p.close(o)
	case shapes.Replace:
		o.awaitsAnswer = o.isClosed
		o.size, o.time, o.isReplaced = r.Quantity, r.Time, true
		return r.Quantity > 0
	case shapes.Reduce:
		o.awaitsAnswer = o.isClosed
		p.reduce(o, r.Quantity)
	case shapes.Execute:
		p.reduce(o, r.Quantity)
	case shapes.New:
		isAwaited := o.awaitsNew
		o.awaitsNew = false
		return isAwaited
	case shapes.Reject:
		return o.isClosed
	case shapes.Pending:
	default:
		return false
	}
	return true
}

func (p *Pass) reduce(o *order, quantity int64) {
	o.size -= min(o.size, quantity)
	if o.size == 0 {
		p.close(o)
	}
}

// TakeFill adds a fill to the order that the fill names by an OrderID, and returns the order's number. isPlain means
// that the fill has surely found its order.
func (p *Pass) TakeFill(f *Fill, scope, id uint64) (_ Number, isPlain bool) {
	o, isNew := p.orderWith(scope, id)
	if isNew || !p.followsFill(o, f) {
		p.doubt(o)
	}
	return o.number, !o.isOdd
}

// TakeFillOf adds a fill to the order with the number n. It keeps that order if the fill was not expected.
func (p *Pass) TakeFillOf(f *Fill, n Number) {
	if o := p.remembered(n); o == nil || !p.followsFill(o, f) {
		p.Keep(n)
	}
}

// followsFill adds a fill to its order, and reports whether the fill was expected.
func (p *Pass) followsFill(o *order, f *Fill) bool {
	if !o.count(f.Quantity) || (p.FillsHaveSymbols && f.Symbol != o.symbol) {
		return false
	}
	switch f.Kind {
	case shapes.Execute:
		if !p.TradesInOrders {
			p.reduce(o, f.Quantity)
		}
		hasOtherSide := p.SidesAgree && f.Side != shapes.Side(o.side)
		mayPrecedeReplacement := o.isReplaced && f.Time == o.time
		return !hasOtherSide && !mayPrecedeReplacement
	case shapes.Cancel, shapes.Expire:
		p.close(o)
	case shapes.Reject:
		isAwaited := o.awaitsAnswer
		o.awaitsAnswer = false
		p.close(o)
		return isAwaited
	case shapes.New, shapes.Pending:
	default:
		return false
	}
	return true
}
