package importer

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/walltime"
	"example.com/ledger/schema"
)

// A Conv says how a cell becomes the integer of a field. Its zero value is none.
type Conv struct {
	about string // for people, as in "decimal"
	other string // a second column that it reads, or ""
	key   string // the parameters, for the fingerprint of a mapping
	time  bool   // a point in time
	vague bool   // 0 where no symbol is known
	bind  func(*env, schema.Field) (convert, error)
}

// A convert reads the cells of one column into a field: for ts one of 64 bits with
// that name. Texts are valid during the call only.
type convert func(text, other string) (int64, error)

// An env is what conversions know besides their cells: one for each input.
type env struct {
	numbers  Numbers
	times    walltime.Options
	dict     *dictionary.Dictionary
	symbol   string         // of the input, "" if none
	rounded  uint64         // times whose digits after the ninth were rounded
	composed bool           // a text was in decomposed Unicode
	ends     []func() error // called after the last row
	clocks   []*walltime.Reader
}

var errEmpty = errors.New("no value")

// plainly makes the bind function of a conversion that needs nothing but the texts.
func plainly(c convert) func(*env, schema.Field) (convert, error) {
	return func(*env, schema.Field) (convert, error) { return c, nil }
}

// Decimal is a decimal number, exactly; zeros at its end don't count. A digit more
// than the field's scale and a number beyond its kind are errors.
func Decimal() Conv {
	return Conv{about: "decimal", bind: func(e *env, f schema.Field) (convert, error) {
		q, plain := newQuick(f), e.numbers == Numbers{}
		return func(text, _ string) (int64, error) {
			if v, ok := q.read(text); ok && plain {
				return v, nil
			}
			if text == "" {
				return 0, errEmpty
			}
			return e.numbers.parse(text, f)
		}, nil
	}}
}

// Integer is a whole number as it is written, such as an id: a point or an exponent
// would be the work of a program that took it for a quantity, and may have rounded it.
func Integer() Conv {
	return Conv{about: "integer", bind: func(_ *env, f schema.Field) (convert, error) {
		q := newQuick(f)
		return func(text, _ string) (int64, error) {
			if text == "" {
				return 0, errEmpty
			}
			if strings.IndexByte(text, '.') >= 0 {
				return 0, fmt.Errorf("%q is no whole number", shorten(text))
			}
			if v, ok := q.read(text); ok {
				return v, nil
			}
			return f.ParseValue(text)
		}, nil
	}}
}

// Scaled is a whole number of steps of 10^-scale: 5853300 with scale 4 is 585.33.
func Scaled(scale uint8) Conv { return ScaledUnless(scale, "") }

// ScaledUnless is Scaled, but 0 in rows in which another column has one of values:
// what is there then is no price.
func ScaledUnless(scale uint8, column string, values ...string) Conv {
	c := Conv{about: fmt.Sprintf("integer × 10^-%d", scale), key: fmt.Sprint(scale), other: column}
	if column != "" {
		c.about += fmt.Sprintf(", 0 where %s is %s", column, strings.Join(values, " or "))
		c.key = c.about
	}
	c.bind = func(_ *env, f schema.Field) (convert, error) {
		return func(text, other string) (int64, error) {
			if column != "" && slices.Contains(values, other) {
				return 0, nil
			}
			if text == "" {
				return 0, errEmpty
			}
			// As an integer first: what is no number must not become one by a point.
			v, err := schema.ParseDecimal(text, schema.I64, 0)
			if err != nil {
				return 0, err
			}
			return f.ParseValue(schema.TrimZeros(schema.FormatDecimal(v, scale)))
		}, nil
	}
	return c
}

// Table replaces texts by numbers. Any other text is an error.
func Table(table map[string]int64) Conv { return TableBy("", table) }

// TableBy is Table, but where the table has text:other, with the text of another
// column, that counts first.
func TableBy(other string, table map[string]int64) Conv {
	var pairs []string
	for text, v := range table {
		pairs = append(pairs, fmt.Sprintf("%s=%d", text, v))
	}
	slices.Sort(pairs)
	about := "{" + strings.Join(pairs, ",") + "}"
	if other != "" {
		about += " by " + other
	}
	return Conv{about: about, other: other, key: about, bind: plainly(func(text, by string) (int64, error) {
		if other != "" {
			if v, ok := table[text+":"+by]; ok {
				return v, nil
			}
		}
		if v, ok := table[text]; ok {
			return v, nil
		}
		if text == "" {
			return 0, errEmpty
		}
		return 0, fmt.Errorf("%q is none of %s", shorten(text), about)
	})}
}

// Side is the direction of an order as a word. Numbers and signs mean different things
// at different venues: they need a table.
func Side() Conv {
	return Conv{about: "side", bind: plainly(func(text, _ string) (int64, error) {
		if v, ok := sides[text]; ok {
			return v, nil
		}
		if text == "" {
			return 0, errEmpty
		}
		if v, ok := sides[strings.ToLower(text)]; ok {
			return v, nil
		}
		return 0, fmt.Errorf("%q is not a side: say what it means in a table, as in side=COLUMN:{1=buy,2=sell}", shorten(text))
	})}
}

// Differs is the number v where two columns hold different texts, and 0 where
// they are the same.
func Differs(other string, v int64) Conv {
	return Conv{about: fmt.Sprintf("%d where it is not %s", v, other), other: other,
		key: fmt.Sprint(v), bind: plainly(func(text, other string) (int64, error) {
			if text == other {
				return 0, nil
			}
			return v, nil
		})}
}

// Fixed is always the number v.
func Fixed(v int64) Conv {
	return Conv{about: fmt.Sprint(v), key: fmt.Sprint(v),
		bind: plainly(func(string, string) (int64, error) { return v, nil })}
}

// Constant is always what a text means to another conversion: a number, or a text that
// the stream's dictionary has.
func Constant(text string, as Conv) Conv {
	return Conv{about: fmt.Sprintf("%q", text), key: text, bind: func(e *env, f schema.Field) (convert, error) {
		c, err := as.bind(e, f)
		if err != nil {
			return nil, err
		}
		return func(string, string) (int64, error) { return c(text, "") }, nil
	}}
}

// Text is a text whose number is in the stream's dictionary, which gets it if
// it is new.
func Text() Conv {
	return Conv{about: "text", bind: func(e *env, f schema.Field) (convert, error) {
		last, n := "", uint64(0)
		return func(text, _ string) (int64, error) {
			if text == "" {
				return 0, errEmpty
			}
			if text == last {
				return int64(n), nil
			}
			found, err := e.dict.Assign(f.Name, text)
			if err != nil {
				return 0, err
			}
			if _, changed := dictionary.Composed(text); changed {
				e.composed = true
			}
			last, n = strings.Clone(text), found
			return int64(n), nil
		}, nil
	}}
}

// TextOrNone is Text as our own listings write it: 0 is none.
func TextOrNone() Conv {
	return Conv{about: "text", bind: func(e *env, f schema.Field) (convert, error) {
		text, err := Text().bind(e, f)
		return func(s, other string) (int64, error) {
			if s == "0" {
				return 0, nil
			}
			return text(s, other)
		}, err
	}}
}

// errNoSymbol: neither the rows of a file nor its name have a symbol.
var errNoSymbol = errors.New("its name does not show the symbol of its rows: give --symbol, or --file-name with a pattern")

// FileSymbol is the symbol of the complete file, as Text: the one that was given, or
// that its name has. Without one the file is refused.
func FileSymbol() Conv {
	return Conv{about: "the file's symbol", bind: func(e *env, f schema.Field) (convert, error) {
		if e.symbol == "" {
			return nil, errNoSymbol
		}
		return Constant(e.symbol, Text()).bind(e, f)
	}}
}

// AnySymbol is FileSymbol for files that venues don't name after symbols: without one
// it is 0.
func AnySymbol() Conv {
	return Conv{about: "the file's symbol, 0 without one", vague: true,
		bind: func(e *env, f schema.Field) (convert, error) {
			if e.symbol == "" {
				return func(string, string) (int64, error) { return 0, nil }, nil
			}
			return Constant(e.symbol, Text()).bind(e, f)
		}}
}

// UUIDHigh is the first half of a UUID, as 64 bits; UUIDLow is the second.
func UUIDHigh() Conv { return uuidHalf("first half of a UUID", 0) }

// UUIDLow is the second half of a UUID: see UUIDHigh.
func UUIDLow() Conv { return uuidHalf("second half of a UUID", 16) }

func uuidHalf(about string, at int) Conv {
	return Conv{about: about, bind: plainly(func(text, _ string) (int64, error) {
		if text == "" {
			return 0, errEmpty
		}
		var digits [32]byte
		n, ok := 0, len(text) == 36 || len(text) == 32
		for i := 0; i < len(text) && ok; i++ {
			if len(text) == 36 && (i == 8 || i == 13 || i == 18 || i == 23) {
				ok = text[i] == '-'
				continue
			}
			digits[n] = text[i]
			n++
		}
		var b [8]byte
		if ok {
			_, err := hex.Decode(b[:], digits[at:at+16])
			_, err2 := hex.Decode(make([]byte, 8), digits[16-at:32-at])
			ok = err == nil && err2 == nil
		}
		if !ok {
			return 0, fmt.Errorf("%q is no UUID", shorten(text))
		}
		return int64(binary.BigEndian.Uint64(b[:])), nil // the bit pattern, for a field of kind u64
	})}
}

// Time is a point in time of that format.
func Time(f walltime.Format) Conv { return TimeOn("", f) }

// TimeOn is Time where another column has the date.
func TimeOn(date string, f walltime.Format) Conv {
	about := f.String()
	if date != "" {
		about += " on " + date
	}
	return Conv{about: about, key: about, other: date, time: true,
		bind: func(e *env, field schema.Field) (convert, error) {
			r, err := walltime.NewReader(f, e.times)
			if err != nil {
				return nil, err
			}
			e.ends, e.clocks = append(e.ends, r.End), append(e.clocks, r)
			counted := field.Name == "ts" // a second field of the same time is no second time
			return func(text, day string) (int64, error) {
				if text == "" || date != "" && day == "" {
					return 0, errEmpty
				}
				ts, err := r.Read(text, day)
				if counted && r.Rounded() {
					e.rounded++
				}
				return ts, err
			}, nil
		}}
}

// sides are words for the direction of an order.
var sides = map[string]int64{
	"buy": 0, "b": 0, "bid": 0, "bot": 0, "bought": 0,
	"sell": 1, "s": 1, "ask": 1, "sld": 1, "sold": 1, "offer": 1,
	"none": 2,
}

// makerBuys is whether the buyer was the maker, as the taker's side.
var makerBuys = map[string]int64{"true": 1, "false": 0, "True": 1, "False": 0, "TRUE": 1, "FALSE": 0}
