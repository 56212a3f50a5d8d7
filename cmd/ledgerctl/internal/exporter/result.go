package exporter

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	apache "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/arrow/memory"

	"example.com/ledger/internal/text/listing"
)

// resultBatchRows is how many rows of a result are converted at a time.
const resultBatchRows = 1 << 16

// A resultWriter writes the rows of a query as Arrow or Parquet. It keeps their text until Close, because the type of
// a column can depend on all its cells: not every query declares its decimals.
type resultWriter struct {
	w       io.Writer
	format  Format
	columns []resultColumn
	cells   []byte // row by row, each cell after its length
	rows    int
}

// A batchWriter writes one file of batches.
type batchWriter interface {
	Write(apache.RecordBatch) error
	Close() error
}

// NewResult returns a listing in a columnar format. Nothing is written before Close.
func NewResult(w io.Writer, f Format, columns []listing.Column) (listing.Writer, error) {
	r := &resultWriter{w: w, format: f}
	for i, c := range columns {
		if slices.ContainsFunc(columns[:i], func(earlier listing.Column) bool { return earlier.Name == c.Name }) {
			return nil, fmt.Errorf("the format %s cannot have two columns with the name %q", f, c.Name)
		}
		r.columns = append(r.columns, newResultColumn(c))
	}
	return r, nil
}

func (r *resultWriter) Write(row *listing.Row) error {
	for i := range r.columns {
		cell := row.Cell(i)
		r.columns[i].observe(cell)
		r.cells = append(binary.AppendUvarint(r.cells, uint64(len(cell))), cell...)
	}
	r.rows++
	return nil
}

func (r *resultWriter) Flush() error { return nil }

func (r *resultWriter) Close() error {
	fields := make([]apache.Field, len(r.columns))
	for i, c := range r.columns {
		fields[i] = apache.Field{Name: c.Name, Type: c.arrowType(), Nullable: true}
	}
	s := apache.NewSchema(fields, nil)
	file, err := r.begin(s)
	if err != nil {
		return err
	}
	builder := array.NewRecordBuilder(memory.DefaultAllocator, s)
	defer builder.Release()
	for r.rows > 0 && err == nil {
		err = r.writeBatch(builder, file)
	}
	return errors.Join(err, file.Close())
}

func (r *resultWriter) begin(s *apache.Schema) (batchWriter, error) {
	switch r.format {
	case Arrow:
		return ipc.NewFileWriter(r.w, ipc.WithSchema(s))
	case Arrows:
		return ipc.NewWriter(r.w, ipc.WithSchema(s)), nil
	}
	return newParquetBatches(r.w, s), nil
}

// writeBatch writes the first rows, and removes them.
func (r *resultWriter) writeBatch(builder *array.RecordBuilder, file batchWriter) error {
	for range min(r.rows, resultBatchRows) {
		for i := range r.columns {
			length, prefix := binary.Uvarint(r.cells)
			end := prefix + int(length)
			if err := r.columns[i].appendCell(builder.Field(i), string(r.cells[prefix:end])); err != nil {
				return fmt.Errorf("column %s: %w; CSV and JSON can have any value", r.columns[i].Name, err)
			}
			r.cells = r.cells[end:]
		}
		r.rows--
	}
	batch := builder.NewRecordBatch()
	defer batch.Release()
	return file.Write(batch)
}
