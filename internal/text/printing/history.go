package printing

import (
	"strconv"

	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
)

// FieldColumns returns a column for each list of a name and the fields that it is
// made of, added or multiplied: its texts and decimals are those of the fields.
func FieldColumns(s *schema.Schema, columns [][]string) ([]ResultColumn, error) {
	var out []ResultColumn
	for _, names := range columns {
		c := ResultColumn{Column: query.Column{Name: names[0]}}
		var err error
		if c.Fields, err = Columns(s, names[1:], false); err != nil {
			return nil, err
		}
		for _, f := range c.Fields {
			c.Scale += f.Field.Scale
		}
		if len(c.Fields) == 1 {
			c.Kind, c.Time = c.Fields[0].Field.Kind, c.Fields[0].Number == ColumnTime
		}
		out = append(out, c)
	}
	return out, nil
}

// Code returns an account or a symbol as a value of a column. Queries have the bits of a negative one as a uint64.
func (r *Results) Code(column int, bits uint64) query.Value {
	if int64(bits) >= 0 || !r.columns[column].Kind.Signed() {
		return query.WholeValue(bits)
	}
	negative, _ := query.ParseValue(strconv.FormatInt(int64(bits), 10)) // every integer is a value
	return negative
}

// Instrument is Code for the symbol of a book. It is null if the column has texts or UUIDs.
func (r *Results) Instrument(column int, bits uint64) query.Value {
	if r.columns[column].Kind.IsID() {
		return query.Value{}
	}
	return r.Code(column, bits)
}

// Candle begins a row with the cells of CandleColumns.
func (r *Results) Candle(c *query.Candle) {
	r.Begin(func(key int) query.Value { return c.Keys[key] })
	r.Time(c.Start)
	r.Keys(c.Keys, c.IDs)
	r.Cells(c.Open, c.High, c.Low, c.Close)
	if !r.columns[r.Row.Len()].Count { // there is a quantity
		r.Cells(c.Volume, c.VWAP)
	}
	r.Row.Int(c.Count)
}

// EndCandle is End for a row that Candle has begun. It adds the volume and the VWAP if their columns are the last.
func (r *Results) EndCandle(c *query.Candle, write func(*listing.Row) error) error {
	if r.Row.Len() < len(r.columns) {
		r.Cells(c.Volume, c.VWAP)
	}
	return r.End(write)
}

// symbolColumn returns the column of the symbol, if records have one.
func symbolColumn(s *schema.Schema, sym string) [][]string {
	if _, ok := s.Member(sym); ok {
		return [][]string{{"sym", sym}}
	}
	return nil
}

// BookColumns returns the columns of order books, and the key that is the symbol, if
// there is one.
func BookColumns(s *schema.Schema, sym, px, qty string) (columns []ResultColumn, keys []Column, err error) {
	if columns, err = FieldColumns(s, symbolColumn(s, sym)); err != nil {
		return nil, nil, err
	}
	if len(columns) > 0 {
		keys = columns[0].Fields
	}
	sides, err := FieldColumns(s,
		[][]string{{"bid_qty", qty}, {"bid_px", px}, {"ask_px", px}, {"ask_qty", qty}})
	if err != nil {
		return nil, nil, err
	}
	count := func(name string) ResultColumn {
		return ResultColumn{Column: query.Column{Name: name},
			Count: true}
	}
	columns = append(columns, count("level"), count("bid_orders"))
	columns = append(columns, sides...)
	return append(columns, count("ask_orders")), keys, nil
}

// Books calls write with a row for each level of each book. symbols says that the
// columns begin with the symbol.
func (r *Results) Books(books []query.Book, symbols bool, write func(*listing.Row) error) error {
	for _, b := range books {
		sym := r.Instrument(0, b.Instrument)
		for i := range max(len(b.Bids), len(b.Asks)) {
			r.Begin(func(int) query.Value { return sym })
			if symbols {
				r.Row.Buf = append(r.Row.Buf, b.InstrumentText...)
				r.Cell(sym)
			}
			r.Row.Int(int64(i + 1))
			bid, ask := levelAt(b.Bids, i), levelAt(b.Asks, i)
			r.Row.UintIf(bid.Orders > 0, uint64(bid.Orders))
			r.Cell(bid.Quantity)
			r.Cell(bid.Price)
			r.Cell(ask.Price)
			r.Cell(ask.Quantity)
			r.Row.UintIf(ask.Orders > 0, uint64(ask.Orders))
			if err := r.End(write); err != nil {
				return err
			}
		}
	}
	return nil
}

// levelAt returns a level of a side, an empty one beyond its last.
func levelAt(side []query.BookLevel, i int) query.BookLevel {
	if i < len(side) {
		return side[i]
	}
	return query.BookLevel{}
}

// EventColumns returns the columns of what happened to an order.
func EventColumns(orders *schema.Schema, px, qty string) ([]ResultColumn, error) {
	columns, err := FieldColumns(orders,
		[][]string{{"ts", "ts"}, {"px", px}, {"qty", qty}, {"filled", qty}})
	if err != nil {
		return nil, err
	}
	event := ResultColumn{Column: query.Column{Name: "event"}, Text: true}
	seq := ResultColumn{Column: query.Column{Name: "seq", Kind: schema.U64}}
	return append([]ResultColumn{columns[0], event, seq}, columns[1:]...), nil
}

// Events calls write with a row for each event in the life of an order, whose journal has these kinds.
func (r *Results) Events(kinds *roles.Codes, events []query.Event, write func(*listing.Row) error) error {
	for _, e := range events {
		r.Time(e.Time)
		switch {
		case e.Amendment != nil:
			r.Row.Text(AmendmentName(e))
		case e.Kind != "":
			r.Row.Text(e.Kind)
		case e.Fill:
			r.Row.Text("fill")
		case e.Report != "":
			r.Row.Text(e.Report)
		case kinds.Field.Name != "":
			r.Row.Text(KindName(kinds, e.Record))
		default:
			r.Row.Text("order")
		}
		r.Row.Uint(uint64(e.Seq))
		for _, v := range []query.Value{e.Price, e.Quantity, e.Filled} {
			r.Cell(v)
		}
		if err := r.End(write); err != nil {
			return err
		}
	}
	return nil
}

// KindName returns the word for a record's kind, or "unknown" for a value that the stream does not list.
func KindName(kinds *roles.Codes, rec []byte) string {
	kind := kinds.In(rec)
	if kind == 0 && !kinds.IsStandard {
		return "unknown"
	}
	return shapes.Kind(kind).String()
}

// AmendmentName returns "bust" or "correct", or "" for any other event.
func AmendmentName(e query.Event) string {
	switch {
	case e.Amendment == nil:
		return ""
	case e.Amendment.Bust:
		return "bust"
	}
	return "correct"
}
