package exporter

import (
	"io"
	"runtime"

	"example.com/ledger/arrow"
	"example.com/ledger/parquet"
	"example.com/ledger/schema"
)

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
