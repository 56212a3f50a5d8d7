package exporter

import (
	"encoding/binary"
	"io"

	apache "github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	library "github.com/parquet-go/parquet-go"

	"example.com/ledger/internal/export/parquet"
)

// parquetGroupRows is the size of a row group, which is in memory until it is complete.
const parquetGroupRows = 1 << 19

// parquetBatches writes the batches of a resultWriter as Parquet.
type parquetBatches struct{ *library.Writer }

func newParquetBatches(w io.Writer, s *apache.Schema) parquetBatches {
	var names []string
	group := library.Group{}
	for _, f := range s.Fields() {
		names, group[f.Name] = append(names, f.Name), library.Optional(parquetType(f.Type))
	}
	return parquetBatches{library.NewWriter(w, library.NewSchema("result", parquet.InOrder(group, names)),
		library.Compression(&library.Zstd), library.MaxRowsPerRowGroup(parquetGroupRows))}
}

func parquetType(t apache.DataType) library.Node {
	switch t := t.(type) {
	case *apache.BooleanType:
		return library.Leaf(library.BooleanType)
	case *apache.Int64Type:
		return library.Int(64)
	case *apache.Uint64Type:
		return library.Uint(64)
	case *apache.TimestampType:
		return library.Timestamp(map[apache.TimeUnit]library.TimeUnit{apache.Millisecond: library.Millisecond,
			apache.Microsecond: library.Microsecond, apache.Nanosecond: library.Nanosecond}[t.Unit])
	case *apache.Decimal128Type:
		return library.Decimal(int(t.Scale), int(t.Precision), library.FixedLenByteArrayType(apache.Decimal128SizeBytes))
	}
	return library.String()
}

func (p parquetBatches) Write(batch apache.RecordBatch) error {
	const present = 1 // the definition level of a value that is not null
	row := make(library.Row, batch.NumCols())
	for at := range int(batch.NumRows()) {
		for i, column := range batch.Columns() {
			if column.IsNull(at) {
				row[i] = library.NullValue().Level(0, 0, i)
			} else {
				row[i] = parquetValue(column, at).Level(0, present, i)
			}
		}
		if _, err := p.WriteRows([]library.Row{row}); err != nil {
			return err
		}
	}
	return nil
}

func parquetValue(column apache.Array, at int) library.Value {
	switch column := column.(type) {
	case *array.Boolean:
		return library.BooleanValue(column.Value(at))
	case *array.Int64:
		return library.Int64Value(column.Value(at))
	case *array.Uint64:
		return library.Int64Value(int64(column.Value(at)))
	case *array.Timestamp:
		return library.Int64Value(int64(column.Value(at)))
	case *array.Decimal128:
		n := column.Value(at)
		high := binary.BigEndian.AppendUint64(nil, uint64(n.HighBits()))
		return library.FixedLenByteArrayValue(binary.BigEndian.AppendUint64(high, n.LowBits()))
	}
	return library.ByteArrayValue([]byte(column.ValueStr(at)))
}
