//go:build pqarrow

package arrowparquet

import (
	"bytes"
	"errors"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"
)

// Available reports whether this build has the library.
const Available = true

// Read returns the table that a file holds. The caller releases it.
func Read(t testing.TB, content []byte) arrow.Table {
	t.Helper()
	r, err := file.NewParquetReader(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	tables, err := pqarrow.NewFileReader(r, pqarrow.ArrowReadProperties{}, memory.DefaultAllocator)
	if err != nil {
		t.Fatal(err)
	}
	table, err := tables.ReadTable(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// Write returns a batch as a file with the library's default settings.
func Write(t testing.TB, b arrow.RecordBatch) []byte {
	t.Helper()
	return write(t, b)
}

// Variants returns a batch as eight files, which together have every encoding, compression and page version.
// Its first five columns must be an int64, an int32, a string, bytes of a fixed size and a boolean.
func Variants(t testing.TB, b arrow.RecordBatch) (files [][]byte) {
	t.Helper()
	e, c := parquet.Encodings, compress.Codecs
	codecs := []compress.Compression{
		c.Uncompressed, c.Snappy, c.Gzip, c.Brotli, c.Zstd, c.Lz4Raw, c.Snappy, c.Uncompressed,
	}
	encodings := [4][]parquet.Encoding{ // by column; 0 uses dictionaries, and 1 is plain
		2: {e.DeltaBinaryPacked, e.DeltaBinaryPacked, e.DeltaByteArray, e.Plain, e.RLE},
		3: {e.ByteStreamSplit, e.ByteStreamSplit, e.DeltaLengthByteArray, e.ByteStreamSplit},
	}
	for i, codec := range codecs {
		options := []parquet.WriterProperty{
			parquet.WithCompression(codec),
			parquet.WithDictionaryDefault(i%4 == 0),
			parquet.WithDictionaryPageSizeLimit(9000),
			parquet.WithDataPageSize(int64(2000 << i)),
			parquet.WithMaxRowGroupLength(5000),
			parquet.WithDataPageVersion(parquet.DataPageVersion(i / 4)),
		}
		for column, encoding := range encodings[i%4] {
			options = append(options, parquet.WithEncodingFor(b.ColumnName(column), encoding))
		}
		files = append(files, write(t, b, options...))
	}
	return files
}

func write(t testing.TB, b arrow.RecordBatch, options ...parquet.WriterProperty) []byte {
	t.Helper()
	var out bytes.Buffer
	properties := parquet.NewWriterProperties(options...)
	w, err := pqarrow.NewFileWriter(b.Schema(), &out, properties, pqarrow.DefaultWriterProps())
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Write(b), w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}
