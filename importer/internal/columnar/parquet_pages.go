package columnar

import (
	"bufio"
	"cmp"
	"errors"
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// A chunkReader reads the pages of one column.
type chunkReader struct {
	parquetLeaf
	mem      *budget
	reserved int64 // of mem, for the pages of the largest chunk so far
	out      *Vector

	pages  parquet.Pages
	page   parquet.Page
	values parquet.ValueReader // of page
	left   int64               // values of page
	batch  []parquet.Value

	// nullPages has the number of values of each page that isEmptyOfNulls accepts, by the page's first row in the chunk.
	nullPages map[int64]int64
	nextPage  int64 // the first row of the next page
}

// reserve refuses a chunk by what its page headers declare, because parquet-go allocates any size that they state.
func (c *chunkReader) reserve(file io.ReaderAt, chunk *format.ColumnChunk, rows int64) error {
	const headerBytes, decodedBytes = 512, 8 // the usual size of a header, and of a value in memory
	meta := &chunk.MetaData
	if chunk.FilePath != "" {
		return damaged("it is stored in another file")
	}
	if meta.Type != c.physical {
		return damaged("its type differs from that of the row group")
	}
	var dictionary, largest int64
	at := cmp.Or(meta.DictionaryPageOffset, meta.DataPageOffset)
	end, buffered := at+meta.TotalCompressedSize, bufio.NewReaderSize(nil, headerBytes)
	c.nullPages, c.nextPage = map[int64]int64{}, 0
	for total := rows; rows > 0; {
		buffered.Reset(io.NewSectionReader(file, at, max(end-at, 0)))
		in := new(thrift.CompactProtocol).NewReader(buffered)
		var h format.PageHeader
		if err := thrift.NewDecoder(in).Decode(&h); err != nil {
			return refusedByLibrary(err)
		}
		values := int64(h.DataPageHeader.V.NumValues) + int64(h.DataPageHeaderV2.V.NumValues)
		entries, stored := int64(h.DictionaryPageHeader.V.NumValues), int64(h.CompressedPageSize)
		at += int64(in.BytesRead()) + stored
		if min(values, entries, stored, int64(h.UncompressedPageSize)) < 0 || at > end || values > rows {
			return damaged("a page does not fit its row group")
		}
		size := max(stored, int64(h.UncompressedPageSize)) + (values+entries)*decodedBytes
		if h.Type == format.DictionaryPage {
			dictionary += size
		} else {
			largest = max(largest, size)
		}
		if isEmptyOfNulls(&h) {
			c.nullPages[total-rows] = values
		}
		rows -= values
	}
	more := max(dictionary+largest-c.reserved, 0)
	c.reserved += more
	return c.mem.charge(more, 1)
}

// isEmptyOfNulls reports whether a page of version 2 has only nulls, and no bytes after its levels. Java's writer marks
// such a page as compressed, and parquet-go then fails to decompress nothing. A codec of our own could accept that, but
// would lose the library's limit on the decompressed size.
func isEmptyOfNulls(h *format.PageHeader) bool {
	page := &h.DataPageHeaderV2.V
	hasOnlyNulls := page.NumValues > 0 && page.NumNulls == page.NumValues && page.DefinitionLevelsByteLength > 0
	levels := int64(page.DefinitionLevelsByteLength) + int64(page.RepetitionLevelsByteLength)
	return h.Type == format.DataPageV2 && hasOnlyNulls && int64(h.CompressedPageSize) == levels
}

// findValues moves on to a page with unread values.
func (c *chunkReader) findValues() (err error) {
	for c.left == 0 {
		parquet.Release(c.page)
		c.page, err = c.pages.ReadPage()
		nulls := c.nullPages[c.nextPage]
		switch {
		case err == nil:
			c.values, c.left = c.page.Values(), c.page.NumValues()
		case nulls > 0 && !errors.Is(err, parquet.ErrCorrupted): // the library has moved past the page
			c.page, c.values, c.left = nil, onlyNulls{}, nulls
		default:
			return refusedByLibrary(err)
		}
		c.nextPage += c.left
	}
	return nil
}

// onlyNulls is a parquet.ValueReader of any number of nulls.
type onlyNulls struct{}

func (onlyNulls) ReadValues(values []parquet.Value) (int, error) {
	clear(values)
	return len(values), nil
}

// read decodes the next n rows of the page.
func (c *chunkReader) read(n int) error {
	v := c.out
	if err := cmp.Or(v.resize(c.mem, c.wide, n), resize(c.mem, &v.nulls, n), resize(c.mem, &c.batch, n)); err != nil {
		return err
	}
	if got, err := c.values.ReadValues(c.batch); got < n {
		return refusedByLibrary(cmp.Or(err, io.ErrUnexpectedEOF))
	}
	c.left -= int64(n)
	hasNulls := false
	for i := range c.batch {
		value := &c.batch[i]
		v.nulls[i] = value.IsNull()
		switch {
		case v.nulls[i]:
			hasNulls = true
		case c.wide:
			v.bytes[i] = view(value.ByteArray())
			if err := checkValue(int64(len(v.bytes[i]))); err != nil {
				return err
			}
		case c.physical == format.Int32 && !c.Unsigned:
			v.Ints[i] = int64(value.Int32())
		case c.physical == format.Int32:
			v.Ints[i] = int64(value.Uint32())
		default: // also the bits of a float
			v.Ints[i] = value.Int64()
		}
	}
	if !hasNulls {
		v.nulls = v.nulls[:0]
	}
	return nil
}

func (c *chunkReader) close() {
	parquet.Release(c.page)
	if c.pages != nil {
		_ = c.pages.Close() // it only returns buffers to a pool
	}
	c.pages, c.page, c.left = nil, nil, 0
}
