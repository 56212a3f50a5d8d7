package source

import (
	"fmt"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// Conversions yield the codes of package shapes. A stream that states other integers gets its own in their place.

func (e *env) meanings() roles.Resolver {
	return roles.Resolve(e.history, e.history.Newest().Stored, nil, nil)
}

// ownCodes returns the meanings of a field for which the stream states other values than the standard codes.
func (e *env) ownCodes(field string) (*roles.Codes, bool) {
	if e.history.Meanings() == nil || e.dict.Has(field) {
		return nil, false
	}
	m, _ := e.history.Member(e.history.Newest().Stored, field)
	codes, isCoded := e.meanings().CodesOf(m.Name)
	return &codes, isCoded && codes.IsStated && !codes.IsStandard
}

// inOwnCodes makes a conversion to standard codes yield those of the stream.
func (e *env) inOwnCodes(f schema.Field, c convert) (convert, error) {
	codes, hasOwn := e.ownCodes(f.Name)
	switch {
	case !hasOwn:
		return c, nil
	case codes.AreStrings:
		return nil, fmt.Errorf("the stream stores %s as strings: use --map %[1]s=COLUMN:text", codes.Field.Name)
	}
	return func(text, other string) (int64, error) {
		code, err := c(text, other)
		if err != nil {
			return 0, err
		}
		return codes.Integer(code)
	}, nil
}

// wordsOrStored is the conversion of a column with words or with the stream's own integers.
func wordsOrStored(codes *roles.Codes) convert {
	return func(text, _ string) (int64, error) {
		stored, err := codes.Stored(text)
		if err != nil {
			return 0, err
		}
		return codes.Field.ParseValue(stored)
	}
}

// checkStandardCodes refuses a decoder of messages, which writes whole records, where the stream has codes of its own.
func (e *env) checkStandardCodes() error {
	for _, field := range []string{roles.Side, roles.Kind} {
		if codes, hasOwn := e.ownCodes(field); hasOwn {
			return fmt.Errorf("the stream states its own values for %s, and this format has Ledger's: "+
				"import into another stream", codes.Field.Name)
		}
	}
	return nil
}

// checkingSides makes the conversion of a side refuse a number whose meaning is unknown. A listing has a seq, and the
// numbers of its stream.
func (e *env) checkingSides(parse convert) convert {
	return func(text, seq string) (int64, error) {
		v, err := parse(text, seq)
		switch {
		case err != nil:
		case text[0] > '9':
			if e.sideWord != nil && !e.sideWord.Load() {
				e.sideWord.Store(true)
			}
		case seq != "":
		case e.sideWord != nil:
			return 0, fmt.Errorf("the stream does not state what side %d means: %s, "+
				"or state that first: ledgerctl alter DIR --values 'side:{0=buy,1=sell}'", v, sideTableHint)
		case uint64(v) > uint64(shapes.Sell):
			return 0, fmt.Errorf("side %d is neither 0 (buy) nor 1 (sell): %s, "+
				"or keep the numbers with side=COLUMN:int", v, sideTableHint)
		}
		return v, err
	}
}
