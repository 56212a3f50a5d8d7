package parquet

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"unsafe"

	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"example.com/ledger/internal/base/kernel"
)

// A chunk is one column of a row group, encoded. Its offsets count from the start of data.
type chunk struct {
	data    []byte
	meta    format.ColumnMetaData
	bounds  format.ColumnIndex
	offsets format.OffsetIndex
}

// An encoder turns columns into chunks. It calls the library's encodings on whole pages, because
// the library's writer takes one boxed value at a time.
type encoder struct {
	zstd        *zstd.Encoder
	dictionary  dictionary
	best, trial chunk

	levels, body, compressed []byte
	narrow                   []int32
}

// encode returns the column's chunk, which is valid until the next call. It tries a column with and
// without a dictionary, and keeps to the better way until the size of the chunks changes.
func (e *encoder) encode(c *column, rows int) (*chunk, error) {
	ok, err := e.chunk(&e.best, c, rows, c.indexed)
	size := int64(len(e.best.data)) * groupRecords / int64(rows)
	if err != nil || ok && size <= c.size+c.size/8 && size >= c.size-c.size/8 {
		return &e.best, err
	}
	possible, err := e.chunk(&e.trial, c, rows, !c.indexed)
	if possible && (!ok || len(e.trial.data) < len(e.best.data)) {
		e.best, e.trial, c.indexed = e.trial, e.best, !c.indexed
	}
	c.size = int64(len(e.best.data)) * groupRecords / int64(rows)
	return &e.best, err
}

// chunk encodes a column. It reports false if a dictionary is requested but does not suit the values.
func (e *encoder) chunk(out *chunk, c *column, rows int, indexed bool) (bool, error) {
	*out = chunk{data: out.data[:0], meta: format.ColumnMetaData{Type: *c.node.Type().PhysicalType(),
		PathInSchema: []string{c.Field.Name}, Codec: format.Zstd, NumValues: int64(rows)}}
	encoding := c.directEncoding()
	if indexed {
		if ok, err := e.dictionaryPage(out, c); !ok || err != nil {
			return false, err
		}
		encoding = format.RLEDictionary
	}
	out.meta.DataPageOffset = int64(len(out.data))
	var lows, highs []int64 // of the pages that have values
	for row, from := 0, 0; row < rows; row += pageRecords {
		to, err := e.dataPage(out, c, encoding, row, min(rows, row+pageRecords), from)
		if err != nil {
			return false, err
		}
		low, high := []byte{}, []byte{}
		if to > from {
			lo, hi := e.bounds(c, from, to, indexed)
			low, high = c.appendValue(low, lo), c.appendValue(high, hi)
			lows, highs = append(lows, lo), append(highs, hi)
		}
		b := &out.bounds
		b.NullPages = append(b.NullPages, to == from)
		b.MinValues, b.MaxValues, from = append(b.MinValues, low), append(b.MaxValues, high), to
	}
	out.addEncoding(format.DataPageV2, encoding, len(out.bounds.NullPages))
	if c.nullable {
		out.meta.Encoding = append(out.meta.Encoding, format.RLE)
	}
	stats := &out.meta.Statistics
	if stats.NullCount = int64(rows - len(c.values)); len(lows) > 0 {
		stats.MinValue = c.appendValue([]byte{}, slices.MinFunc(lows, c.compare))
		stats.MaxValue = c.appendValue([]byte{}, slices.MaxFunc(highs, c.compare))
	}
	if slices.IsSortedFunc(lows, c.compare) && slices.IsSortedFunc(highs, c.compare) {
		out.bounds.BoundaryOrder = format.Ascending
	}
	return true, nil
}

func (c *chunk) addEncoding(page format.PageType, encoding format.Encoding, pages int) {
	c.meta.Encoding = append(c.meta.Encoding, encoding)
	c.meta.EncodingStats = append(c.meta.EncodingStats,
		format.PageEncodingStats{PageType: page, Encoding: encoding, Count: int32(pages)})
}

// bounds returns the lowest and the highest of the column's values [from, to).
func (e *encoder) bounds(c *column, from, to int, indexed bool) (low, high int64) {
	values := c.values[from:to]
	if c.kind == parquet.ByteArray {
		if indexed {
			values = e.dictionary.distinct(from, to)
		}
		return slices.MinFunc(values, c.compare), slices.MaxFunc(values, c.compare)
	}
	lo, hi := kernel.MinMax(asWords(values), c.Field.Kind.Signed())
	return int64(lo), int64(hi)
}

func (e *encoder) dictionaryPage(out *chunk, c *column) (bool, error) {
	if c.ids != nil { // they rarely repeat
		return false, nil
	}
	limit := integerEntriesMax
	if c.directEncoding() != format.DeltaBinaryPacked {
		limit = groupRecords / 2
	}
	if ok, err := e.dictionary.build(c, limit); !ok || err != nil || len(c.values) == 0 {
		return false, err
	}
	e.levels, e.body = e.levels[:0], e.body[:0]
	for _, v := range e.dictionary.entries {
		if c.text != nil {
			e.body = binary.LittleEndian.AppendUint32(e.body, uint32(len(c.label(v))))
		}
		e.body = c.appendValue(e.body, v)
	}
	out.addEncoding(format.DictionaryPage, format.Plain, 1)
	return true, e.page(out, format.PageHeader{Type: format.DictionaryPage, DictionaryPageHeader: thrift.New(
		format.DictionaryPageHeader{NumValues: int32(len(e.dictionary.entries)), Encoding: format.Plain})})
}

// dataPage adds the rows [row, end), whose values start at index from, and returns where they end.
func (e *encoder) dataPage(out *chunk, c *column, encoding format.Encoding, row, end, from int) (to int, err error) {
	rows, nulls, start := end-row, 0, len(out.data)
	if e.levels = e.levels[:0]; c.nullable {
		nulls = bytes.Count(c.present[row:end], []byte{0})
		if e.levels, err = (&rle.Encoding{BitWidth: 1}).EncodeLevels(e.levels, c.present[row:end]); err != nil {
			return 0, err
		}
	}
	to = from + rows - nulls
	if e.body, err = e.values(c, encoding, from, to); err != nil {
		return 0, err
	}
	err = e.page(out, format.PageHeader{Type: format.DataPageV2, DataPageHeaderV2: thrift.New(format.DataPageHeaderV2{
		NumValues: int32(rows), NumNulls: int32(nulls), NumRows: int32(rows), Encoding: encoding,
		DefinitionLevelsByteLength: int32(len(e.levels)), IsCompressed: thrift.New(true),
		Statistics: format.Statistics{NullCount: int64(nulls)},
	})})
	out.bounds.NullCounts = append(out.bounds.NullCounts, int64(nulls))
	out.offsets.PageLocations = append(out.offsets.PageLocations, format.PageLocation{
		Offset: int64(start), CompressedPageSize: int32(len(out.data) - start), FirstRowIndex: int64(row)})
	return to, err
}

// values encodes the column's values [from, to) in the memory of e.body.
func (e *encoder) values(c *column, encoding format.Encoding, from, to int) (body []byte, err error) {
	body, values := e.body[:0], c.values[from:to]
	e.narrow = slices.Grow(e.narrow[:0], len(values))
	switch narrow := e.narrow[:len(values)]; {
	case encoding == format.RLEDictionary:
		indexes := unsafe.Pointer(unsafe.SliceData(e.dictionary.indexes[from:to]))
		return parquet.RLEDictionary.EncodeInt32(body, unsafe.Slice((*int32)(indexes), len(values)))
	case c.kind == parquet.Int64:
		return parquet.DeltaBinaryPacked.EncodeInt64(body, values)
	case c.kind == parquet.Int32:
		for i, v := range values {
			narrow[i] = int32(v)
		}
		return parquet.DeltaBinaryPacked.EncodeInt32(body, narrow)
	case encoding == format.DeltaLengthByteArray:
		for i, v := range values {
			narrow[i] = int32(len(c.label(v)))
		}
		body, err = parquet.DeltaBinaryPacked.EncodeInt32(body, narrow)
	}
	for _, v := range values {
		body = c.appendValue(body, v)
	}
	return body, err
}

// page appends a page that consists of e.levels and e.body.
func (e *encoder) page(out *chunk, h format.PageHeader) error {
	e.compressed = e.zstd.EncodeAll(e.body, append(e.compressed[:0], e.levels...))
	h.UncompressedPageSize, h.CompressedPageSize = int32(len(e.levels)+len(e.body)), int32(len(e.compressed))
	h.CRC = int32(crc32.ChecksumIEEE(e.compressed))
	header, err := thrift.Marshal(new(thrift.CompactProtocol), &h)
	out.data = append(append(out.data, header...), e.compressed...)
	out.meta.TotalUncompressedSize += int64(len(header)) + int64(h.UncompressedPageSize)
	out.meta.TotalCompressedSize = int64(len(out.data))
	return err
}
