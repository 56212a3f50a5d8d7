package parquet

import (
	"bufio"
	"encoding/binary"
	"io"
	"slices"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"example.com/ledger/internal/engine/columns"
	"example.com/ledger/internal/format/roles"
	"example.com/ledger/schema"
)

const magic = "PAR1"

// A container lays out a file: the column chunks, the page index and the footer.
type container struct {
	out     *bufio.Writer // keeps its first error
	size    int64
	footer  format.FileMetaData
	sorting []format.SortingColumn
	bounds  []format.ColumnIndex // of all chunks
	offsets []format.OffsetIndex
}

// newContainer starts from the footer that the library writes for a file without rows.
func newContainer(w io.Writer, s *schema.Schema, list []column, m *schema.Meanings) (*container, error) {
	options := []parquet.WriterOption{parquet.NewSchema("records", newRoot(list)),
		parquet.CreatedBy("ledger", "", ""), parquet.KeyValueMetadata(MetadataKey, s.String())}
	if m != nil {
		options = append(options, parquet.KeyValueMetadata(roles.MetadataKey, roles.Metadata(m)))
	}
	empty := parquet.NewWriter(io.Discard, options...)
	if err := empty.Close(); err != nil {
		return nil, err
	}
	f := &container{out: bufio.NewWriter(w), footer: *empty.File().Metadata()}
	if i := slices.IndexFunc(list, func(c column) bool { return c.Number == columns.Seq }); i >= 0 {
		f.sorting = []format.SortingColumn{{ColumnIdx: int32(i)}}
	}
	return f, f.write([]byte(magic))
}

func (f *container) write(b []byte) error {
	n, err := f.out.Write(b)
	f.size += int64(n)
	return err
}

func (f *container) beginGroup(rows int) {
	f.footer.NumRows += int64(rows)
	f.footer.RowGroups = append(f.footer.RowGroups, format.RowGroup{NumRows: int64(rows), FileOffset: f.size,
		SortingColumns: f.sorting, Ordinal: int16(len(f.footer.RowGroups))})
}

// add writes the next chunk of the current row group.
func (f *container) add(c *chunk) error {
	if c.meta.DataPageOffset > 0 {
		c.meta.DictionaryPageOffset = f.size
	}
	c.meta.DataPageOffset += f.size
	for i := range c.offsets.PageLocations {
		c.offsets.PageLocations[i].Offset += f.size
	}
	group := &f.footer.RowGroups[len(f.footer.RowGroups)-1]
	group.Columns = append(group.Columns, format.ColumnChunk{MetaData: c.meta})
	group.TotalByteSize += c.meta.TotalUncompressedSize
	group.TotalCompressedSize += c.meta.TotalCompressedSize
	f.bounds, f.offsets = append(f.bounds, c.bounds), append(f.offsets, c.offsets)
	return f.write(c.data)
}

func (f *container) writeStruct(v any) (offset int64, length int32, err error) {
	b, err := thrift.Marshal(new(thrift.CompactProtocol), v)
	if offset = f.size; err == nil {
		err = f.write(b)
	}
	return offset, int32(len(b)), err
}

func (f *container) close() (err error) {
	var chunks []*format.ColumnChunk
	for _, group := range f.footer.RowGroups {
		for i := range group.Columns {
			chunks = append(chunks, &group.Columns[i])
		}
	}
	for i, c := range chunks {
		if c.ColumnIndexOffset, c.ColumnIndexLength, err = f.writeStruct(&f.bounds[i]); err != nil {
			return err
		}
	}
	for i, c := range chunks {
		if c.OffsetIndexOffset, c.OffsetIndexLength, err = f.writeStruct(&f.offsets[i]); err != nil {
			return err
		}
	}
	_, length, err := f.writeStruct(&f.footer)
	if err == nil {
		err = f.write(append(binary.LittleEndian.AppendUint32(nil, uint32(length)), magic...))
	}
	if err != nil {
		return err
	}
	return f.out.Flush()
}
