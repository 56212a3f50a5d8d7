// Package exporter writes records to files of other formats: Arrow IPC, Parquet,
// and a raw segment. A Sink writes one format to any writer; File makes of it a
// file that is complete or not there at all. NewResult writes the rows of a query.
//
// A Sink belongs to one goroutine.
package exporter

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow/ipc"

	"example.com/ledger/arrow"
	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/internal/text/listing"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A Sink takes records in order and writes them as one format.
type Sink interface {
	// Write takes the records of g at the positions in at, all of them if at is
	// nil. Both may be used again afterwards.
	Write(g segment.Segment, at []uint32) error
	// Close ends the format. It doesn't close what is written to. It must be
	// called after an error, too.
	Close() error
}

// A Format is what a file's name ends with, after the point.
type Format string

// What can be written.
const (
	CSV     Format = "csv"
	JSON    Format = "json"
	JSONL   Format = "jsonl"
	Arrow   Format = "arrow"
	Arrows  Format = "arrows"
	Parquet Format = "parquet"
	Segment Format = "seg"
)

var formats = []Format{CSV, JSON, JSONL, Arrow, Arrows, Parquet, Segment}

// Names returns the formats that ParseFormat reads.
func Names() []string {
	names := make([]string, len(formats))
	for i, f := range formats {
		names[i] = string(f)
	}
	return names
}

// Columnar reports whether the format is Arrow or Parquet.
func (f Format) Columnar() bool { return f == Arrow || f == Arrows || f == Parquet }

// Listing returns the listing of a text format, and listing.Auto for a binary format.
func (f Format) Listing() listing.Format {
	return map[Format]listing.Format{CSV: listing.CSV, JSON: listing.JSON, JSONL: listing.JSONL}[f]
}

// ParseFormat reads a format as a file's name ends with it.
func ParseFormat(s string) (Format, error) {
	if !slices.Contains(formats, Format(s)) {
		return "", fmt.Errorf("%w: %q is none of %s", ErrFormat, s, strings.Join(Names(), ", "))
	}
	return Format(s), nil
}

// ErrFormat: the file's name doesn't say what is to be written.
var ErrFormat = errors.New("not a format that can be written")

// FormatOf returns the format that a file's name asks for.
func FormatOf(path string) (Format, error) {
	name := strings.ToLower(path)
	i := slices.IndexFunc(formats, func(f Format) bool { return strings.HasSuffix(name, "."+string(f)) })
	if i < 0 {
		var ends []string
		for _, f := range formats {
			ends = append(ends, "."+string(f))
		}
		return "", fmt.Errorf("%w: %q ends in none of %s", ErrFormat, path, strings.Join(ends, " "))
	}
	return formats[i], nil
}

// An arrowSink writes an Arrow IPC file or stream.
type arrowSink struct {
	c *arrow.Converter
	w batchWriter
}

// NewArrow returns a Sink of the Arrow IPC file format, uncompressed, so that it can be mapped.
// Of the options Columns, Raw, Texts and Nulls count.
func NewArrow(w io.Writer, s *schema.Schema, o arrow.Options) (Sink, error) {
	c, err := arrow.NewConverter(s, o)
	if err != nil {
		return nil, err
	}
	f, err := ipc.NewFileWriter(w, ipc.WithSchema(c.Schema()))
	if err != nil {
		return nil, err
	}
	return &arrowSink{c, f}, nil
}

// NewArrows returns a Sink of the Arrow IPC stream format, which a pipe can carry: whoever reads it has
// each batch as soon as it is written. Of the options Columns, Raw and Texts count.
func NewArrows(w io.Writer, s *schema.Schema, o arrow.Options) (Sink, error) {
	c, err := arrow.NewConverter(s, o)
	if err != nil {
		return nil, err
	}
	return &arrowSink{c, ipc.NewWriter(w, ipc.WithSchema(c.Schema()))}, nil
}

func (a *arrowSink) Write(g segment.Segment, at []uint32) error {
	b, err := a.c.Copy(g, at)
	if err != nil {
		return err
	}
	defer b.Release()
	return a.w.Write(b)
}

func (a *arrowSink) Close() error { return a.w.Close() }

// NewParquet returns a Sink of Parquet. Of the options Columns, Raw, Texts, Nulls and Meanings count.
func NewParquet(w io.Writer, s *schema.Schema, o arrow.Options) (Sink, error) {
	return parquet.NewWriter(w, s, parquetOptions(o))
}

// NewPortableParquet is NewParquet with the types of parquet.Options.Portable.
func NewPortableParquet(w io.Writer, s *schema.Schema, o arrow.Options) (Sink, error) {
	options := parquetOptions(o)
	options.Portable = true
	return parquet.NewWriter(w, s, options)
}

func parquetOptions(o arrow.Options) parquet.Options {
	return parquet.Options{Columns: o.Columns, Raw: o.Raw, Texts: o.Texts, MarkCodes: o.MarkCodes, Nulls: o.Nulls,
		Meanings: o.Meanings, Workers: runtime.GOMAXPROCS(0)}
}
