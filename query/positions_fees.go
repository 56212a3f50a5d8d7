package query

import (
	"fmt"
	"math"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/base/exact"
)

// Fees are those of a Position, in the units of their field. They have its decimals, and at least 8.
//
// The fee of a fill that opens a lot stays with that lot, and is realised in proportion as the lot is closed. Each part
// is rounded half to even and the rest stays open, so Realised equals Paid whenever the position is flat.
type Fees struct {
	Paid     Value   `json:"paid"`           // for all fills
	Realised Value   `json:"realised"`       // for the closed quantity: subtract it from Position.Realised
	Open     Value   `json:"open"`           // for the open quantity
	Lots     []Value `json:"lots,omitempty"` // of each of Position.Lots; in an Opening, nil means no fees
}

const feeDecimalsMin = 8

// A feeBook follows the lots of each holding a second time, with their fees. Keeping those in the holdings would slow
// down every query that does not ask for them.
type feeBook struct {
	mem      *Budget
	method   CostMethod
	column   int // of the first field of sum
	sum      feeSum
	memos    []memoFees // by field; may be nil
	scale    uint8
	factor   int64 // from the field's decimals to scale
	holdings []feeHolding
}

type feeHolding struct {
	lots           []feeLot // from first on; with AverageCost at most one
	first          int
	short          bool
	paid, realised exact.Int
}

type feeLot struct {
	lot
	fee exact.Int
}

func newFeeBook(mem *Budget, method CostMethod, column int, sum feeSum) *feeBook {
	scale := max(sum.scale, feeDecimalsMin)
	return &feeBook{mem: mem, method: method, column: column, sum: sum, scale: scale,
		factor: pow10(scale - sum.scale).Int64()}
}

// of returns the fee of a record. b may be nil.
func (b *feeBook) of(r *Rows, i int) int64 {
	if b == nil {
		return 0
	}
	if b.isPlain() {
		return r.vals[b.column][i]
	}
	fee, _ := b.total(r, i)
	return fee
}

// isPlain reports whether a fee is one field as it is stored.
func (b *feeBook) isPlain() bool {
	return len(b.sum.factors) == 1 && b.sum.factors[0] == 1 && b.memos == nil
}

func (b *feeBook) total(r *Rows, i int) (int64, bool) {
	return b.sum.total(func(field int) int64 {
		if own := r.vals[b.column+field][i]; own != 0 || b.memos == nil {
			return own
		}
		return b.memos[field][recordPlace{r.Stream(i), r.Seq(i)}]
	})
}

// zeroNulls lets an absent fee count as none. b may be nil.
func (b *feeBook) zeroNulls(r *Rows) {
	for i := 0; b != nil && i < len(b.sum.fields); i++ {
		r.zeroNulls(b.column + i)
	}
}

// check refuses fees that of would misread. b may be nil.
func (b *feeBook) check(r *Rows) error {
	if b == nil || (b.isPlain() && r.Columns[b.column].Kind.Signed()) {
		return nil
	}
	for i := range r.Len() {
		if _, fits := b.total(r, i); !fits {
			return fmt.Errorf("%w: record %d: the fee %v is too large", ErrInvalid, r.Seq(i), r.At(i, b.column))
		}
	}
	return nil
}

// holding returns the fees of a holding. Holdings are numbered in the order in which they appear.
func (b *feeBook) holding(id uint32) (_ *feeHolding, err error) {
	for int(id) >= len(b.holdings) {
		if b.holdings, err = budget.Grow(b.mem, b.holdings, 1); err != nil {
			return nil, err
		}
		b.holdings = append(b.holdings, feeHolding{})
	}
	return &b.holdings[id], nil
}

// takeShare removes part/whole of a fee, and returns it.
func takeShare(fee *exact.Int, part, whole int64) exact.Int {
	share := *fee
	if part == whole {
		*fee = exact.Int{}
		return share
	}
	removeShare(fee, uint64(part), uint64(whole))
	share.Add(fee.Neg())
	return share
}

// book adds a trade. qty is negative for a sale.
func (b *feeBook) book(id uint32, px, qty, stored int64) error {
	h, err := b.holding(id)
	if err != nil {
		return err
	}
	var fee exact.Int
	addSignedProduct(&fee, stored, b.factor)
	h.paid.Add(fee)
	size, isSale := max(qty, -qty), qty < 0
	left := size
	for left > 0 && h.first < len(h.lots) && h.short != isSale {
		oldest := &h.lots[h.first]
		closed := min(left, oldest.qty)
		h.realised.Add(takeShare(&oldest.fee, closed, oldest.qty))
		left -= closed
		oldest.qty -= closed
		if oldest.qty == 0 {
			h.first++
		}
	}
	h.realised.Add(takeShare(&fee, size-left, size))
	if left == 0 {
		return nil
	}
	h.short = isSale
	return b.push(h, feeLot{lot{px, left}, fee})
}

func (b *feeBook) push(h *feeHolding, l feeLot) (err error) {
	if 2*h.first >= len(h.lots) {
		h.lots, h.first = h.lots[:copy(h.lots, h.lots[h.first:])], 0
	}
	if b.method == AverageCost && len(h.lots) > 0 {
		all := &h.lots[0]
		if all.qty > math.MaxInt64-l.qty {
			return fmt.Errorf("%w: a position is too large to average its fees", ErrInvalid)
		}
		all.qty += l.qty
		all.fee.Add(l.fee)
		return nil
	}
	if h.lots, err = budget.Grow(b.mem, h.lots, 1); err != nil {
		return err
	}
	h.lots = append(h.lots, l)
	return nil
}

// open begins with a position that its holding has accepted. Without Fees, its lots have none.
func (b *feeBook) open(id uint32, p *Position, px, qty uint8) error {
	h, err := b.holding(id)
	if err != nil {
		return err
	}
	fits := true
	units := func(v Value, scale uint8, bits int) exact.Int {
		n, ok := v.scaled(scale)
		fits = fits && (ok || v.IsNull()) && n.Big().BitLen() <= bits
		return n
	}
	const feeBits = 120 // leaves room for sums within the 128 of removeShare
	var given Fees
	if p.Fees != nil {
		given = *p.Fees
	}
	lots, fees := p.Lots, given.Lots
	h.short = p.Quantity.num.Sign() < 0
	if b.method == AverageCost {
		lots, fees = []Lot{{Quantity: p.Quantity}}, []Value{given.Open}
	}
	h.paid, h.realised = units(given.Paid, b.scale, feeBits), units(given.Realised, b.scale, feeBits)
	rest := units(given.Open, b.scale, feeBits)
	for i, l := range lots {
		size := int64(units(l.Quantity, qty, 63)[0])
		opened := feeLot{lot: lot{int64(units(l.Price, px, 64)[0]), max(size, -size)}}
		if i < len(fees) {
			opened.fee = units(fees[i], b.scale, feeBits)
		}
		if size == 0 {
			continue
		}
		rest.Add(opened.fee.Neg())
		if err := b.push(h, opened); err != nil {
			return err
		}
	}
	if !fits || rest.Sign() != 0 {
		return fmt.Errorf("%w: the fees of the opening position of account %d in instrument %d do not fit its lots",
			ErrInvalid, p.Account, p.Instrument)
	}
	return nil
}

// complete adds the fees to a position. Its lots are listed again, because those of one price can differ in their fees.
func (b *feeBook) complete(p *Position, id uint32, px, qty uint8) {
	h, withLots := &b.holdings[id], len(p.Lots) > 0
	p.Fees = &Fees{Paid: intValue(h.paid, b.scale), Realised: intValue(h.realised, b.scale)}
	p.Lots = nil
	var open exact.Int
	for _, l := range h.lots[h.first:] {
		open.Add(l.fee)
		if withLots {
			p.Lots = append(p.Lots, Lot{intValue(exact.Of(l.px), px), intValue(exact.Of(l.qty), qty)})
			p.Fees.Lots = append(p.Fees.Lots, intValue(l.fee, b.scale))
		}
	}
	p.Fees.Open = intValue(open, b.scale)
}
