package lots

import (
	"math"
	"math/big"
	"math/bits"

	"example.com/ledger/internal/format/exact"
)

// A holding is one account's position in one instrument. Its realised profit is the cost of the
// open quantity minus paid. It fills two cache lines.
type holding struct {
	lots     lotQueue // FIFO
	quantity exact.Int
	paid     exact.Int   // for all purchases, minus the proceeds of all sales
	cost     exact.Int   // of the open quantity; with FIFO, 0 until the replay ends
	traded   [2]total128 // by shapes.Side
	trades   int64
	closed   int64 // FIFO: the quantity that is still to be removed from the oldest lots
}

// A total128 is a signed sum in 128 bits.
type total128 struct{ lo, hi uint64 }

func (t *total128) addProduct(a, b int64) {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	lo, carry := bits.Add64(t.lo, lo, 0)
	t.lo, t.hi = lo, t.hi+carry+hi-uint64(a>>63&b+b>>63&a)
}

func (t total128) wide() exact.Int { return exact.Int{t.lo, t.hi, uint64(int64(t.hi) >> 63)} }

// count adds a trade to the totals. Here and below, qty is negative for a sale.
func (h *holding) count(px, qty int64) {
	h.trades++
	h.quantity.AddInt(qty)
	h.paid.AddProduct(px, qty)
	t := &h.traded[uint64(qty)>>63]
	lo, carry := bits.Add64(t.lo, uint64(max(qty, -qty)), 0)
	t.lo, t.hi = lo, t.hi+carry
}

// split returns how much of a trade closes the position, and how much opens a lot.
func (h *holding) split(qty int64) (closes, opens int64) {
	size, sign := (qty^qty>>63)-qty>>63, uint64(int64(h.quantity[2])>>63)
	held := (h.quantity[0] ^ sign) - sign
	if (h.quantity[0]^sign)>>63|(h.quantity[1]^sign)|(h.quantity[2]^sign) != 0 {
		held = math.MaxInt64
	}
	excess, less := bits.Sub64(held, uint64(size), 0) // min would compile to a branch
	closes = int64((uint64(size) + excess&-less) & (sign ^ uint64(qty>>63)))
	return closes, size - closes
}

// tradeAverage updates the cost of the open quantity.
func (h *holding) tradeAverage(px, qty int64) {
	open := int64(h.quantity[0])
	narrow := h.quantity[1] == uint64(open>>63) && h.quantity[2] == h.quantity[1]
	size, closed := uint64(max(open, -open)), uint64(max(qty, -qty))
	switch {
	case int64(h.quantity[2])^qty >= 0 || narrow && open == 0:
		h.cost.AddProduct(px, qty)
	case narrow && closed >= size:
		h.cost = exact.Int{}
		h.cost.AddProduct(px, open+qty)
	case narrow && h.cost[2] == uint64(int64(h.cost[1])>>63):
		removeShare(&h.cost, closed, size)
	default:
		num, den := h.cost.Big(), h.quantity.Big()
		h.cost.Add(exact.FromBig(exact.DivHalfEven(num.Mul(num, new(big.Int).SetUint64(closed)), den.Abs(den))).Neg())
	}
}

// removeShare subtracts cost*part/whole, rounded half to even, from a cost of at most 128 bits.
// It requires part < whole <= 2^63.
func removeShare(cost *exact.Int, part, whole uint64) {
	sign := cost[2]
	lo, borrow := bits.Sub64(cost[0]^sign, sign, 0)
	hi, _ := bits.Sub64(cost[1]^sign, sign, borrow)
	rest, low := bits.Mul64(lo, part)
	var shareHi uint64
	if hi != 0 {
		top, middle := bits.Mul64(hi, part)
		middle, carry := bits.Add64(middle, rest, 0)
		shareHi, rest = bits.Div64(top+carry, middle, whole)
	}
	shareLo, rest := bits.Div64(rest, low, whole)
	_, roundUp := bits.Sub64(whole, 2*rest+shareLo&1, 0)
	lo, borrow = bits.Sub64(lo, shareLo, roundUp)
	hi, _ = bits.Sub64(hi, shareHi, borrow)
	lo, borrow = bits.Sub64(lo^sign, sign, 0)
	hi, borrow = bits.Sub64(hi^sign, sign, borrow)
	cost[0], cost[1], cost[2] = lo, hi, -borrow
}
