package shapes

// Order ids that stand for a whole side of the book in a top-of-book feed. In a venue's events, a Limit
// with such an id replaces all resting orders of its side, and a Cancel removes them. They are written
// to disk and never change.
const (
	TopBid uint64 = 0x7fffffff_746f7000
	TopAsk uint64 = TopBid + uint64(Sell)
)
