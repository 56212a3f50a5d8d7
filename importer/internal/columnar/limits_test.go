package columnar

import (
	"bytes"
	"encoding/binary"
	"errors"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/array"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go/deprecated"
	codec "github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"
)

// A handmade is a Parquet file with one required column and one page, each of whose claims can be changed.
type handmade struct {
	element format.SchemaElement
	header  format.PageHeader
	codec   format.CompressionCodec
	page    []byte
	rows    int64
	depth   int
	before  []byte // earlier pages with their headers
}

func onePage(physical format.Type, page []byte) handmade {
	return handmade{page: page, rows: 1,
		element: format.SchemaElement{Name: "a", Type: codec.New(physical), TypeLength: codec.New(int32(len(page)))},
		header: format.PageHeader{UncompressedPageSize: int32(len(page)),
			DataPageHeader: codec.New(format.DataPageHeader{NumValues: 1})}}
}

func (h handmade) bytes() []byte {
	h.header.CompressedPageSize = int32(len(h.page))
	chunk := slices.Concat(h.before, must(codec.Marshal(new(codec.CompactProtocol), &h.header)), h.page)
	group := format.SchemaElement{Name: "g", NumChildren: codec.New(int32(1))}
	footer := must(codec.Marshal(new(codec.CompactProtocol), &format.FileMetaData{
		Schema: append(slices.Repeat([]format.SchemaElement{group}, 1+h.depth), h.element),
		RowGroups: []format.RowGroup{{NumRows: h.rows, Columns: []format.ColumnChunk{{MetaData: format.ColumnMetaData{
			Type: h.element.Type.V, Codec: h.codec, NumValues: h.rows, DataPageOffset: 4,
			TotalCompressedSize: int64(len(chunk))}}}}}}))
	return slices.Concat([]byte("PAR1"), chunk, footer, le.AppendUint32(nil, uint32(len(footer))), []byte("PAR1"))
}

func TestParquetAnnotations(t *testing.T) {
	int32s, int64s, text := []byte{0xff, 0xff, 0xff, 0xff}, le.AppendUint64(nil, 1001), []byte("\x01\x00\x00\x00x")
	for _, c := range []struct {
		annotation any
		physical   format.Type
		value      []byte
		want       string // the text, or the name of an unsupported type
	}{
		{deprecated.UTF8, format.ByteArray, text, "x"},
		{deprecated.Enum, format.ByteArray, text, "x"},
		{deprecated.Json, format.ByteArray, text, "x"},
		{deprecated.Bson, format.ByteArray, text, "BSON"},
		{deprecated.Interval, format.FixedLenByteArray, make([]byte, 12), "interval"},
		{deprecated.Decimal, format.Int32, int32s, "-0.01"},
		{deprecated.Decimal, format.ByteArray, []byte{2, 0, 0, 0, 0xfe, 0}, "-5.12"},
		{deprecated.Date, format.Int32, int32s, "1969-12-31"},
		{deprecated.TimeMillis, format.Int32, int64s, "00:00:01.001"},
		{deprecated.TimeMicros, format.Int64, int64s, "00:00:00.001001"},
		{deprecated.TimestampMillis, format.Int64, int64s, "1970-01-01T00:00:01.001Z"},
		{deprecated.TimestampMicros, format.Int64, int64s, "1970-01-01T00:00:00.001001Z"},
		{deprecated.Uint32, format.Int32, int32s, "4294967295"},
		{deprecated.Uint64, format.Int64, slices.Repeat(int32s, 2), "18446744073709551615"},
		{deprecated.Int8, format.Int32, int32s, "-1"},
		{deprecated.Date, format.ByteArray, text, "BYTE_ARRAY with an invalid annotation"},
		{&format.EnumType{}, format.ByteArray, text, "x"},
		{&format.JsonType{}, format.ByteArray, text, "x"},
		{&format.BsonType{}, format.ByteArray, text, "BSON"},
		{&format.VariantType{}, format.ByteArray, text, "variant"},
		{&format.GeometryType{}, format.ByteArray, text, "geometry"},
		{&format.GeographyType{}, format.ByteArray, text, "geography"},
		{nil, format.Int96, le.AppendUint32(int64s[:8:8], 5373484), "9999-12-31T00:00:00.000001001"},
	} {
		h := onePage(c.physical, c.value)
		switch a := c.annotation.(type) {
		case deprecated.ConvertedType:
			h.element.ConvertedType, h.element.Scale = codec.New(a), codec.New(int32(2))
			h.element.Precision = codec.New(int32(9))
		case format.LogicalTypeValue:
			h.element.LogicalType.Value = a
		}
		rows, err := readRows(h.bytes(), "")
		if got := strings.Join(rows, "") + must(open(h.bytes())).Columns[0].TypeName; err != nil || got != c.want {
			t.Errorf("%T %[1]v: %q, %v; want %q", c.annotation, got, err, c.want)
		}
	}
}

func TestHadoopLZ4(t *testing.T) {
	h, block := onePage(format.FixedLenByteArray, []byte("AAPL")), make([]byte, 64)
	block = block[:must(lz4.CompressBlock(h.page, block, nil))]
	h.codec = format.Lz4
	sizes := binary.BigEndian.AppendUint64(nil, 4<<32|uint64(len(block)))
	for _, h.page = range [][]byte{block, append(sizes, block...)} {
		if rows, err := readRows(h.bytes(), ""); err != nil || rows[0] != "AAPL" {
			t.Errorf("%q, %v", rows, err)
		}
	}
}

func TestLimits(t *testing.T) {
	parquetWith := func(change func(*handmade)) []byte {
		h := onePage(format.ByteArray, []byte{0, 0, 0, 0})
		change(&h)
		return h.bytes()
	}
	zeros := must(zstd.NewWriter(nil)).EncodeAll(make([]byte, 1<<20), nil)
	deep := arrow.DataType(arrow.Null)
	for range depthMax {
		deep = arrow.ListOf(deep)
	}
	schemaOnly, deepSchema := new(bytes.Buffer), arrow.NewSchema([]arrow.Field{{Name: "a", Type: deep}}, nil)
	nested := write(schemaOnly, ipc.NewWriter(schemaOnly, ipc.WithSchema(deepSchema)))
	// Its data buffer declares a terabyte.
	views := bytes.Replace(asStream(ipc.WithZstd(), batchOf(arrayOf(arrow.BinaryTypes.StringView,
		`["`+strings.Repeat("x", 77777)+`"]`))), le.AppendUint64(nil, 77777), le.AppendUint64(nil, 1<<40), 1)
	for name, c := range map[string]struct {
		file     []byte
		kind     error
		say      string
		inColumn bool
	}{
		"page": {parquetWith(func(h *handmade) { h.codec, h.header.UncompressedPageSize = format.Zstd, 1<<30 }),
			ErrLimit, "128 MiB", true},
		"dictionary": {parquetWith(func(h *handmade) {
			h.codec, h.page = format.Zstd, bytes.Repeat(zeros, 9)
			h.header = format.PageHeader{Type: format.DictionaryPage, UncompressedPageSize: 9 << 20,
				DictionaryPageHeader: codec.New(format.DictionaryPageHeader{NumValues: 1 << 30})}
		}), ErrDamaged, "too early", true},
		"value": {parquetWith(func(h *handmade) {
			h.page = append(le.AppendUint32(nil, valueMax+1), make([]byte, valueMax+1)...)
		}), ErrLimit, "1 MiB", true},
		"checksum":      {parquetWith(func(h *handmade) { h.header.CRC = 1 }), ErrDamaged, "checksum", true},
		"rows":          {parquetWith(func(h *handmade) { h.rows = 1 << 40 }), ErrLimit, "rows", false},
		"nesting":       {parquetWith(func(h *handmade) { h.depth = depthMax }), ErrLimit, "nesting", false},
		"footer":        {[]byte("PAR1\xff\xff\xff\x7fPAR1"), ErrLimit, "64 MiB", false},
		"arrow header":  {[]byte("\xff\xff\xff\xff\xff\xff\xff\x7f"), ErrLimit, "64 MiB", false},
		"arrow rows":    {asStream(ipc.WithLZ4(), batchOf(array.NewNull(1<<30))), ErrLimit, "rows", false},
		"arrow nesting": {nested, ErrLimit, "nesting", false},
		"arrow buffer":  {views, ErrLimit, "128 MiB", true},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := readRows(c.file, "")
		runtime.ReadMemStats(&after)
		if bytes := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, c.kind) ||
			!strings.Contains(err.Error(), c.say) || bytes > 32<<20 {
			t.Errorf("%s: %v, after %d bytes", name, err, bytes)
		}
		if rows, err := readRows(c.file, "a"); c.inColumn && (err != nil || len(rows) != 1) {
			t.Errorf("%s in a column that is not selected: %d rows, %v", name, len(rows), err)
		}
	}
}
