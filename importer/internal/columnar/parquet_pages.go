package columnar

import (
	"errors"
	"hash/crc32"
	"math/bits"

	"github.com/parquet-go/parquet-go/format"
)

type pageHeader struct {
	kind            format.PageType
	size, stored    int64
	checksum        uint32 // 0 if there is none
	values          int64
	encoding        format.Encoding
	levelEncoding   format.Encoding
	levels, repeats int64 // version 2: bytes of definition and repetition levels
	uncompressed    bool
	details         int64 // the id of the field with the header of the page's kind
}

var pageDetails = map[format.PageType]int64{format.DataPage: 5, format.DictionaryPage: 7, format.DataPageV2: 8}

func readPageHeader(t *thrift) (h pageHeader) {
	for id := range t.fields {
		switch id {
		case 1:
			h.kind = format.PageType(t.integer())
		case 2:
			h.size = t.integer()
		case 3:
			h.stored = t.integer()
		case 4:
			h.checksum = uint32(t.integer())
		case 5, 7, 8:
			h.details = id
			h.readDetails(t, id == 8)
		}
	}
	return h
}

// readDetails reads the header of a data page or a dictionary page.
func (h *pageHeader) readDetails(t *thrift, version2 bool) {
	for id := range t.fields {
		switch {
		case id == 1:
			h.values = t.integer()
		case id == 2 && !version2, id == 4 && version2:
			h.encoding = format.Encoding(t.integer())
		case id == 3 && !version2 && t.kind == thriftI32:
			h.levelEncoding = format.Encoding(t.integer())
		case id == 5 && version2:
			h.levels = t.integer()
		case id == 6 && version2:
			h.repeats = t.integer()
		case id == 7 && version2:
			h.uncompressed = !t.boolean()
		}
	}
}

// A chunkReader decodes the pages of one column.
type chunkReader struct {
	parquetLeaf
	source *parquetSource
	out    *Vector
	chunk  columnChunk

	page   []byte
	left   int64 // values of the page
	levels hybrid
	decode decoder

	dictionary     Vector
	dictionaryPage []byte
	hasDictionary  bool

	numbers []int64 // levels, indexes or lengths of the current batch
	joined  []byte  // values that are not contiguous in the page
}

func (c *chunkReader) start(chunk columnChunk) {
	c.chunk, c.left, c.hasDictionary = chunk, 0, false
}

// header reads the next page header, whose length is not known in advance.
func (c *chunkReader) header() (pageHeader, error) {
	p := c.source
	if c.chunk.at < 0 || c.chunk.at >= min(c.chunk.end, p.end) {
		return pageHeader{}, errTruncated
	}
	for window := int64(1 << 10); window <= pageHeaderMax; window *= 16 {
		err := resize(p.mem, &p.stored, min(window, p.end-c.chunk.at))
		if err == nil {
			err = readAt(p.file, p.stored, c.chunk.at)
		}
		if err != nil {
			return pageHeader{}, err
		}
		t := newThrift(p.stored)
		h := readPageHeader(t)
		if !errors.Is(t.err, errTruncated) || int64(len(p.stored)) < window {
			length := int64(len(p.stored) - len(t.data))
			c.chunk.at += length
			p.unread -= length
			return h, t.err
		}
	}
	return pageHeader{}, overLimit("a page header of more than %d MiB", pageHeaderMax>>20)
}

// load reads and decompresses the page that follows a header.
func (c *chunkReader) load(h *pageHeader, page *[]byte) error {
	p := c.source
	if h.stored < 0 || h.stored > min(p.end-c.chunk.at, p.unread) {
		return damaged("a page is outside the file, or overlaps another")
	}
	if limit := min(h.stored, h.size); h.levels < 0 || h.repeats < 0 || h.levels > limit || h.repeats > limit-h.levels {
		return damaged("a page has an invalid size")
	}
	stored, plain := &p.stored, h.uncompressed || c.chunk.codec == format.Uncompressed
	if plain {
		stored = page
	} else if err := resize(p.mem, page, h.size); err != nil {
		return err
	}
	if err := resize(p.mem, stored, h.stored); err != nil {
		return err
	}
	if err := readAt(p.file, *stored, c.chunk.at); err != nil {
		return err
	}
	c.chunk.at += h.stored
	p.unread -= h.stored
	if h.checksum != 0 && h.checksum != crc32.ChecksumIEEE(*stored) {
		return damaged("the checksum of a page does not match")
	}
	if plain {
		return nil
	}
	levels := copy(*page, p.stored[:h.levels+h.repeats])
	return p.codecs.decompress(c.chunk.codec, (*page)[levels:], p.stored[levels:])
}

// nextPage reads one page, which need not have values.
func (c *chunkReader) nextPage() error {
	h, err := c.header()
	switch {
	case err != nil:
		return err
	case h.details != pageDetails[h.kind]: // checksums do not cover the header
		return damaged("a page header does not match the type of its page")
	case h.kind == format.DictionaryPage:
		return c.readDictionary(&h)
	case h.values < 0 || h.values > c.chunk.values:
		return damaged("a page declares %d values, and its row group has %d left", h.values, c.chunk.values)
	}
	if err := c.load(&h, &c.page); err != nil || h.values == 0 {
		return err
	}
	data := cursor{data: c.page}
	data.take(uint64(h.repeats))
	if h.kind == format.DataPage && c.defined > 0 {
		if h.levelEncoding != format.RLE {
			return damaged("definition levels in the encoding %v", h.levelEncoding)
		}
		h.levels = int64(data.fixed(4))
	}
	c.levels = newHybrid(data.take(uint64(h.levels)), bits.Len64(uint64(c.defined)))
	if data.err != nil {
		return data.err
	}
	c.left, c.chunk.values = h.values, c.chunk.values-h.values
	c.decode, err = c.decoder(h.encoding, data.data, h.values)
	return err
}

func (c *chunkReader) readDictionary(h *pageHeader) error {
	if c.hasDictionary || h.encoding != format.Plain && h.encoding != plainDictionary {
		return damaged("an invalid dictionary page")
	}
	if err := c.load(h, &c.dictionaryPage); err != nil {
		return err
	}
	if h.values < 0 || h.values > int64(len(c.dictionaryPage))+1 {
		return damaged("a dictionary of %d bytes declares %d entries", len(c.dictionaryPage), h.values)
	}
	c.hasDictionary = true
	if err := c.dictionary.resize(c.source.mem, c.wide, int(h.values)); err != nil {
		return err
	}
	return c.plain(c.dictionaryPage)(&c.dictionary, int(h.values))
}

// read decodes the next n rows of the page.
func (c *chunkReader) read(n int) error {
	v, mem, present := c.out, c.source.mem, n
	if err := errors.Join(v.resize(mem, c.wide, n), resize(mem, &c.numbers, n)); err != nil {
		return err
	}
	c.left -= int64(n)
	if c.defined > 0 {
		if c.levels.read(c.numbers); c.levels.err != nil {
			return c.levels.err
		}
		for _, level := range c.numbers {
			if level > c.defined {
				return damaged("an invalid definition level")
			} else if level < c.defined {
				present--
			}
		}
	}
	if present < n {
		if err := resize(mem, &v.nulls, n); err != nil {
			return err
		}
		for i, level := range c.numbers {
			v.nulls[i] = level < c.defined
		}
	}
	nulls := v.nulls
	if v.nulls = nulls[:0]; present > 0 { // the decoders write values without gaps
		if err := c.decode(v, present); err != nil {
			return err
		}
	}
	if v.nulls = nulls; c.wide {
		spread(v.bytes, nulls, present)
	} else if spread(v.Ints, nulls, present); c.Unsigned {
		zeroExtend(v.Ints, c.width)
	}
	return nil
}

// spread moves the first values to the rows that are not null.
func spread[T any](values []T, nulls []bool, present int) {
	for i := len(nulls) - 1; i >= 0; i-- {
		if !nulls[i] {
			present--
			values[i] = values[present]
		}
	}
}
