package columnar

import (
	"fmt"
	"io"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"
)

// A parquetSource reads the selected column chunks of each row group side by side.
type parquetSource struct {
	file    *parquet.File
	mem     *budget
	leaves  []parquetLeaf
	group   int   // the next one
	rows    int64 // left in the current group
	readers []*chunkReader
}

// OpenParquet reads the footer of a Parquet file. Errors: ErrDamaged, which may wrap one of the file, and ErrLimit.
func OpenParquet(file io.ReaderAt, size int64) (*Reader, error) {
	r := &Reader{}
	p := &parquetSource{mem: &r.mem}
	r.source = p
	if _, err := footerSize(file, size, "PAR1"); err != nil {
		return nil, err
	}
	if err := guarded(func() error { return p.open(file, size) }); err != nil {
		return nil, err
	}
	r.Schema, _ = p.file.Lookup(schemaKey)
	r.Meanings, _ = p.file.Lookup(meaningsKey)
	for _, leaf := range p.leaves {
		r.Columns = append(r.Columns, leaf.Column)
	}
	return r, nil
}

func (p *parquetSource) open(file io.ReaderAt, size int64) (err error) {
	const readBytes = 64 << 10
	p.file, err = parquet.OpenFile(file, size, parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true),
		parquet.ReadBufferSize(readBytes),
		parquet.FileCompressionCodecs(sparkLZ4{parquet.LookupCompressionCodec(format.Lz4)}))
	if err != nil {
		return refusedByLibrary(err)
	}
	total := int64(0)
	for _, group := range p.file.Metadata().RowGroups {
		if err := checkRows(group.NumRows, size); err != nil {
			return err
		}
		total += group.NumRows
	}
	if err := checkRows(total, size); err != nil {
		return err
	}
	p.leaves, err = flatten(p.file.Metadata().Schema)
	return err
}

// refusedByLibrary returns the error for one of parquet-go, whose io.EOF must not pass for the end of the rows.
func refusedByLibrary(err error) error {
	return fmt.Errorf("%w: %w", ErrDamaged, truncated(err))
}

// footerSize returns that of a file that ends with the footer's length and a magic string.
func footerSize(file io.ReaderAt, size int64, magic string) (int64, error) {
	tail := make([]byte, 4+len(magic))
	size -= int64(len(tail))
	if err := readAt(file, tail, size); err != nil {
		return 0, err
	}
	if string(tail[4:]) != magic {
		return 0, damaged("it does not end with %s, so it is incomplete or encrypted", magic)
	}
	length := int64(le.Uint32(tail))
	if err := checkMetadata(length); err != nil {
		return 0, err
	}
	if length > size {
		return 0, errTruncated
	}
	return length, nil
}

func (p *parquetSource) choose(columns []int, into []*Vector) {
	for i, index := range columns {
		p.readers = append(p.readers, &chunkReader{parquetLeaf: p.leaves[index], mem: p.mem, out: into[i]})
	}
}

// nextGroup positions the readers at the next row group.
func (p *parquetSource) nextGroup() error {
	if p.group == len(p.file.RowGroups()) {
		return io.EOF
	}
	group, declared := p.file.RowGroups()[p.group], &p.file.Metadata().RowGroups[p.group]
	p.group, p.rows = p.group+1, declared.NumRows
	if p.rows == 0 {
		return nil
	}
	for _, c := range p.readers {
		c.close()
		chunk, first := &declared.Columns[c.index], &p.file.Metadata().RowGroups[0].Columns[c.index]
		if chunk.MetaData.Codec != first.MetaData.Codec { // parquet-go would use the first for all
			return inColumn(c.Name, damaged("its row groups differ in their compression; write the file again"))
		}
		if err := c.reserve(p.file, chunk, p.rows); err != nil {
			return inColumn(c.Name, err)
		}
		c.pages = group.ColumnChunks()[c.index].Pages()
	}
	return nil
}

// next returns rows that are in one page of every column, so that strings need not be copied.
func (p *parquetSource) next() (int, error) {
	if p.rows == 0 {
		return 0, p.nextGroup()
	}
	n := min(p.rows, BatchRows)
	for _, c := range p.readers {
		if err := c.findValues(); err != nil {
			return 0, inColumn(c.Name, err)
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
	for _, c := range p.readers {
		c.close()
	}
	return nil
}
