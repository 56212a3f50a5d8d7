package plain

import (
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/trading/orders"
)

// Where each record holds its order's whole state, a plain order looks like this. Its price and quantity may change.
//
//	status            total  fill
//	new                   0     0
//	partially filled     30    30   each fill raises the total by its own quantity
//	pending cancel       30     0   and no other record changes the total
//	filled              100    70   the first final status closes the order
//	pending cancel      100     0   only a request or a final status may follow, with the same total
//
// A cancellation may state the total 0 instead, if it is the last record.

// A State is a record that holds its order's whole state.
type State struct {
	IDs
	// Report has had its Complete called. A fill that cannot be read has a negative quantity.
	orders.Report
	Account, Symbol, Side int64
}

// TakeState adds a state to its order, and returns the order's number.
func (p *Pass) TakeState(r *State) Number {
	o, isNew := p.orderWith(r.Scope, r.Order)
	if isNew {
		o.account, o.symbol, o.side = r.Account, r.Symbol, r.Side
	}
	p.logClient(o, r.Scope, r.Client)
	if r.Prior != 0 {
		p.ids.addOrderID(keyOf(r.Scope, r.Prior), r.Prior, o.number)
	}
	hasSameOwner := r.Account == o.account && r.Symbol == o.symbol && r.Side == o.side
	if !hasSameOwner || r.Prior != 0 || r.Status == 0 || !p.followsState(o, r) {
		p.doubt(o)
	} else if r.Status != roles.StatusOpen {
		p.close(o)
	}
	return o.number
}

// followsState adds a state to its order, and reports whether the state was expected.
func (p *Pass) followsState(o *order, r *State) bool {
	fill := r.LastFill.Qty
	switch {
	case o.isClosed:
		leavesClosed := r.IsRequest || r.Status != roles.StatusOpen
		return leavesClosed && !o.isSealed && r.Filled == o.total && fill == 0
	case r.Filled == o.total+fill && fill >= 0:
	case r.Filled > o.total && !p.HasLastFills:
	case r.Filled == orders.Unreported && !p.HasLastFills:
		o.isSealed = true
		return true
	default:
		o.isSealed = true
		return r.Status == roles.StatusCancelled && r.Filled == 0 && fill == 0
	}
	o.total = r.Filled
	return true
}
