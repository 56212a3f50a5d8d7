package query

import (
	"fmt"

	"example.com/ledger/internal/base/budget"
)

// MakerAccounts plus a code of the maker's field is the Position.Account of a name that the taker's
// field lacks. See PositionOptions.Dictionary.
const MakerAccounts uint64 = 1e15

// mergeCodes maps the codes of field from to those of field to. Unlike translate, it keeps apart the
// strings that to lacks, above MakerAccounts. A code without a string is unchanged. d may be nil.
func mergeCodes(mem *Budget, d Dictionary, from, to string) (translation, error) {
	if d == nil || d.Len(from) == 0 {
		return nil, nil
	}
	codes, err := budget.Make[uint64](mem, 1+d.Len(from))
	find := d.Number // never an unused code, which a later string would get
	if !d.Has(to) {
		find = func(field, id string) (uint64, bool) { return codeOfID(nil, field, id) }
	}
	for code := range uint64(len(codes)) {
		text, ok := d.Text(from, code)
		if !ok {
			codes[code] = code
		} else if codes[code], ok = find(to, text); !ok {
			codes[code] = MakerAccounts + code
		}
	}
	return codes, err
}

// makerOnly reports whether an account is in the range that mergeCodes uses.
func (a *accounts) makerOnly(account uint64) bool {
	return account > MakerAccounts && account-MakerAccounts < uint64(len(a.makerCodes))
}

// makersOf returns the accounts of a run's makers, or nil if there is no such field.
func (a *accounts) makersOf(r *Rows) ([]int64, error) {
	if a.maker < 0 {
		return nil, nil
	} else if a.makerCodes == nil {
		return r.Bits(a.maker), nil
	}
	a.makers = a.makers[:0]
	for i, code := range r.Bits(a.maker) {
		if a.makerOnly(uint64(code)) || a.makerOnly(uint64(r.vals[3][i])) {
			return nil, fmt.Errorf("%w: record %d: account numbers just above %d cannot be mixed with names",
				ErrInvalid, r.Seq(i), MakerAccounts)
		}
		a.makers = append(a.makers, int64(a.makerCodes.of(uint64(code))))
	}
	return a.makers, nil
}
