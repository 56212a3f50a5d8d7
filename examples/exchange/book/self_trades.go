package book

import "example.com/ledger/shapes"

// CancelOwn prevents self-trades. Call it before Apply: it cancels the resting orders of o's own account that o would
// trade with, and appends them to cancelled. The account 0 stands for an unknown one, and has no orders of its own.
func (e *Engine) CancelOwn(o *shapes.Order, cancelled []Resting) []Resting {
	if o.Account == 0 || o.Side > shapes.Sell || (o.Kind != shapes.Limit && o.Kind != shapes.IOC) {
		return cancelled
	}
	b := e.Book(o.Sym)
	if o.Kind == shapes.Limit && b.find(o.Order) != nil { // Apply rejects it
		return cancelled
	}
	_, other := b.sides(o.Side)
	first, left := len(cancelled), o.Qty
	for maker := range other.all(o.Sym) {
		if left <= 0 || other.key(maker.Px) < other.key(o.Px) {
			break
		}
		if maker.Account == o.Account {
			cancelled = append(cancelled, maker)
		} else {
			left -= maker.Qty
		}
	}
	for _, own := range cancelled[first:] {
		b.cancel(own.ID, own.Qty)
	}
	return cancelled
}
