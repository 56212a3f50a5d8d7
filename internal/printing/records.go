// Package printing turns records and results of queries into the rows of a
// listing, as the command line and the HTTP API show them: times as RFC 3339,
// decimals with those of their symbol, numbers that stand for texts as the texts.
//
// Its printers belong to one goroutine each.
package printing

import (
	"fmt"
	"slices"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/columns"
	"example.com/ledger/internal/digits"
	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/packed"
	"example.com/ledger/internal/units"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Numbers of the columns that every record has, next to those of its fields.
const (
	columnPartition = -3
	ColumnSeq       = columns.Seq
	ColumnTime      = segment.TimeField
)

// A Column is a column of records.
type Column struct {
	Number int          // a field's, ColumnTime or ColumnSeq
	Field  schema.Field // of ColumnTime and ColumnSeq only the name
}

// Columns returns the columns of those names, in that order; seq, ts and all
// fields if there are none. With raw, decimals are the integers that are stored. The
// error names the columns that there are.
func Columns(s *schema.Schema, names []string, raw bool) ([]Column, error) {
	all := []Column{{ColumnSeq, schema.Field{Name: "seq"}}, {ColumnTime, schema.Field{Name: "ts"}}}
	for i, f := range s.Fields() {
		if raw {
			f.Scale = 0
		}
		all = append(all, Column{i, f})
	}
	if len(names) == 0 {
		return all, nil
	}
	var chosen []Column
next:
	for _, name := range names {
		for _, c := range all {
			if c.Field.Name == strings.TrimSpace(name) {
				chosen = append(chosen, c)
				continue next
			}
		}
		var have []string
		for _, c := range all {
			have = append(have, c.Field.Name)
		}
		return nil, fmt.Errorf("no column %q in this stream; it has %s", name, strings.Join(have, ", "))
	}
	return chosen, nil
}

func (c Column) head(raw bool) listing.Column {
	h := listing.Column{Name: c.Field.Name, Kind: listing.Number}
	switch {
	case (c.Number == ColumnTime || c.Field.IsTime()) && !raw:
		h.Kind = listing.Time
	case c.Number == columnPartition:
	case c.Number < 0, c.Field.Scale > 0, c.Field.Kind.Size() == 8:
		h.Kind = listing.Exact
	}
	return h
}

// batchRecords is the number of records that are decoded at a time: one packed block.
const batchRecords = packed.Block

// Records prints records of one schema.
type Records struct {
	cells []cell
	heads []listing.Column

	symbols names   // nil unless a column's decimals depend on the symbol
	codes   []int64 // the batch's symbols
	symbol  int     // the symbol's field; −1 if there is none

	reader columns.Reader
	row    listing.Row
	ends   []int
}

// A cell prints the values of one column.
type cell struct {
	Column
	values   []int64 // of the batch
	plain    bool    // every value is printed as a number with the field's scale
	unsigned bool
	trimmed  bool // to the symbol's decimals
	null     *int64
	clock    *units.Clock // nil unless the values are printed as times
	names    names
}

// RecordOptions select what is printed of records.
type RecordOptions struct {
	Columns     []string // nil for all
	Nulls       []string // for ParseNulls; such cells are empty
	Raw         bool     // print values as they are stored
	Partitioned bool     // the column "partition" exists, and comes first
}

// NewRecords returns a printer. Unless it is raw, call SetDictionary before anything else.
func NewRecords(s *schema.Schema, o RecordOptions) (_ *Records, err error) {
	var chosen []Column
	names := slices.DeleteFunc(slices.Clone(o.Columns),
		func(name string) bool { return o.Partitioned && name == "partition" })
	if len(names) > 0 || len(o.Columns) == 0 {
		if chosen, err = Columns(s, names, o.Raw); err != nil {
			return nil, err
		}
	}
	if o.Partitioned && (len(o.Columns) == 0 || len(names) < len(o.Columns)) {
		chosen = slices.Insert(chosen, 0, Column{columnPartition, schema.Field{Name: "partition"}})
	}
	nulls, err := ParseNulls(s, o.Nulls)
	if err != nil {
		return nil, fmt.Errorf("--null: %w", err)
	}
	r := &Records{symbol: -1, ends: make([]int, len(chosen))}
	if field, ok := s.Index(dictionary.SymbolField); ok {
		r.symbol = field
	}
	for _, column := range chosen {
		c := cell{Column: column, unsigned: column.Number == ColumnSeq || column.Field.Kind == schema.U64}
		head := c.head(o.Raw)
		if null, ok := nulls[c.Field.Name]; ok && c.Number >= 0 {
			c.null, head.Null = &null, true
		}
		if head.Kind == listing.Time {
			c.clock = units.NewClock(s.Unit())
		}
		c.plain = c.null == nil && c.clock == nil
		r.cells, r.heads = append(r.cells, c), append(r.heads, head)
	}
	return r, nil
}

// Head returns the columns of the listing.
func (r *Records) Head() []listing.Column { return r.heads }

// SetDictionary sets the dictionary for the next records. If a field has gained its first strings,
// the kind of its column changes in the slice that Head returned.
func (r *Records) SetDictionary(d *dictionary.Dictionary) {
	texts := NewTexts(d)
	for i := range r.cells {
		c := &r.cells[i]
		if c.names = nil; texts.has(c.Column) {
			r.heads[i].Kind, c.names, c.plain = listing.Text, texts.names(c.Field.Name), false
		}
		c.trimmed = c.names == nil && c.Field.Scale > 0 && bySymbol(c.Field.Name) &&
			r.symbol >= 0 && texts.Has(dictionary.SymbolField)
		if c.trimmed {
			r.symbols, c.plain = texts.names(dictionary.SymbolField), false
		}
	}
}

// Print calls write with a row for each record of g at the given positions; the
// row is valid during the call. The columns are checked when they are first
// touched; a caller that isn't sure of the file guards it.
func (r *Records) Print(g segment.Segment, at []uint32, partitions []int, write func(*listing.Row) error) error {
	for from := 0; from < len(at); from += batchRecords {
		batch := at[from:min(from+batchRecords, len(at))]
		if err := r.load(g, batch, partitions[min(from, len(partitions)):]); err != nil {
			return err
		}
		for k := range batch {
			r.format(k)
			if err := write(&r.row); err != nil {
				return err
			}
		}
	}
	return nil
}

// load decodes a batch.
func (r *Records) load(g segment.Segment, at []uint32, partitions []int) error {
	r.reader.Select(g, at)
	for i := range r.cells {
		c := &r.cells[i]
		if cap(c.values) < len(at) { // the odd length keeps the columns in different cache sets
			c.values = make([]int64, len(at)+1)
		}
		if c.values = c.values[:len(at)]; c.Number == columnPartition {
			for k := range at {
				c.values[k] = int64(partitions[k])
			}
		} else if err := r.reader.Read(c.values, c.Number); err != nil {
			return err
		}
	}
	if r.symbols == nil {
		return nil
	}
	r.codes = slices.Grow(r.codes[:0], len(at))[:len(at)]
	return r.reader.Read(r.codes, r.symbol)
}

// format sets the row to record k of the batch.
func (r *Records) format(k int) {
	var symbol *dictionary.Entry
	if r.symbols != nil {
		symbol = r.symbols.entry(uint64(r.codes[k]))
	}
	b, n := r.row.Buf[:cap(r.row.Buf)], 0
	for i := range r.cells {
		c := &r.cells[i]
		if v := c.values[k]; c.plain && v >= 0 && n+digits.Space <= len(b) {
			n += digits.Put((*[digits.Space]byte)(b[n:n+digits.Space]), uint64(v), c.Field.Scale)
			b[n] = ','
		} else {
			b = append(c.append(b[:n], v, symbol), ',')
			b, n = b[:cap(b)], len(b)-1
		}
		r.ends[i] = n
		n++
	}
	r.row = listing.RowOf(b[:n], r.ends)
}

// append appends a value of a record with the given symbol, which may be nil.
func (c *cell) append(b []byte, v int64, symbol *dictionary.Entry) []byte {
	switch {
	case c.null != nil && v == *c.null:
		return b
	case c.clock != nil && (v != 0 || c.Number == ColumnTime):
		return c.clock.Append(b, v)
	case c.names != nil:
		if e := c.names.entry(uint64(v)); e != nil {
			return append(b, e.Text...)
		}
	}
	if c.unsigned {
		b = digits.AppendUint(b, uint64(v), c.Field.Scale)
	} else {
		b = digits.AppendInt(b, v, c.Field.Scale)
	}
	if c.trimmed {
		b = trim(b, c.Field.Scale, decimals(&c.Field, symbol))
	}
	return b
}
