// Package table stores rows of 64-bit integers in packed blocks, each of which can be read and checked by itself. The
// kept state consists of such tables. docs/spec/format.md is normative.
//
//	offset  size       content
//	     0     4       the number of rows
//	     4     4       the number of columns
//	     8     8 each  the length and the CRC-32 of each block
//	           4       the CRC-32 of all earlier bytes
//	                   the blocks, with BlockRows rows each but for the last
package table

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/packed"
)

// BlockRows is the number of rows in each block but the last.
const BlockRows = packed.Block

const headBytes, entryBytes, sumBytes = 8, 8, 4

// A Builder collects the rows of a table.
type Builder struct {
	rows      int
	pending   [][]int64 // the columns of the last block
	directory []byte
	blocks    []byte
}

// NewBuilder returns a table without rows.
func NewBuilder(columns int) *Builder { return &Builder{pending: make([][]int64, columns)} }

// Add appends a row, which must have a value for each column.
func (b *Builder) Add(row []int64) {
	for c := range b.pending {
		b.pending[c] = append(b.pending[c], row[c])
	}
	b.rows++
	if b.rows%BlockRows == 0 {
		b.endBlock()
	}
}

func (b *Builder) endBlock() {
	start := len(b.blocks)
	for c, column := range b.pending {
		b.blocks, b.pending[c] = appendColumn(b.blocks, column), column[:0]
	}
	b.directory = binary.LittleEndian.AppendUint32(b.directory, uint32(len(b.blocks)-start))
	b.directory = binary.LittleEndian.AppendUint32(b.directory, crc32.ChecksumIEEE(b.blocks[start:]))
}

// Finish returns the bytes of the table. The Builder must not be used afterwards.
func (b *Builder) Finish() []byte {
	if b.rows%BlockRows != 0 {
		b.endBlock()
	}
	content := binary.LittleEndian.AppendUint32(nil, uint32(b.rows))
	content = binary.LittleEndian.AppendUint32(content, uint32(len(b.pending)))
	content = append(content, b.directory...)
	content = binary.LittleEndian.AppendUint32(content, crc32.ChecksumIEEE(content))
	return append(content, b.blocks...)
}

// A Table is an open table. It has read only its directory.
type Table struct {
	source        *io.SectionReader
	rows, columns int
	offsets       []int64 // of each block, and of the end
	sums          []uint32
}

func corrupt(what string) error { return fmt.Errorf("%w: a table has %s", disk.ErrCorrupt, what) }

// Open reads the directory of a table that must have a number of columns. The error may be disk.ErrCorrupt.
func Open(source *io.SectionReader, columns int) (*Table, error) {
	head, err := readAt(source, 0, headBytes)
	if err != nil {
		return nil, err
	}
	rows := int64(binary.LittleEndian.Uint32(head))
	blocks := (rows + BlockRows - 1) / BlockRows
	end := headBytes + blocks*entryBytes
	directory, err := readAt(source, 0, end+sumBytes)
	if err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(directory[:end]) != binary.LittleEndian.Uint32(directory[end:]) {
		return nil, corrupt("a wrong checksum in its directory")
	}
	if int64(binary.LittleEndian.Uint32(head[4:])) != int64(columns) || int64(int(rows)) != rows {
		return nil, corrupt("another shape than its use needs")
	}
	t := &Table{source: source, rows: int(rows), columns: columns, offsets: []int64{end + sumBytes}}
	for i := range blocks {
		entry := directory[headBytes+i*entryBytes:]
		t.offsets = append(t.offsets, t.offsets[i]+int64(binary.LittleEndian.Uint32(entry)))
		t.sums = append(t.sums, binary.LittleEndian.Uint32(entry[4:]))
	}
	if t.offsets[blocks] != source.Size() {
		return nil, corrupt("another length than its blocks")
	}
	return t, nil
}

func readAt(source *io.SectionReader, offset, length int64) ([]byte, error) {
	if offset+length > source.Size() {
		return nil, corrupt("too few bytes")
	}
	b := make([]byte, length)
	_, err := io.ReadFull(io.NewSectionReader(source, offset, length), b)
	return b, err
}

// Rows returns the number of rows.
func (t *Table) Rows() int { return t.rows }

// Blocks returns the number of blocks.
func (t *Table) Blocks() int { return len(t.sums) }

// Block reads and checks one block. The error may be disk.ErrCorrupt.
func (t *Table) Block(index int) (Block, error) {
	content, err := readAt(t.source, t.offsets[index], t.offsets[index+1]-t.offsets[index])
	if err != nil {
		return Block{}, err
	}
	if crc32.ChecksumIEEE(content) != t.sums[index] {
		return Block{}, corrupt("a wrong checksum in a block")
	}
	return parseBlock(content, min(BlockRows, t.rows-index*BlockRows), t.columns)
}

// Each calls visit for each row. The row is valid during the call.
func (t *Table) Each(visit func(row []int64) error) error {
	var columns [][]int64
	row := make([]int64, t.columns)
	for index := range t.Blocks() {
		block, err := t.Block(index)
		if err != nil {
			return err
		}
		columns = block.Decode(columns, t.columns)
		for i := range block.Rows {
			for c, column := range columns {
				row[c] = column[i]
			}
			if err := visit(row); err != nil {
				return err
			}
		}
	}
	return nil
}
