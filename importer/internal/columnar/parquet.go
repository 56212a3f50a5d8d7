package columnar

import (
	"io"
	"math"

	"github.com/parquet-go/parquet-go/format"
)

// A parquetSource reads the selected column chunks of each row group side by side.
type parquetSource struct {
	file   io.ReaderAt
	end    int64 // of the pages
	unread int64 // bytes of pages, which reveals chunks that overlap
	mem    *budget
	codecs codecs
	stored []byte // the current page before decompression

	leaves  []parquetLeaf
	chunks  int     // in each row group
	groups  *thrift // at the next row group
	pending int     // row groups
	rows    int64   // left in the current one
	readers []*chunkReader
}

// OpenParquet reads the footer of a Parquet file. Errors: ErrDamaged, ErrLimit, and those of the file.
func OpenParquet(file io.ReaderAt, size int64) (*Reader, error) {
	r := &Reader{}
	p := &parquetSource{file: file, mem: &r.mem}
	r.source = p
	footer, err := readFooter(file, size, "PAR1", &r.mem)
	if err != nil {
		return nil, err
	}
	p.end = size - 8 - int64(len(footer))
	p.unread = p.end
	t := newThrift(footer)
	for id := range t.fields {
		switch id {
		case 2:
			p.readSchema(t)
		case 4:
			p.countGroups(t, size)
		case 5:
			r.Schema, r.Meanings = readKeyValues(t)
		}
	}
	for _, leaf := range p.leaves {
		r.Columns = append(r.Columns, leaf.Column)
	}
	if t.err != nil {
		return nil, t.err
	}
	if p.groups == nil || p.chunks == 0 {
		return nil, damaged("the footer has no columns or no list of row groups")
	}
	return r, nil
}

// readFooter returns the footer of a file that ends with the footer's length and a magic string.
func readFooter(file io.ReaderAt, size int64, magic string, mem *budget) (footer []byte, err error) {
	tail := make([]byte, 4+len(magic))
	size -= int64(len(tail))
	if err := readAt(file, tail, size); err != nil {
		return nil, err
	}
	if string(tail[4:]) != magic {
		return nil, damaged("it does not end with %s, so it is incomplete or encrypted", magic)
	}
	length := int64(le.Uint32(tail))
	if err := checkMetadata(length); err != nil {
		return nil, err
	}
	if length > size {
		return nil, errTruncated
	}
	if err := resize(mem, &footer, length); err != nil {
		return nil, err
	}
	return footer, readAt(file, footer, size-length)
}

func readKeyValues(t *thrift) (schema, meanings string) {
	for range t.elements {
		var pair [3][]byte
		for id := range t.fields {
			if id == 1 || id == 2 {
				pair[id] = t.binary()
			}
		}
		switch string(pair[1]) {
		case schemaKey:
			schema = string(pair[2])
		case meaningsKey:
			meanings = string(pair[2])
		}
	}
	return schema, meanings
}

// countGroups checks the row counts. A row group's chunks are decoded only when it is read.
func (p *parquetSource) countGroups(t *thrift, size int64) {
	p.groups, p.pending = newThrift(nil), 0
	total := int64(0)
	for range t.elements {
		if p.pending++; p.pending == 1 {
			p.groups.data = t.data
		}
		for id := range t.fields {
			if id != 3 {
				continue
			}
			rows := t.integer()
			err := checkRows(rows, size)
			if total += rows; err == nil {
				err = checkRows(total, size)
			}
			if err != nil {
				t.fail(err)
			}
		}
	}
}

func (p *parquetSource) choose(columns []int, into []*Vector) {
	for i, index := range columns {
		p.readers = append(p.readers, &chunkReader{source: p, parquetLeaf: p.leaves[index], out: into[i]})
	}
}

// nextGroup positions the readers at the next row group.
func (p *parquetSource) nextGroup() error {
	if p.pending == 0 {
		return io.EOF
	}
	p.pending--
	t, chunks := p.groups, 0
	t.kind = thriftStruct
	for id := range t.fields {
		switch id {
		case 1:
			for range t.elements {
				chunk := readChunk(t)
				for _, c := range p.readers {
					if c.index == chunks {
						c.start(chunk)
					}
				}
				chunks++
			}
		case 3:
			p.rows = t.integer()
		}
	}
	if t.err != nil || p.rows == 0 {
		return t.err
	}
	if chunks != p.chunks {
		return damaged("a row group has %d columns, and the schema %d", chunks, p.chunks)
	}
	for _, c := range p.readers {
		if c.chunk.foreign {
			return inColumn(c.Name, damaged("it is encrypted, or stored in another file"))
		}
		if c.chunk.values != p.rows || c.chunk.physical != c.physical {
			return inColumn(c.Name, damaged("its type or number of values differs from that of the row group"))
		}
	}
	return nil
}

// A columnChunk is what is left to read of one column in one row group.
type columnChunk struct {
	physical format.Type
	codec    format.CompressionCodec
	values   int64
	at, end  int64
	foreign  bool
}

func readChunk(t *thrift) (c columnChunk) {
	var meta [12]int64 // the integer fields of ColumnMetaData
	for id := range t.fields {
		switch id {
		case 1:
			c.foreign = len(t.binary()) > 0
		case 3:
			for id := range t.fields {
				switch id {
				case 1, 4, 5, 7, 9, 11:
					meta[id] = t.integer()
				}
			}
		case 8:
			c.foreign = true
		}
	}
	c.physical, c.codec, c.values, c.at = format.Type(meta[1]), format.CompressionCodec(meta[4]), meta[5], meta[9]
	if dictionary := meta[11]; dictionary > 0 && dictionary < c.at {
		c.at = dictionary
	}
	c.end = c.at + min(meta[7], math.MaxInt64-c.at)
	return c
}

// next returns rows that are in one page of every column, so that strings need not be copied.
func (p *parquetSource) next() (int, error) {
	if p.rows == 0 {
		return 0, p.nextGroup()
	}
	n := min(p.rows, BatchRows)
	for _, c := range p.readers {
		for c.left == 0 {
			if err := c.nextPage(); err != nil {
				return 0, inColumn(c.Name, err)
			}
		}
		n = min(n, c.left)
	}
	for _, c := range p.readers {
		if err := c.read(int(n)); err != nil {
			return 0, inColumn(c.Name, err)
		}
	}
	p.rows -= n
	return int(n), nil
}

func (p *parquetSource) close() error {
	p.codecs.close()
	return nil
}
