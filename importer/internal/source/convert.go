package source

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/builtin"
	"example.com/ledger/internal/text/textio"
	"example.com/ledger/internal/text/values"
	"example.com/ledger/internal/text/walltime"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// A Conv says how a cell becomes the integer of a field. Its zero value is none.
type Conv struct {
	about  string // for people, as in "decimal"
	other  string // a second column that it reads, or ""
	key    string // the parameters, for the fingerprint of a mapping
	time   bool   // a point in time
	vague  bool   // 0 where no symbol is known
	whole  bool   // Integer
	sides  bool   // yields only the standard codes of sides
	listed bool   // reads listings differently; its second argument is not empty in a row of one
	isPart bool   // an empty cell is no missing value; see textPart and coinFee
	rounds bool   // even without --round
	bind   func(*env, schema.Field) (convert, error)

	// literal, if not nil, returns the text of all rows, for an ID field.
	literal func(*env) (string, error)

	format walltime.Format // of a time
}

// isDefault reports whether the conversion leaves the meaning of a value to its field and its column.
func (c Conv) isDefault() bool { return c.about == Decimal().about || c.time && c.key == "auto" }

// A convert reads the cells of one column into a field: for ts one of 64 bits with
// that name. Texts are valid during the call only.
type convert func(text, other string) (int64, error)

// An env is what conversions know besides their cells: one for each input.
type env struct {
	numbers  Numbers
	doubt    bool // see values.Rules.DoubtPoint
	round    bool
	origin   values.Origin  // of the column that is being bound
	unquoted bool           // the current cell is an unquoted JSON number
	tally    *atomic.Uint64 // of rounded values, until the last row
	times    walltime.Options
	dict     *dictionary.Dictionary
	history  *schema.History
	sideWord *atomic.Bool   // see Config.SideWord
	symbol   string         // of the input, "" if none
	rounded  uint64         // values that were rounded
	composed bool           // a text was in decomposed Unicode
	joined   string         // see textPart
	ends     []func() error // called after the last row
	clocks   []*walltime.Reader
	notes    []string // for the user, after the last row
}

// Numbers describe how a file writes numbers.
type Numbers = values.Numbers

var errEmpty = errors.New("no value")

// plainly makes the bind function of a conversion that needs nothing but the texts.
func plainly(c convert) func(*env, schema.Field) (convert, error) {
	return func(*env, schema.Field) (convert, error) { return c, nil }
}

// Decimal is a value by the rules of package values: a number, a boolean, or the name of a side or a
// kind. In a field that has strings it is Text.
func Decimal() Conv {
	return Conv{about: "decimal", listed: true, bind: func(e *env, f schema.Field) (convert, error) {
		if codes, hasOwn := e.ownCodes(f.Name); hasOwn && codes.AreStrings {
			return Text().bind(e, f)
		} else if hasOwn {
			return wordsOrStored(codes), nil
		}
		p := e.parser(f, false)
		parse := e.parsing(p, e.origin)
		if f.Name != values.SideField || p.HasStrings() || e.origin&values.Listing != 0 {
			return parse, nil
		}
		return e.checkingSides(parse), nil
	}}
}

// parsing returns the conversion of a listed Conv.
func (e *env) parsing(p *values.Parser, column values.Origin) convert {
	return func(text, seq string) (int64, error) {
		from := column
		if !p.HasStrings() {
			from = e.numberOrigin(column)
		}
		switch {
		case text == "" && p.HasStrings():
			return 0, nil
		case text == "":
			return 0, errEmpty
		case seq != "":
			return p.Parse(text, from|values.Listing)
		}
		return p.Parse(text, from)
	}
}

// Integer is a whole number as it is written, such as an id: a point or an exponent
// would be the work of a program that took it for a quantity, and may have rounded it.
func Integer() Conv {
	return Conv{about: "integer", whole: true, bind: func(e *env, f schema.Field) (convert, error) {
		p := e.parser(f, false)
		if p.HasStrings() {
			return e.parsing(p, e.origin), nil
		}
		return func(text, _ string) (int64, error) {
			if text == "" {
				return 0, errEmpty
			}
			return p.Integer(text)
		}, nil
	}}
}

// Scaled is a whole number of steps of 10^-scale: 5853300 with scale 4 is 585.33.
func Scaled(scale uint8) Conv { return ScaledUnless(scale, "") }

// ScaledUnless is Scaled, but 0 in rows in which another column has one of unless:
// what is there then is no price.
func ScaledUnless(scale uint8, column string, unless ...string) Conv {
	c := Conv{about: fmt.Sprintf("integer × 10^-%d", scale), key: fmt.Sprint(scale), other: column}
	if column != "" {
		c.about += fmt.Sprintf(", 0 where %s is %s", column, strings.Join(unless, " or "))
		c.key = c.about
	}
	c.bind = func(e *env, f schema.Field) (convert, error) {
		steps := values.NewParser(schema.Field{Name: f.Name, Kind: schema.I64}, values.Rules{}, values.Target{})
		rules := e.rules()
		rules.Numbers, rules.DoubtPoint = Numbers{}, false
		decimal := values.NewParser(f, rules, values.Target{})
		return func(text, other string) (int64, error) {
			if column != "" && slices.Contains(unless, other) {
				return 0, nil
			}
			if text == "" {
				return 0, errEmpty
			}
			// As an integer first: what is no number must not become one by a point.
			v, err := steps.Integer(text)
			if err != nil || scale == f.Scale && f.Kind == schema.I64 {
				return v, err
			}
			return decimal.Parse(schema.TrimZeros(schema.FormatDecimal(v, scale)), 0)
		}, nil
	}
	return c
}

// Table replaces texts by numbers. Any other text is an error. Letter case is ignored, except in
// codes of one letter and where the table depends on it.
func Table(table map[string]int64) Conv { return TableBy("", table) }

// TableBy is Table, but where the table has text:other, with the text of another
// column, that counts first.
func TableBy(other string, table map[string]int64) Conv {
	var pairs []string
	sides := true
	for text, v := range table {
		sides = sides && uint64(v) <= uint64(shapes.NoSide)
		pairs = append(pairs, fmt.Sprintf("%s=%d", text, v))
	}
	slices.Sort(pairs)
	about := "{" + strings.Join(pairs, ",") + "}"
	if other != "" {
		about += " by " + other
	}
	find := finder(table)
	bind := numeric(func(text, by string) (int64, error) {
		if other != "" {
			if v, ok := table[text+":"+by]; ok {
				return v, nil
			}
		}
		if v, ok := find(text); ok {
			return v, nil
		}
		if text == "" {
			return 0, errEmpty
		}
		if v, ok := lookUpFolded(table, textio.Comparable(text)); ok && other == "" {
			return v, nil
		}
		return 0, fmt.Errorf("%q is none of %s", shorten(text), about)
	})
	return Conv{about: about, other: other, key: about, sides: sides, bind: bind}
}

// finder returns a lookup in table. For the few texts of a side, it is faster than the map.
func finder(table map[string]int64) func(string) (int64, bool) {
	var byFirst [256]struct {
		text string
		v    int64
	}
	for text, v := range table {
		if text != "" {
			byFirst[text[0]].text, byFirst[text[0]].v = text, v
		}
	}
	return func(text string) (int64, bool) {
		if text != "" && byFirst[text[0]].text == text {
			return byFirst[text[0]].v, true
		}
		v, ok := table[text]
		return v, ok
	}
}

func lookUpFolded(table map[string]int64, text string) (code int64, found bool) {
	for key, v := range table {
		if len(key) > 1 && strings.EqualFold(key, text) {
			if found && v != code {
				return 0, false
			}
			code, found = v, true
		}
	}
	return code, found
}

// numeric is plainly for a conversion that may yield the standard codes of sides and kinds.
func numeric(c convert) func(*env, schema.Field) (convert, error) {
	return func(e *env, f schema.Field) (convert, error) {
		if shapes.NamesOf(f.Name) != nil && e.dict.Has(f.Name) {
			return nil, fmt.Errorf("the stream stores %s as strings: use --map %[1]s=COLUMN:text", f.Name)
		}
		return e.inOwnCodes(f, c)
	}
}

const sideTableHint = "say what it means in a table, as in side=COLUMN:{1=buy,2=sell}"

// Side is the direction of an order as a word. Numbers and signs mean different things
// at different venues: they need a table. In a field that has strings it is Text.
func Side() Conv {
	return Conv{about: "side", sides: true, listed: true, bind: func(e *env, f schema.Field) (convert, error) {
		if codes, hasOwn := e.ownCodes(f.Name); e.dict.Has(f.Name) || (hasOwn && codes.AreStrings) {
			return Text().bind(e, f)
		}
		return e.inOwnCodes(f, func(text, _ string) (int64, error) {
			if code, ok := shapes.ParseCode(values.SideField, text); ok {
				return int64(code), nil
			}
			if text == "" {
				return 0, errEmpty
			}
			return 0, fmt.Errorf("%q is not a side: %s", shorten(text), sideTableHint)
		})
	}}
}

// Sign is the side that the sign of a quantity gives: buy above 0, sell below, and none for 0.
func Sign() Conv {
	return Conv{about: "side by sign", key: "sign", sides: true, bind: func(e *env, f schema.Field) (convert, error) {
		p, from := e.parser(f, false), e.origin
		return numeric(func(text, _ string) (int64, error) {
			if text == "" {
				return 0, errEmpty
			}
			side, err := p.Sign(text, e.numberOrigin(from))
			return int64(side), err
		})(e, f)
	}}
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
		bind: numeric(func(string, string) (int64, error) { return v, nil })}
}

// Constant is always what a text means to another conversion: a number, or a text that
// the stream's dictionary has.
func Constant(text string, as Conv) Conv {
	about, literal := fmt.Sprintf("%q", text), func(*env) (string, error) { return text, nil }
	return Conv{about: about, key: text, literal: literal, bind: func(e *env, f schema.Field) (convert, error) {
		numbers, doubt := e.numbers, e.doubt
		e.origin, e.numbers, e.doubt = 0, Numbers{}, false // the separators are only those of the file
		bind := as.bind
		if f.IsTime() {
			bind = mappedTime(Time(walltime.Format{})).bind
		}
		_, named := shapes.ParseCode(f.Name, text)
		if named && as.about == "text" && e.history != nil && builtin.Applies(e.history, f.Name) {
			bind = Decimal().bind // the built-in code, unless the field has strings
		}
		c, err := bind(e, f)
		e.numbers, e.doubt = numbers, doubt
		if err != nil {
			return nil, err
		}
		v, known := int64(0), false // converted at the first row, so that a file without rows adds no string
		return func(string, string) (_ int64, err error) {
			if !known {
				v, err = c(text, "")
				known = err == nil
			}
			return v, err
		}, nil
	}}
}

// Text is a text whose number is in the stream's dictionary, which gets it if it is new. In a
// listing, 0 is none. The field side gets its standard codes instead, unless it has strings already.
func Text() Conv {
	return Conv{about: "text", listed: true, bind: func(e *env, f schema.Field) (convert, error) {
		if codes, hasOwn := e.ownCodes(f.Name); hasOwn && codes.AreStrings {
			return e.parsing(e.parser(f, true), e.origin&^values.Typed), nil
		} else if hasOwn {
			return wordsOrStored(codes), nil
		}
		if f.Name == values.SideField && !e.dict.Has(f.Name) {
			return Side().bind(e, f)
		}
		if e.history != nil && builtin.Only(e.history, e.history.Original(f.Name)) && !e.dict.Has(f.Name) {
			return Decimal().bind(e, f)
		}
		if f.Scale > 0 && !e.dict.Has(f.Name) {
			return nil, fmt.Errorf("%s is a decimal, and cannot hold strings; --set takes numbers such as 1.5", f.Name)
		}
		return e.parsing(e.parser(f, true), e.origin&^values.Typed), nil
	}}
}

// composing is a dictionary that notes when a text is in decomposed Unicode.
type composing struct {
	*dictionary.Dictionary
	e *env
}

// Number implements values.Dictionary.
func (d composing) Number(field, text string) (uint64, bool) {
	if _, changed := dictionary.Composed(text); changed {
		d.e.composed = true
	}
	return d.Dictionary.Number(field, text)
}

// Assign implements values.Dictionary. An import into a directory changes the dictionary itself.
func (d composing) Assign(field, text string) (uint64, error) {
	if d.e.history == nil || d.Len(field) > 0 {
		return d.Dictionary.Assign(field, text)
	}
	first, err := builtin.Before(d.e.history, d.Dictionary, field, []dictionary.Entry{{Text: text}},
		func() (bool, error) { return d.HoldsCodes(field) })
	for i := 0; i < len(first) && err == nil; i++ {
		_, err = d.Dictionary.Assign(field, first[i].Text)
	}
	if err != nil {
		return 0, err
	}
	code, err := d.Dictionary.Assign(field, text)
	if warning := builtin.Warning(d.e.history, field, []dictionary.Entry{{Text: text}}); warning != "" {
		d.e.notes = append(d.e.notes, warning)
	}
	return code, err
}

// errNoSymbol: neither the rows of a file nor its name have a symbol.
var errNoSymbol = errors.New("its name does not show the symbol of its rows: give --symbol, or --file-name with a pattern")

// FileSymbol is the symbol of the complete file, as Text: the one that was given, or
// that its name has. Without one the file is refused.
func FileSymbol() Conv {
	literal := func(e *env) (string, error) {
		if e.symbol == "" {
			return "", errNoSymbol
		}
		return e.symbol, nil
	}
	return Conv{about: "the file's symbol", literal: literal, bind: func(e *env, f schema.Field) (convert, error) {
		symbol, err := literal(e)
		if err != nil {
			return nil, err
		}
		return Constant(symbol, Text()).bind(e, f)
	}}
}

// AnySymbol is FileSymbol for files that venues don't name after symbols: without one
// it is 0.
func AnySymbol() Conv {
	return Conv{about: "the file's symbol, 0 without one", vague: true,
		literal: func(e *env) (string, error) { return e.symbol, nil },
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
			return 0, fmt.Errorf("%q is not a UUID", shorten(text))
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
	return Conv{about: about, key: about, other: date, time: true, format: f,
		bind: func(e *env, field schema.Field) (convert, error) {
			rules := e.rules()
			if rules.Format = f; field.Name != "ts" && !e.round {
				rules.Rounded = nil // a second field of the same time is no second time
			}
			clock, err := values.NewClock(field.Name, e.times.Unit, rules)
			if err != nil {
				return nil, err
			}
			e.ends, e.clocks = append(e.ends, clock.End), append(e.clocks, clock.Reader)
			return func(text, day string) (int64, error) {
				if text == "" || date != "" && day == "" {
					return 0, errEmpty
				}
				return clock.Parse(text, day)
			}, nil
		}}
}

// makerBuys is whether the buyer was the maker, as the taker's side.
var makerBuys = map[string]int64{"true": 1, "false": 0, "True": 1, "False": 0, "TRUE": 1, "FALSE": 0}
