package shapes

// TopBid and TopAsk are order IDs that stand for a whole side of the book in a top-of-book feed. A Limit event with
// such an ID replaces all resting orders of its side, and a Cancel removes them. These stored values must never change.
const (
	TopBid uint64 = 0x7fffffff_746f7000
	TopAsk uint64 = TopBid + uint64(Sell)
)
