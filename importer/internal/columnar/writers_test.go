package columnar

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
	"github.com/pierrec/lz4/v4"
)

// Spark compresses a large block in several parts.
func TestHadoopLZ4InParts(t *testing.T) {
	h := onePage(format.FixedLenByteArray, []byte("AAPLMSFTGOOG"))
	h.codec, h.page = format.Lz4, nil
	for _, parts := range [][]string{{"AAPL", "MSFT"}, {"GOOG"}, {}} {
		h.page = binary.BigEndian.AppendUint32(h.page, uint32(4*len(parts)))
		for _, part := range parts {
			block := make([]byte, 64)
			block = block[:must(lz4.CompressBlock([]byte(part), block, nil))]
			h.page = append(binary.BigEndian.AppendUint32(h.page, uint32(len(block))), block...)
		}
	}
	if rows, err := readRows(h.bytes(), ""); err != nil || rows[0] != "AAPLMSFTGOOG" {
		t.Errorf("%q, %v", rows, err)
	}
	h.page = h.page[:len(h.page)-5]
	if _, err := readRows(h.bytes(), ""); !errors.Is(err, ErrDamaged) {
		t.Errorf("without its end: %v", err)
	}
}

// Java's writer leaves a page of nulls without bytes of values, and says that those are compressed.
func TestCompressedPageOfOnlyNulls(t *testing.T) {
	header := func(values, nulls int32, size int) format.PageHeader {
		return format.PageHeader{Type: format.DataPageV2, CompressedPageSize: 2, UncompressedPageSize: int32(size),
			DataPageHeaderV2: thrift.New(format.DataPageHeaderV2{NumValues: values, NumNulls: nulls, NumRows: values,
				DefinitionLevelsByteLength: 2})}
	}
	for _, compression := range []format.CompressionCodec{format.Snappy, format.Gzip, format.Zstd, format.Brotli,
		format.Lz4Raw} {
		h := onePage(format.Int32, nil)
		h.element.RepetitionType, h.codec, h.rows = thrift.New(format.Optional), compression, 5
		// The levels are runs: 2 times 0, and 1 time 1.
		nulls := append(must(thrift.Marshal(new(thrift.CompactProtocol), new(header(2, 2, 2)))), 4, 0)
		h.before, h.header = slices.Concat(nulls, nulls), header(1, 0, 6)
		seven := must(parquet.LookupCompressionCodec(compression).Encode(nil, []byte{7, 0, 0, 0}))
		h.page = append([]byte{2, 1}, seven...)
		rows, err := readRows(h.bytes(), "")
		if err != nil || len(rows) != 5 || rows[4] != "7" || len(slices.Compact(rows)) != 2 {
			t.Errorf("%v: %q, %v", compression, rows, err)
		}
		h.page = h.page[:2]
		if _, err := readRows(h.bytes(), ""); !errors.Is(err, ErrDamaged) {
			t.Errorf("%v: a page that lacks its value: %v", compression, err)
		}
	}
}

// Polars declares a window of 2 MiB for every buffer, however small. A buffer that is larger than its
// decompressor is not held in memory.
func TestMemoryOfCompressedBuffers(t *testing.T) {
	for _, c := range []struct{ window, size int }{{2 << 20, 5000}, {1 << 10, 3 << 20}} {
		want := bytes.Repeat([]byte("12345"), c.size/5)
		body := bytes.NewBuffer(le.AppendUint64(nil, uint64(len(want))))
		w := must(zstd.NewWriter(body, zstd.WithWindowSize(c.window)))
		must(w.Write(want))
		must(0, errors.Join(w.Flush(), w.Close())) // a flush keeps the size out of the frame's header
		size := int64(body.Len())
		b := &batch{buffers: le.AppendUint64(make([]byte, 8), uint64(size)), codec: arrowZstd,
			body: io.NewSectionReader(bytes.NewReader(body.Bytes()), 0, size), shared: new(decompressor)}
		var mem budget
		readers := make([]bufferReader, 48)
		for i := range readers {
			must(0, readers[i].open(&mem, b, 0))
		}
		var got []byte
		for readers[0].left > 0 {
			got = append(got, must(readers[0].take(min(1000, readers[0].left)))...)
		}
		if !bytes.Equal(got, want) || mem.used > 16<<20 {
			t.Errorf("%+v: %d bytes with %d bytes of memory", c, len(got), mem.used)
		}
	}
}

func TestConcatenatedArrowStreams(t *testing.T) {
	b, want := randomBatch(1, 3)
	file := asStream(ipc.WithLZ4(), b)
	if _, err := readRows(slices.Repeat(file, 2), ""); err == nil || !strings.Contains(err.Error(), "second Arrow") {
		t.Errorf("two streams: %v", err)
	}
	if got, err := readRows(append(file, make([]byte, 8)...), ""); err != nil || !slices.Equal(got, want) {
		t.Errorf("a stream with padding: %q, %v", got, err)
	}
}

func TestPageOfAnotherType(t *testing.T) {
	h := onePage(format.Int32, []byte{1, 0, 0, 0})
	for _, h.header.Type = range []format.PageType{format.IndexPage, format.DictionaryPage, format.DataPageV2, 9} {
		if rows, err := readRows(h.bytes(), ""); !errors.Is(err, ErrDamaged) {
			t.Errorf("%v: %q, %v", h.header.Type, rows, err)
		}
	}
}
