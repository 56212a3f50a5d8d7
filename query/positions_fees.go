package query

import (
	"fmt"

	"example.com/ledger/internal/format/exact"
	"example.com/ledger/internal/trading/lots"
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

// A feeBook reads the fees of trades.
type feeBook struct {
	column int // of the first field of sum
	sum    feeSum
	memos  []memoFees // by field; may be nil
	scale  uint8
	factor int64 // from the field's decimals to scale
}

func newFeeBook(column int, sum feeSum) *feeBook {
	scale := max(sum.scale, feeDecimalsMin)
	return &feeBook{column: column, sum: sum, scale: scale,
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

// openFees begins with a position that its holding has accepted. Without Fees, its lots have none.
func (a *accounts) openFees(id uint32, p *Position) error {
	totals, err := a.feesInUnits(p)
	if err != nil {
		return err
	}
	return invalidIfTooLarge(a.holdings.OpenFees(id, totals))
}

// feesInUnits returns the fees of a position in the decimals of the feeBook.
func (a *accounts) feesInUnits(p *Position) (lots.FeeTotals, error) {
	b, px, qty := a.fees, a.px, a.qty
	fits := true
	units := func(v Value, scale uint8, bits int) exact.Int {
		n, ok := v.scaled(scale)
		fits = fits && (ok || v.IsNull()) && n.Big().BitLen() <= bits
		return n
	}
	const feeBits = 120 // leaves room for sums within the 128 in which package lots shares a fee
	var given Fees
	if p.Fees != nil {
		given = *p.Fees
	}
	open, fees := p.Lots, given.Lots
	if !a.rules.IsFIFO {
		open, fees = []Lot{{Quantity: p.Quantity}}, []Value{given.Open}
	}
	totals := lots.FeeTotals{Paid: units(given.Paid, b.scale, feeBits),
		Realised: units(given.Realised, b.scale, feeBits)}
	rest := units(given.Open, b.scale, feeBits)
	for i, l := range open {
		size := int64(units(l.Quantity, qty, 63)[0])
		opened := lots.FeeLot{Px: int64(units(l.Price, px, 64)[0]), Qty: max(size, -size)}
		if i < len(fees) {
			opened.Fee = units(fees[i], b.scale, feeBits)
		}
		if size == 0 {
			continue
		}
		rest.Add(opened.Fee.Neg())
		totals.Lots = append(totals.Lots, opened)
	}
	if !fits || rest.Sign() != 0 {
		return totals, fmt.Errorf("%w: the fees of the opening position of account %d in instrument %d do not fit its "+
			"lots", ErrInvalid, p.Account, p.Instrument)
	}
	return totals, nil
}

// complete adds the fees to a position. Its lots are listed again, because those of one price can differ in their fees.
func (b *feeBook) complete(p *Position, h lots.FeeTotals, px, qty uint8) {
	withLots := len(p.Lots) > 0
	p.Fees = &Fees{Paid: intValue(h.Paid, b.scale), Realised: intValue(h.Realised, b.scale)}
	p.Lots = nil
	var open exact.Int
	for _, l := range h.Lots {
		open.Add(l.Fee)
		if withLots {
			p.Lots = append(p.Lots, Lot{intValue(exact.Of(l.Px), px), intValue(exact.Of(l.Qty), qty)})
			p.Fees.Lots = append(p.Fees.Lots, intValue(l.Fee, b.scale))
		}
	}
	p.Fees.Open = intValue(open, b.scale)
}
