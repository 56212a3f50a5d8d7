package book

import "example.com/ledger/shapes"

// A Top is the best price level of one side of a book. An empty side has the zero Top.
type Top struct {
	Px     int32
	Qty    int64
	Orders uint32
	Oldest uint32 // the id of the order that trades next
}

// Top returns the best level of a side.
func (b *Book) Top(code shapes.Side) Top {
	own, _ := b.sides(code)
	best := own.best()
	if best == nil {
		return Top{}
	}
	top := Top{Px: best.px, Oldest: best.head.id}
	for r := best.head; r != nil; r = r.next {
		top.Qty += int64(r.qty)
		top.Orders++
	}
	return top
}
