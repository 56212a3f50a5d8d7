// Package printing turns records and results of queries into the rows of a
// listing, as the command line and the HTTP API show them: times as RFC 3339,
// decimals with those of their symbol, numbers that stand for texts as the texts.
//
// Its printers belong to one goroutine each.
package printing

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/listing"
	"example.com/ledger/internal/units"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// Numbers of the columns that every record has, next to those of its fields.
const (
	columnPartition = -3
	ColumnSeq       = -2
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

// Records prints records of one schema.
type Records struct {
	columns []Column
	row     listing.Row
	clock   *units.Clock // nil with raw values
	texts   *Texts       // nil with raw values
	nulls   map[string]int64
	heads   []listing.Column
	symbol  *segment.Values // the symbols of the block at hand, where they have decimals of their own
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
	r := &Records{}
	names := slices.DeleteFunc(slices.Clone(o.Columns),
		func(name string) bool { return o.Partitioned && name == "partition" })
	if len(names) > 0 || len(o.Columns) == 0 {
		if r.columns, err = Columns(s, names, o.Raw); err != nil {
			return nil, err
		}
	}
	if o.Partitioned && (len(o.Columns) == 0 || len(names) < len(o.Columns)) {
		r.columns = slices.Insert(r.columns, 0, Column{columnPartition, schema.Field{Name: "partition"}})
	}
	if r.nulls, err = ParseNulls(s, o.Nulls); err != nil {
		return nil, fmt.Errorf("--null: %w", err)
	}
	if !o.Raw {
		r.clock = units.NewClock(s.Unit())
	}
	for _, c := range r.columns {
		head := c.head(o.Raw)
		_, head.Null = r.nulls[c.Field.Name]
		r.heads = append(r.heads, head)
	}
	return r, nil
}

// Head returns the columns of the listing.
func (r *Records) Head() []listing.Column { return r.heads }

// SetDictionary sets the dictionary for the next records. If a field has gained its first strings,
// the kind of its column changes in the slice that Head returned.
func (r *Records) SetDictionary(d *dictionary.Dictionary) {
	r.texts = NewTexts(d)
	for i, c := range r.columns {
		if r.texts.has(c) {
			r.heads[i].Kind = listing.Text
		}
	}
}

// Print calls write with a row for each record of g at the given positions; the
// row is valid during the call. The columns are checked when they are first
// touched; a caller that isn't sure of the file guards it.
func (r *Records) Print(g segment.Segment, at []uint32, partitions []int, write func(*listing.Row) error) error {
	cells := make([]segment.Values, len(r.columns))
	for i, c := range r.columns {
		if c.Number <= ColumnSeq {
			continue
		}
		var err error
		if cells[i], err = g.Values(c.Number); err != nil {
			return err
		}
	}
	if err := r.symbols(g); err != nil {
		return err
	}
	for n, k := range at {
		r.row.Reset()
		for i, c := range r.columns {
			if c.Number == columnPartition {
				r.row.Int(int64(partitions[n]))
				continue
			}
			if c.Number == ColumnSeq {
				r.row.Uint(g.SeqAt(int(k)))
				continue
			}
			r.row.Buf = r.append(r.row.Buf, c, cells[i].At(int(k)), int(k))
			r.row.End()
		}
		if err := write(&r.row); err != nil {
			return err
		}
	}
	return nil
}

// append appends the value v that record k has in a column.
func (r *Records) append(b []byte, c Column, v int64, k int) []byte {
	if null, ok := r.nulls[c.Field.Name]; ok && c.Number >= 0 && v == null {
		return b
	}
	switch {
	case c.Number == ColumnTime && r.clock != nil:
		return r.clock.Append(b, v)
	case c.Field.IsTime() && r.clock != nil && v != 0:
		return r.clock.Append(b, v)
	case c.Number == ColumnTime:
		return strconv.AppendInt(b, v, 10)
	case r.texts.has(c):
		return r.texts.append(b, c, v)
	}
	b = c.Field.AppendValue(b, v)
	if r.symbol != nil && c.Field.Scale > 0 {
		b = trim(b, c.Field.Scale, r.texts.decimals(c.Field, uint64(r.symbol.At(k))))
	}
	return b
}

// symbols finds the symbols of a block, if prices or quantities are printed that
// have decimals by symbol.
func (r *Records) symbols(g segment.Segment) error {
	r.symbol = nil
	field, ok := g.Schema().Index(dictionary.SymbolField)
	if !ok || !r.texts.Has(dictionary.SymbolField) {
		return nil
	}
	for _, c := range r.columns {
		if c.Field.Scale > 0 && bySymbol(c.Field.Name) {
			v, err := g.Values(field)
			r.symbol = &v
			return err
		}
	}
	return nil
}
