package itch

import (
	"fmt"

	"example.com/ledger/shapes"
)

// An order is an open order.
type order struct {
	price, shares uint32
	locate        uint16
	side          shapes.Side // NoSide if it replaced an order that the file has not added
}

var errNoShares = invalid("it has 0 shares")

// stockEvent interprets a message about a selected stock. The offsets are those of the specification.
func (r *Reader) stockEvent(m []byte, e *Event) error {
	switch m[0] {
	case 'A', 'F':
		return r.add(m, e)
	case 'D':
		return r.remove(m, e)
	case 'U':
		return r.replace(m, e)
	case 'X':
		e.Kind = shapes.Reduce
		_, err := r.reduce(m, e)
		return err
	case 'E':
		return r.execute(m, e)
	case 'C':
		return r.executeAtPrice(m, e)
	case 'P':
		return hiddenTrade(m, e)
	case 'Q':
		cross(m, e)
	case 'B':
		e.Kind, e.Flags, e.Match = shapes.Print, shapes.FlagBust, uint64At(m, 11)
	case 'H':
		return tradingAction(m[19], e)
	}
	return nil
}

func (r *Reader) add(m []byte, e *Event) error {
	switch m[19] {
	case 'B':
		e.Side = shapes.Buy
	case 'S':
		e.Side = shapes.Sell
	default:
		return invalid("the side %+q is neither B nor S", m[19])
	}
	e.Kind, e.Order, e.Shares, e.Price = shapes.Limit, uint64At(m, 11), uint64(uint32At(m, 20)), uint32At(m, 32)
	return r.open(e)
}

// open keeps the order that an event enters.
func (r *Reader) open(e *Event) error {
	if e.Shares == 0 {
		return errNoShares
	}
	if _, ok := r.orders[e.Order]; ok {
		return invalid("order %d is already open", e.Order)
	}
	if len(r.orders) >= r.ordersMax {
		return fmt.Errorf("message %d: more orders are open than the limit of %d; select fewer symbols with --symbol",
			r.Number(), r.ordersMax)
	}
	r.orders[e.Order] = order{e.Price, uint32(e.Shares), e.Locate, e.Side}
	return nil
}

// find returns the order that a message changes, and gives e its number, side and price. An order that
// the file has not added has 0 shares.
func (r *Reader) find(m []byte, e *Event) (order, error) {
	e.Order = uint64At(m, 11)
	o, ok := r.orders[e.Order]
	if !ok {
		return o, nil
	}
	if o.locate != e.Locate {
		return o, invalid("order %d is for %s, not for %s", e.Order, r.Symbol(o.locate), r.Symbol(e.Locate))
	}
	e.Side, e.Price = o.side, o.price
	return o, nil
}

func (r *Reader) remove(m []byte, e *Event) error {
	o, err := r.find(m, e)
	if err != nil {
		return err
	}
	e.Kind, e.Shares = shapes.Cancel, uint64(o.shares)
	delete(r.orders, e.Order)
	return nil
}

// replace keeps the new order even if the old one is unknown, because its executions need the price.
func (r *Reader) replace(m []byte, e *Event) error {
	if _, err := r.find(m, e); err != nil {
		return err
	}
	e.Kind, e.Prior = shapes.Replace, e.Order
	e.Order, e.Shares, e.Price = uint64At(m, 19), uint64(uint32At(m, 27)), uint32At(m, 31)
	if err := r.open(e); err != nil {
		return err
	}
	if e.Prior != e.Order {
		delete(r.orders, e.Prior)
	}
	return nil
}

// reduce takes the shares of an execution or a partial cancellation off its order.
func (r *Reader) reduce(m []byte, e *Event) (known bool, err error) {
	shares := uint32At(m, 19)
	e.Shares = uint64(shares)
	o, err := r.find(m, e)
	switch {
	case err != nil:
		return false, err
	case shares == 0:
		return false, errNoShares
	case o.shares == 0:
		return false, nil
	case shares > o.shares:
		return false, invalid("it takes %d shares from order %d, which has %d left", shares, e.Order, o.shares)
	case shares == o.shares:
		delete(r.orders, e.Order)
	default:
		o.shares -= shares
		r.orders[e.Order] = o
	}
	return true, nil
}

func (r *Reader) execute(m []byte, e *Event) error {
	known, err := r.reduce(m, e)
	if err != nil {
		return err
	}
	e.Kind, e.Match = shapes.Execute, uint64At(m, 23)
	if !known {
		e.Flags = shapes.FlagGap
		r.Unpriced++
		r.UnpricedShares += e.Shares
	}
	return nil
}

// executeAtPrice gives two events for a non-printable execution. A later cross prints its shares, so it must
// not be a trade, but it still fills the order and changes the book.
func (r *Reader) executeAtPrice(m []byte, e *Event) error {
	printable := m[31]
	if printable != 'Y' && printable != 'N' {
		return invalid("the printable mark %+q is neither Y nor N", printable)
	}
	if _, err := r.reduce(m, e); err != nil {
		return err
	}
	e.Kind = shapes.Execute
	if printable == 'N' {
		r.second = *e
		r.second.Kind = shapes.Reduce
		e.Kind, e.Flags = shapes.KindFilled, shapes.FlagMore
	}
	e.Match, e.Price = uint64At(m, 23), uint32At(m, 32)
	return nil
}

// hiddenTrade leaves out the side: since 14 July 2014, Nasdaq sends B whichever side rested.
func hiddenTrade(m []byte, e *Event) error {
	e.Kind, e.Flags = shapes.Print, shapes.FlagHidden
	e.Order, e.Shares, e.Price, e.Match = uint64At(m, 11), uint64(uint32At(m, 20)), uint32At(m, 32), uint64At(m, 36)
	if e.Shares == 0 {
		return errNoShares
	}
	return nil
}

// cross gives no event for 0 shares, which only say that there was too little interest.
func cross(m []byte, e *Event) {
	e.Shares, e.Price, e.Match = uint64At(m, 11), uint32At(m, 27), uint64At(m, 31)
	if e.Shares > 0 {
		e.Kind, e.Flags = shapes.Print, shapes.FlagAuction
	}
}

func tradingAction(state byte, e *Event) error {
	switch state {
	case 'H', 'P', 'Q': // halted, paused, quotation only
		e.Kind = shapes.Halt
	case 'T':
		e.Kind = shapes.Resume
	default:
		return invalid("the trading state %+q is none of H, P, Q and T", state)
	}
	return nil
}
