package source

import "example.com/ledger/shapes"

// Flags of DBN records that describe a price level instead of an order.
const (
	dbnTopOfBook = 1 << 6
	dbnByPrice   = 1 << 4
)

// dbnRemove is an action that DBN lacks: it cancels all of an order.
const dbnRemove = "remove"

// A dbnUpdate is the part of a market-by-order record that changes a book.
type dbnUpdate struct {
	order  uint64
	price  int64
	size   uint32
	action string
}

// dbnLevelOf restates an update of a price level as one of a single order, whose id is derived from the
// side and, below the top of the book, the price. ok is false for other records, including levels that
// have an order id.
func dbnLevelOf(u dbnUpdate, side, flags byte) (_ dbnUpdate, ok bool) {
	top := flags&dbnTopOfBook != 0
	if !top && (flags&dbnByPrice == 0 || u.order != 0) || side != 'A' && side != 'B' ||
		u.action != "A" && u.action != "M" && u.action != "C" {
		return u, false
	}
	if u.order = 1<<63 | uint64(u.price)<<1; top {
		u.order = shapes.TopBid
	}
	if side == 'A' {
		u.order++
	}
	switch {
	case top && u.price == dbnNoPrice: // the side is empty
		u.price, u.size, u.action = 0, 0, dbnRemove
	case u.size == 0:
		u.action = dbnRemove
	case u.action == "M":
		u.action = "A" // which replaces an order with the same id, and needs none
	}
	return u, true
}
