// Package printing turns records and results of queries into the rows of a
// listing, as the command line and the HTTP API show them: times as RFC 3339,
// decimals with those of their symbol, numbers that stand for texts as the texts.
//
// Its printers belong to one goroutine each.
package printing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/base/parallel"
	"example.com/ledger/internal/engine/codetext"
	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/internal/text/units"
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
	Number int          // a field's or that of an ID's first word, ColumnTime or ColumnSeq
	Field  schema.Field // of ColumnTime and ColumnSeq only the name
}

// Columns returns the columns of those names, in that order; seq, ts and all
// fields if there are none. With raw, decimals are the integers that are stored. The
// error names the columns that there are.
func Columns(s *schema.Schema, names []string, raw bool) ([]Column, error) {
	all := []Column{{ColumnSeq, schema.Field{Name: "seq"}}, {ColumnTime, schema.Field{Name: "ts"}}}
	for _, m := range s.Members() {
		if raw {
			m.Scale = 0
		}
		all = append(all, Column{m.Index, m.Field})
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
		return nil, noColumnError{name, strings.Join(have, ", ")}
	}
	return chosen, nil
}

func (c Column) head(raw bool) listing.Column {
	h := listing.Column{Name: c.Field.Name, Kind: listing.Number}
	switch {
	case (c.Number == ColumnTime || c.Field.IsTime()) && !raw:
		h.Kind = listing.Time
	case c.Number == columnPartition:
	case c.Field.Kind.IsID():
		h.Kind, h.Null = listing.Text, true
	case c.Number < 0, c.Field.Scale > 0, c.Field.Kind.Size() == 8:
		h.Kind = listing.Exact
	}
	if h.Kind == listing.Exact && c.Number >= 0 && !raw { // the cells have only the decimals that their symbol needs
		h.Type = fmt.Sprint(c.Field.Kind, ":", c.Field.Scale)
	}
	return h
}

// batchRecords is the number of records that are decoded at a time: one packed block.
const batchRecords = packed.Block

// Records prints records of one schema.
type Records struct {
	sheet
	heads  []listing.Column
	symbol int // the symbol's field; −1 if there is none
	raw    bool
	reader columns.Reader
	texts  *dictionary.Dictionary // may read its entries on demand

	schema   *schema.Schema
	ownNulls map[string]int64 // of RecordOptions.Nulls
	meanings *schema.Meanings // that the other nulls are from

	workers       int
	helpers       []*Records // for the workers after the first
	checked       uint64     // 1 + the first record of the last segment that checkColumns has seen
	skippedChecks int        // see checkColumnsIfSlow
}

// RecordOptions select what is printed of records.
type RecordOptions struct {
	Columns     []string        // nil for all
	Nulls       []string        // for ParseNulls; such cells are empty
	Versions    *schema.History // may be nil; the nulls that it declares are empty too, unless Raw is set
	Raw         bool            // print values as they are stored
	Partitioned bool            // the column "partition" exists, and comes first
	Workers     int             // that may format at once; 0 is 1
}

// ErrNulls marks a mistake in RecordOptions.Nulls.
var ErrNulls = errors.New("--null")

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
		return nil, fmt.Errorf("%w: %w", ErrNulls, err)
	}
	r := &Records{schema: s, ownNulls: nulls, symbol: -1, raw: o.Raw, workers: o.Workers}
	if field, ok := s.Index(dictionary.SymbolField); ok {
		r.symbol = field
	}
	for _, column := range chosen {
		c := cell{Column: column, unsigned: column.Number == ColumnSeq || column.Field.Kind == schema.U64}
		head := c.head(o.Raw)
		if head.Kind == listing.Time {
			c.clock = units.NewClock(s.Unit())
		}
		r.cells, r.heads = append(r.cells, c), append(r.heads, head)
	}
	r.setNulls(o.Versions)
	return r, nil
}

// setNulls takes the nulls of a history, which may be nil. It changes the slice that Head returned.
func (r *Records) setNulls(h *schema.History) {
	nulls := r.ownNulls
	if !r.raw {
		nulls = WithDeclaredNulls(nulls, roles.Resolve(h, r.schema, nil, nil).DeclaredNulls())
	}
	r.meanings, r.helpers = h.Meanings(), nil
	for i := range r.cells {
		c := &r.cells[i]
		c.null = nil
		if null, ok := nulls[c.Field.Name]; ok && c.Number >= 0 {
			c.null, r.heads[i].Null = &null, true
		}
	}
}

// Refresh lets a printer that follows a stream use the nulls that an alter has stated, and reports whether the
// meanings are new.
func (r *Records) Refresh(h *schema.History) bool {
	isNew := !r.raw && !h.Meanings().Equal(r.meanings)
	if isNew {
		r.setNulls(h)
	}
	return isNew
}

// SetWorkers changes RecordOptions.Workers.
func (r *Records) SetWorkers(n int) { r.workers = n }

// Head returns the columns of the listing.
func (r *Records) Head() []listing.Column { return r.heads }

// Fields returns the names of the fields that Print reads, which is never nil.
func (r *Records) Fields() []string {
	fields := []string{}
	for i := range r.cells {
		if c := &r.cells[i]; c.Number >= 0 {
			fields = append(fields, c.Field.Name)
		}
	}
	if r.symbols != nil {
		fields = append(fields, dictionary.SymbolField)
	}
	return fields
}

// LoadDictionary calls SetDictionary with the result of load. Raw values need no dictionary, so none is loaded.
func (r *Records) LoadDictionary(ctx context.Context,
	load func(context.Context) (*dictionary.Dictionary, error)) error {
	if r.raw {
		return nil
	}
	d, err := load(ctx)
	if err == nil {
		r.SetDictionary(d)
	}
	return err
}

// SetDictionary sets the dictionary for the next records. If a field has gained its first strings,
// the kind of its column changes in the slice that Head returned.
func (r *Records) SetDictionary(d *dictionary.Dictionary) {
	texts := NewTexts(d)
	r.texts, r.helpers = d, nil
	for i := range r.cells {
		c := &r.cells[i]
		if c.names = nil; texts.has(c.Column) {
			r.heads[i].Kind, r.heads[i].Type, c.names = listing.Text, "", texts.names(c.Field.Name)
			c.spelling = texts.spelling(c.Field.Name, codetext.IsListing(r.heads[0].Name))
		}
		trimmed := c.names == nil && c.Field.Scale > 0 && bySymbol(c.Field.Name) &&
			r.symbol >= 0 && texts.Has(dictionary.SymbolField)
		if c.factors = nil; trimmed {
			r.symbols, c.factors = texts.names(dictionary.SymbolField), []Column{c.Column}
		}
	}
}

// A RowWriter receives rows, which are valid during the call.
type RowWriter = listing.RowWriter

// Print writes a row for each record of g at the given positions. The columns are
// checked when they are first touched; a caller that isn't sure of the file guards it.
func (r *Records) Print(g segment.Segment, at []uint32, partitions []int, w RowWriter) error {
	pieces := (len(at) + batchRecords - 1) / batchRecords
	workers := min(r.workers, pieces)
	if r.workers > 1 && len(at) > 0 && g.Len() >= checkedTogether && r.checked != g.First()+1 {
		r.checked = g.First() + 1
		r.checkColumnsIfSlow(g, at[:1], partitions)
	}
	if workers <= 1 {
		return r.print(g, at, partitions, listing.WithLines(w))
	}
	printers := r.printers(workers)
	return listing.InPieces(w, workers, pieces, func(worker, piece int, w RowWriter) error {
		from, to := piece*batchRecords, min(len(at), (piece+1)*batchRecords)
		return disk.Guard(func() error {
			return printers[worker].print(g, at[from:to], partitions[min(from, len(partitions)):], w)
		})
	})
}

// checkedTogether is the number of records in a segment from which its checksums are worth several workers.
const checkedTogether = 1 << 14

// checkColumnsIfSlow is checkColumns, except soon after a segment whose columns were checked already. A running process
// has usually checked them all, and waking the workers for each segment would cost more than printing a few rows.
func (r *Records) checkColumnsIfSlow(g segment.Segment, first []uint32, partitions []int) {
	const checksumTime, skippedSegments = 50 * time.Microsecond, 7
	if r.skippedChecks > 0 {
		r.skippedChecks--
		return
	}
	began := time.Now()
	r.checkColumns(g, first, partitions)
	if time.Since(began) < checksumTime {
		r.skippedChecks = skippedSegments
	}
}

// checkColumns divides the columns of a segment among the workers, which would otherwise all check the same ones. Print
// meets any error again.
func (r *Records) checkColumns(g segment.Segment, first []uint32, partitions []int) {
	printers := r.printers(min(r.workers, len(r.cells)))
	_ = parallel.Each(context.Background(), len(printers), len(r.cells), func(w parallel.Worker, i int) error {
		own := printers[w.Index]
		return disk.Guard(func() error {
			own.reader.Select(g, first)
			return own.loadCell(&own.cells[i], 1, partitions)
		})
	})
}

// printers returns one for each of n workers.
func (r *Records) printers(n int) []*Records {
	for len(r.helpers) < n-1 {
		r.helpers = append(r.helpers, r.helper())
	}
	return append([]*Records{r}, r.helpers[:n-1]...)
}

// helper returns a printer for another goroutine, which reads the same dictionary.
func (r *Records) helper() *Records {
	own := &Records{heads: r.heads, symbol: r.symbol, raw: r.raw, texts: r.texts}
	own.symbols = r.symbols
	for i := range r.cells {
		c := &r.cells[i]
		own.cells = append(own.cells, cell{Column: c.Column, unsigned: c.unsigned, factors: c.factors, null: c.null,
			clock: copyOf(c.clock), names: c.names, spelling: c.spelling})
	}
	return own
}

// copyOf returns a clock for another goroutine, or nil for nil.
func copyOf(c *units.Clock) *units.Clock {
	if c == nil {
		return nil
	}
	return new(*c)
}

func (r *Records) print(g segment.Segment, at []uint32, partitions []int, w RowWriter) (err error) {
	for from := 0; from < len(at) && err == nil; from += batchRecords {
		batch := at[from:min(from+batchRecords, len(at))]
		err = r.load(g, batch, partitions[min(from, len(partitions)):])
		for first := 0; first < len(batch) && err == nil; first += sheetLines {
			n := min(sheetLines, len(batch)-first)
			quoted := r.format(first, first+n)
			if r.texts != nil && r.texts.Err() != nil {
				return fmt.Errorf("cannot read the dictionary: %w", r.texts.Err())
			}
			err = r.write(n, quoted, w)
		}
	}
	return err
}

// load decodes a batch.
func (r *Records) load(g segment.Segment, at []uint32, partitions []int) error {
	r.reader.Select(g, at)
	for i := range r.cells {
		if err := r.loadCell(&r.cells[i], len(at), partitions); err != nil {
			return err
		}
	}
	if r.symbols == nil {
		return nil
	}
	r.codes = slices.Grow(r.codes[:0], len(at))[:len(at)]
	return r.reader.Read(r.codes, r.symbol)
}

// loadCell decodes a column of the n records that the reader has selected.
func (r *Records) loadCell(c *cell, n int, partitions []int) error {
	c.values = slices.Grow(c.values[:0], n)[:n]
	switch {
	case c.Number == columnPartition:
		for k := range n {
			c.values[k] = int64(partitions[k])
		}
		return nil
	case c.Field.Kind.IsID():
		return c.loadIDs(&r.reader)
	}
	return r.reader.Read(c.values, c.Number)
}

type noColumnError struct{ name, others string }

func (e noColumnError) Error() string {
	return fmt.Sprintf("no column %q in this stream; it has %s", e.name, e.others)
}

// MissingField lets package report find the parameter that has named the column.
func (e noColumnError) MissingField() string { return e.name }
