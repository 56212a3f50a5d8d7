package query

import (
	"fmt"
	"math"
	"strings"

	"example.com/ledger/internal/base/lazyregexp"
	"example.com/ledger/internal/format/exact"
	"example.com/ledger/schema"
)

// A feeSum is PositionOptions.Fee: fields that are added or subtracted.
type feeSum struct {
	fields  []schema.Member
	factors []int64 // with the sign, from each field's decimals to scale
	scale   uint8
}

var feeTerm = lazyregexp.New(`^\s*[+,]?\s*(-?)\s*([^-+,\s]+)\s*`)

func parseFeeSum(s *schema.Schema, text string) (sum feeSum, _ error) {
	for rest := text; rest != ""; {
		term := feeTerm.FindStringSubmatch(rest)
		if term == nil {
			return sum, fmt.Errorf("%w: write the fees as in fee, -fee or fee+tax, not %.60q", ErrInvalid, text)
		}
		field, ok := s.Member(term[2])
		if !ok {
			return sum, fmt.Errorf("%w: the stream has no field %.60s", ErrInvalid, term[2])
		}
		sign := int64(1)
		if term[1] == "-" {
			sign = -1
		}
		sum.fields, sum.factors = append(sum.fields, field), append(sum.factors, sign)
		sum.scale = max(sum.scale, field.Scale)
		rest = strings.TrimPrefix(rest, term[0])
	}
	for i, field := range sum.fields {
		sum.factors[i] *= pow10(sum.scale - field.Scale).Int64()
	}
	return sum, nil
}

// total adds up the stored values of the fields. It reports whether the result fits.
func (s *feeSum) total(value func(field int) int64) (int64, bool) {
	var sum exact.Int
	for i, factor := range s.factors {
		v := value(i)
		if v < 0 && !s.fields[i].Kind.Signed() {
			return math.MaxInt64, false
		}
		sum.AddMul(uint64(v), uint64(factor), true, true)
	}
	return sum.Int64()
}

// stated holds for the records that have a fee.
func (s *feeSum) stated() Pred {
	var each []Pred
	for _, field := range s.fields {
		each = append(each, Ne(field.Name, 0))
	}
	return Or(each...)
}

// FeeFields returns the condition that a record has one of the fees of PositionOptions.Fee, and their most decimals.
func FeeFields(s *schema.Schema, text string) (stated Pred, decimals uint8, _ error) {
	sum, err := parseFeeSum(s, text)
	return sum.stated(), sum.scale, err
}
