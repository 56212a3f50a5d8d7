package query

import (
	"fmt"
	"math"
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/budget"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Vocabulary has the strings that the codes of a stream's fields stand for.
// A *dictionary.Dictionary is one.
type Vocabulary interface {
	// Len returns a field's highest code.
	Len(field string) int
	Text(field string, code uint64) (string, bool)
	Number(field, text string) (uint64, bool)
}

// A comparedField is a column of one side of a reconciliation.
type comparedField struct {
	schema.Field
	time       bool
	unit       schema.Unit
	vocabulary Vocabulary
	codes      int         // that the vocabulary has
	meanings   roles.Codes // without a Role unless the field has sides, kinds or statuses
	null       *int64
}

func newComparedField(q *Query, c column, v Vocabulary) comparedField {
	f := comparedField{Name: c.name, Kind: c.kind, Scale: c.scale, unit: q.s.Unit(), vocabulary: v}
	if null, ok := q.nulls[c.name]; ok {
		f.null = &null
	}
	d, _ := v.(Dictionary)
	f.meanings, _ = q.withNames(d).resolver().CodesOf(c.name)
	if f.time = c.id == colTime || f.IsTime(); v != nil {
		f.codes = v.Len(c.name)
	}
	return f
}

// perUnit returns the stored value of 1, or of one second.
func (f *comparedField) perUnit() uint64 {
	if f.time {
		return uint64(f.unit.PerSecond())
	}
	return uint64(math.Pow10(int(f.Scale))) // exact up to 10^22
}

func (f *comparedField) isCode(word uint64) bool { return word-1 < uint64(f.codes) }

// text returns a value's string, or its digits if it has none. It fails if the string was lost.
func (f *comparedField) text(word uint64) (string, bool) {
	if f.isCode(word) {
		return f.vocabulary.Text(f.Name, word)
	}
	if names := shapes.NamesOf(f.Name); f.codes == 0 && word < uint64(len(names)) && names[word] != "" {
		return names[word], true
	}
	return string(f.AppendValue(nil, int64(word))), true
}

// word is the inverse of text.
func (f *comparedField) word(text string) (uint64, bool) {
	if f.codes > 0 {
		if code, ok := f.vocabulary.Number(f.Name, text); ok {
			return code, true
		}
	} else if code, ok := shapes.ParseCode(f.Name, text); ok {
		return code, true
	}
	v, err := f.ParseValue(text)
	return uint64(v), err == nil && !f.isCode(uint64(v))
}

// A fieldConverter turns a value of the right stream into the word that the left stream would store.
// It fails if there is no such word. A nil fieldConverter changes nothing.
type fieldConverter func(word uint64) (uint64, bool)

func newFieldConverter(left, right comparedField, mem *Budget) (fieldConverter, error) {
	switch {
	case left.time != right.time:
		return nil, fmt.Errorf("%w: cannot compare %s with %s: only one is a time", ErrInvalid, left.Name, right.Name)
	case left.codes > 0 || right.codes > 0:
		return stringConverter(left, right, mem)
	case left.perUnit() == right.perUnit() && (left.Kind == schema.U64) == (right.Kind == schema.U64):
		return nil, nil
	}
	factor, divisor := max(1, left.perUnit()/right.perUnit()), right.perUnit()/left.perUnit()
	signed, highest, lowest := right.Kind.Signed(), uint64(math.MaxUint64), uint64(0)
	if left.Kind.Signed() {
		highest, lowest = math.MaxInt64, 1<<63
	}
	return func(word uint64) (uint64, bool) {
		negative := signed && int64(word) < 0
		if negative {
			word = -word
		}
		lost, word := bits.Mul64(word, factor)
		if divisor > 1 {
			lost, word = word%divisor, word/divisor
		}
		if negative {
			return -word, lost == 0 && word <= lowest
		}
		return word, lost == 0 && word <= highest
	}, nil
}

// withNulls makes the null of the right stream that of the left one, and no other value. Either may be nil.
func (convert fieldConverter) withNulls(left, right *int64) fieldConverter {
	if left == nil || right == nil || (convert == nil && *left == *right) {
		return convert
	}
	return func(word uint64) (_ uint64, ok bool) {
		if word == uint64(*right) {
			return uint64(*left), true
		}
		ok = true
		if convert != nil {
			word, ok = convert(word)
		}
		return word, ok && word != uint64(*left)
	}
}

// wordConverters turns the values of both streams into one left value for each of their roles.Codes.Classes. A value
// without a word equals only itself, and only if it has none on the left either.
func wordConverters(left, right *roles.Codes) (ofLeft, ofRight fieldConverter) {
	leftClasses, rightClasses := left.Classes(right)
	first := map[uint64]uint64{} // by class
	for _, v := range slices.Backward(left.Values) {
		first[leftClasses[uint64(v.Key)]] = uint64(v.Key)
	}
	ofLeft = func(word uint64) (uint64, bool) {
		if key, ok := first[leftClasses[word]]; ok {
			return key, true
		}
		return word, true
	}
	return ofLeft, func(word uint64) (uint64, bool) {
		if key, ok := first[rightClasses[word]]; ok {
			return key, true
		}
		hasNoWord := leftClasses[word] == 0 && rightClasses[word] == 0
		return word, hasNoWord && !left.AreStrings && !right.AreStrings
	}
}

func stringConverter(left, right comparedField, mem *Budget) (fieldConverter, error) {
	type conversion struct {
		word     uint64
		ok, done bool
	}
	cache, err := budget.Make[conversion](mem, max(256, right.codes+1))
	return func(word uint64) (uint64, bool) {
		c := &conversion{}
		if word < uint64(len(cache)) {
			c = &cache[word]
		}
		if !c.done {
			if text, ok := right.text(word); ok {
				c.word, c.ok = left.word(text)
			}
			c.done = true
		}
		return c.word, c.ok
	}, err
}
