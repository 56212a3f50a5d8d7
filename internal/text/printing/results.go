package printing

import (
	"fmt"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/digits"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
	"example.com/ledger/query"
	"example.com/ledger/schema"
)

// A ResultColumn is a column of results: what query knows of it, and more.
type ResultColumn struct {
	query.Column
	// Fields are those whose values, sums or products it holds: one for each
	// factor. A count and an average have none.
	Fields []Column
	Count  bool // of records
	Text   bool // that the caller writes itself
	// Optional marks times of a field, where 0 means no time and is printed as 0.
	Optional bool
	// Null, unless nil, is the stored value that is printed as null. A key of groups may have it.
	Null *int64
}

// AverageDigits is how many more decimals package query gives an average than its values have.
const AverageDigits = 4

// CandleColumns returns the columns of candles; those of keys, the columns that
// they are grouped by, follow the first. price is one column, or two whose mean it is;
// without a quantity there is neither volume nor VWAP.
func CandleColumns(keys, price, quantity []Column) []ResultColumn {
	columns := []ResultColumn{{Column: query.Column{Name: "ts", Kind: schema.I64, Time: true}}}
	of := func(name string, c Column) {
		q := query.Column{Name: name, Kind: c.Field.Kind, Scale: c.Field.Scale, Time: c.Number == ColumnTime}
		columns = append(columns, ResultColumn{Column: q, Fields: []Column{c}})
	}
	for _, k := range keys {
		of(k.Field.Name, k)
	}
	for _, name := range []string{"open", "high", "low", "close"} {
		if len(price) == 1 {
			of(name, price[0])
		} else { // a mean has a decimal more
			columns = append(columns, ResultColumn{Column: query.Column{Name: name,
				Scale: price[0].Field.Scale + 1}})
		}
	}
	if len(quantity) > 0 {
		columns = append(
			columns,
			ResultColumn{
				Column: query.Column{Name: "volume", Scale: quantity[0].Field.Scale},
				Fields: quantity,
			},
			ResultColumn{Column: query.Column{Name: "vwap", Scale: columns[len(columns)-1].Scale + AverageDigits}},
		)
	}
	return append(columns, ResultColumn{Column: query.Column{Name: "count"}, Count: true})
}

// Results prints results of queries: a row is begun with Begin, filled, and ended
// with End.
type Results struct {
	Row listing.Row // the row at hand

	sheet   *sheet // of Query
	unit    schema.Unit
	columns []ResultColumn
	clock   *units.Clock   // nil with raw values
	clocks  []*units.Clock // by column; nil unless it is printed as times
	texts   *Texts         // nil with raw values
	names   []names        // by column; nil unless it is named
	symbols names
	nulls   map[string]int64 // by field: the code that is printed as null

	// Where all records of a row have one symbol, prices and quantities are shown
	// with its decimals.
	symbolKey int    // which of the keys is the symbol; −1 if none is
	symbol    uint64 // of the row at hand
	oneSymbol bool   // there is one
}

// NewResults returns a printer of results with these columns. texts nil prints
// values as they are stored.
func NewResults(u schema.Unit, columns []ResultColumn, texts *Texts) *Results {
	p := &Results{unit: u, columns: columns, texts: texts, symbolKey: -1}
	if texts != nil {
		p.clock = units.NewClock(u)
	}
	p.names, p.symbols = make([]names, len(columns)), texts.names(dictionary.SymbolField)
	p.clocks = make([]*units.Clock, len(columns))
	for i, c := range columns {
		if c.Time && texts != nil {
			p.clocks[i] = units.NewClock(finerUnit(u, c.Scale))
		}
		if p.named(c) {
			p.names[i] = texts.names(c.Fields[0].Field.Name)
		}
	}
	return p
}

// finerUnit returns the unit that has some more decimals than u.
func finerUnit(u schema.Unit, decimals uint8) schema.Unit { return u - schema.Unit(decimals/3) }

// Symbols makes known what identifies the symbol of a row: the keys that it is
// grouped by, or else the condition that holds for all records.
func (r *Results) Symbols(keys []Column, holds query.Pred) {
	r.symbolKey = slices.IndexFunc(keys, func(k Column) bool { return k.Field.Name == dictionary.SymbolField })
	if r.symbolKey < 0 {
		r.symbol, r.oneSymbol = onlySymbol(holds)
	}
}

// NullCodes makes one code of each of these string fields print as null, such as 0 for no string.
func (r *Results) NullCodes(nulls map[string]int64) { r.nulls = nulls }

func (r *Results) nullCode(column int) (code int64, ok bool) {
	if null := r.columns[column].Null; null != nil && r.texts != nil {
		return *null, true
	}
	if r.names[column] == nil {
		return 0, false
	}
	code, ok = r.nulls[r.columns[column].Fields[0].Field.Name]
	return code, ok
}

// Head returns the columns of the listing.
func (r *Results) Head() []listing.Column {
	heads := make([]listing.Column, len(r.columns))
	for i, c := range r.columns {
		heads[i] = listing.Column{Name: c.Name, Kind: r.kind(c), Null: true, Type: r.declaredType(c)}
	}
	return heads
}

// declaredType lets a client choose a type without the cells, which have only the decimals that their symbol needs.
func (r *Results) declaredType(c ResultColumn) string {
	scale := c.Scale
	if r.texts == nil {
		scale = 0
	}
	switch {
	case r.kind(c) == listing.Text:
		return ""
	case r.kind(c) == listing.Time:
		return finerUnit(r.unit, c.Scale).String()
	case c.Kind == 0:
		return fmt.Sprint("decimal:", scale)
	}
	return fmt.Sprint(c.Kind, ":", scale)
}

func (r *Results) kind(c ResultColumn) listing.Kind {
	raw := r.texts == nil
	switch {
	case c.Time && !raw:
		return listing.Time
	case r.named(c), c.Text, c.Kind.IsID():
		return listing.Text
	case c.Count, c.Kind != 0 && c.Kind.Size() < 8 && (raw || c.Scale == 0):
		return listing.Number
	}
	return listing.Exact
}

// named reports whether a column's numbers stand for texts.
func (r *Results) named(c ResultColumn) bool {
	return c.Kind != 0 && len(c.Fields) == 1 && r.texts.has(c.Fields[0])
}

// Begin begins a row of the group whose keys key returns.
func (r *Results) Begin(key func(int) query.Value) {
	if r.symbolKey >= 0 {
		r.symbol, r.oneSymbol = key(r.symbolKey).Uint64()
	}
}

// End calls write with the row, and begins another.
func (r *Results) End(write func(*listing.Row) error) error {
	err := write(&r.Row)
	r.Row.Reset()
	return err
}

// Time adds a time as the next cell of the row.
func (r *Results) Time(ts int64) {
	r.Row.Buf = r.AppendTime(r.Row.Buf, ts)
	r.Row.End()
}

// Cell adds a value as the next cell of the row.
func (r *Results) Cell(v query.Value) {
	r.Row.Buf = r.appendValue(r.Row.Buf, r.Row.Len(), &v)
	r.Row.End()
}

// Cells adds values as the next cells of the row.
func (r *Results) Cells(values ...query.Value) {
	for i := range values {
		r.Row.Buf = r.appendValue(r.Row.Buf, r.Row.Len(), &values[i])
		r.Row.End()
	}
}

// Keys adds the keys of a group as the next cells of the row. ids, unless nil, has the text of those that are IDs.
func (r *Results) Keys(keys []query.Value, ids []string) {
	for i := range keys {
		if ids != nil && ids[i] != "" {
			r.Row.Text(ids[i])
		} else {
			r.Cell(keys[i])
		}
	}
}

// Shown returns a number of the row at hand as its column prints it: rounded, and with the decimals of its symbol.
func (r *Results) Shown(column int, v query.Value) query.Value {
	if _, isPlain := v.Int64(); isPlain && r.Decimals(column, v.Scale()) >= v.Scale() {
		return v
	}
	var buffer [64]byte
	shown, _ := query.ParseValue(string(r.appendValue(buffer[:0], column, &v))) // it is a number or empty
	return shown
}

// AppendValue appends a value of the row at hand in a column.
func (r *Results) AppendValue(b []byte, column int, v query.Value) []byte {
	return r.appendValue(b, column, &v)
}

func (r *Results) appendValue(b []byte, column int, v *query.Value) []byte {
	n, small := v.Int64()
	scale, given := v.Scale(), v.Digits()
	switch {
	case r.columns[column].Null != nil && r.texts != nil && isStored(v, *r.columns[column].Null):
		return b
	case !small || scale > schema.ScaleMax || scale != given:
		if r.texts == nil || v.IsNull() {
			return v.AppendRaw(b)
		}
		return trim(v.Append(b), given, r.Decimals(column, given))
	case r.texts == nil:
		return digits.AppendInt(b, n, 0)
	case r.columns[column].Time && n == 0 && r.columns[column].Optional:
		return append(b, '0')
	case r.columns[column].Time:
		return r.clocks[column].Append(b, n)
	case r.names[column] != nil:
		if null, ok := r.nullCode(column); ok && null == n {
			return b
		}
		if e := r.names[column].entry(uint64(n)); e != nil {
			return append(b, e.Text...)
		}
		return append(b, r.texts.spelling(r.columns[column].Fields[0].Field.Name, false).code(v.String())...)
	}
	if b = digits.AppendInt(b, n, scale); scale > 0 && r.oneSymbol {
		b = trim(b, scale, r.Decimals(column, scale))
	}
	return b
}

// isStored reports whether a value is that of a field with these bits.
func isStored(v *query.Value, bits int64) bool {
	if n, ok := v.Int64(); ok {
		return n == bits
	}
	n, ok := v.Uint64()
	return ok && n == uint64(bits)
}

// AppendTime appends a time in the stream's unit.
func (r *Results) AppendTime(b []byte, ts int64) []byte {
	if r.clock == nil {
		return digits.AppendInt(b, ts, 0)
	}
	return r.clock.Append(b, ts)
}

// Decimals returns how many a column's values have in the row at hand, at most
// those that they are given with.
func (r *Results) Decimals(column int, given uint8) uint8 {
	c := &r.columns[column]
	if !r.oneSymbol || len(c.Fields) == 0 || r.texts == nil {
		return given
	}
	return decimals(c.Fields, r.symbols.entry(r.symbol))
}
