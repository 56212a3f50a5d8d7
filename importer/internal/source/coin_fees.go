package source

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A spot venue may take its fee from the traded coin. The buyer then gets less than the quantity, and the seller gives
// more. The suffix fee=COLUMN of a quantity stores what has moved. A column for rebate= has the other sign.

var errCoinFee = errors.New("fee= and rebate= belong to the quantity of trades with sides, in CSV, a workbook or JSON")

// coinFee converts no cell by itself, because it depends on the row's side and symbol. See bindCoinFee.
func coinFee(operator string) Conv {
	return Conv{about: operator, key: operator, isPart: true, bind: plainly(func(string, string) (int64, error) {
		return 0, errCoinFee
	})}
}

func (c Conv) isCoinFee() bool { return c.about == "fee" || c.about == "rebate" }

// TakesFeeFromCoin reports whether fee= changes the quantity of a trade. That is so if the symbol begins with the unit
// of the fee, as BTCUSDT does with BTC. Without a unit, only a purchase pays in the coin. unit is the cell in the
// column of unit=, if there is one.
func TakesFeeFromCoin(symbol, fee, unit string, isPurchase bool) bool {
	unit = strings.TrimSpace(cmp.Or(unit, unitBeside(fee)))
	if unit == "" {
		return isPurchase
	}
	rest, isBase := strings.CutPrefix(strings.ToUpper(strings.TrimSpace(symbol)), strings.ToUpper(unit))
	return isBase && !strings.HasSuffix(rest, strings.ToUpper(unit))
}

// unitBeside returns the BTC of "0.5 BTC", and the $ of "$0.5".
func unitBeside(number string) string {
	const digits = "0123456789"
	first, last := strings.IndexAny(number, digits), strings.LastIndexAny(number, digits)
	if first < 0 {
		return ""
	}
	return strings.TrimFunc(number[:first]+number[last+1:], func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.Is(unicode.Sc, r)
	})
}

// bindCoinFee makes the reader correct the quantity of each converted trade, if a rule asks for that.
func (b *binder) bindCoinFee() error {
	r := b.r
	isCoinFee := func(bound binding) bool { return bound.rule.As.isCoinFee() }
	i := slices.IndexFunc(r.bindings, isCoinFee)
	if i < 0 {
		return nil
	}
	meanings := r.env.meanings()
	fee, side := r.bindings[i], b.find(meanings.Field(roles.Side))
	_, isColumnar := r.table.(*columnarTable)
	if isColumnar || side < 0 || fee.rule.To != r.versions.Current(meanings.Field(roles.Quantity)) {
		return errCoinFee
	}
	r.bindings[i].convert = func(string, string) (int64, error) { return 0, nil }

	signed := fee
	signed.rule.As = Decimal()
	amountOf, err := b.signedQuantity(signed)
	if err != nil {
		return err
	}
	symbolColumn := -1
	if k := b.find(meanings.Field(roles.Symbol)); k >= 0 {
		symbolColumn = r.bindings[k].from
	}
	codes, hasOwnCodes := r.env.ownCodes(b.side)
	sideField := r.bindings[side].field
	r.takeCoinFee = func(rec []byte, cells []string) *RowError {
		text, code := cells[fee.from], r.schema.Int(rec, sideField)
		if hasOwnCodes {
			code = codes.Of(code)
		}
		symbol, isPurchase := cellOr(cells, symbolColumn, r.env.symbol), code == int64(shapes.Buy)
		isCharged := strings.ContainsAny(text, "123456789")
		if !isCharged || !TakesFeeFromCoin(symbol, text, cellOr(cells, fee.other, ""), isPurchase) {
			return nil
		}
		amount, err := amountOf(text)
		if err == nil {
			err = r.moveQuantity(rec, fee, amount, shapes.Side(code))
		}
		if err != nil {
			return &RowError{Column: fee.rule.From, Text: text, Err: err}
		}
		return nil
	}
	return nil
}

func cellOr(cells []string, column int, otherwise string) string {
	if column < 0 {
		return otherwise
	}
	return cells[column]
}

// moveQuantity subtracts a fee from a purchase, or adds it to a sale.
func (r *Reader) moveQuantity(rec []byte, fee binding, amount int64, side shapes.Side) error {
	quantity := r.schema.Int(rec, fee.field)
	if side != shapes.Buy && side != shapes.Sell {
		return errCoinFee
	}
	if max(amount, -amount) >= quantity {
		return fmt.Errorf("%w: the fee is not less than the quantity", schema.ErrRange)
	}
	if isRebate := fee.rule.As.about == "rebate"; isRebate != (side == shapes.Buy) {
		amount = -amount
	}
	moved, err := addTerm(quantity, amount)
	if err != nil {
		return err
	}
	return r.schema.PutBits(rec, fee.field, moved)
}
