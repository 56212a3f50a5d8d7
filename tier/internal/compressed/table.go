// Package compressed is the format of a compressed segment in a bucket. The file is cut into blocks, none of which
// has bytes of two columns, and each is a zstd frame of its own. So a scan fetches only its columns, and
// expanding all blocks gives the file, byte for byte.
package compressed

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sort"

	"github.com/klauspost/crc32"
)

// An object is a table followed by the frames. Little-endian; the CRC is CRC-32/IEEE.
//
//	size    field
//	4       magic "LSZ1"
//	4       n, the number of blocks
//	n × 11  bytes in the file (4), bytes of the frame (4), width of a value (2), transform (1)
//	4       CRC of all the above
const (
	magic      = "LSZ1"
	prefixSize = 8
	rowSize    = 11
	crcSize    = 4

	blockMax  = 4 << 20 // bytes of the file
	frameMax  = 2 * blockMax
	blocksMax = 1 << 12 // the largest segment needs about a quarter

	// TableMax is the size of the largest table, in bytes.
	TableMax = prefixSize + blocksMax*rowSize + crcSize
)

var le = binary.LittleEndian

// An Object is what a manifest says of a compressed object.
type Object struct {
	SHA256 []byte `json:"sha256"` // of the object, not of the file
	Table  []byte `json:"table"`  // its first bytes
}

// A block is a range of the file, and its frame in the object.
type block struct {
	at, size           int64
	frameAt, frameSize int64
	width              int
	transform          transform
}

// Blocks are one or more neighbouring blocks of an object.
type Blocks []block

func tableSize(blocks int) int { return prefixSize + blocks*rowSize + crcSize }

// Table returns the table of an object with these blocks.
func (bs Blocks) Table() []byte {
	table := le.AppendUint32([]byte(magic), uint32(len(bs)))
	for _, b := range bs {
		table = le.AppendUint32(table, uint32(b.size))
		table = le.AppendUint32(table, uint32(b.frameSize))
		table = le.AppendUint16(table, uint16(b.width))
		table = append(table, byte(b.transform))
	}
	return le.AppendUint32(table, crc32.ChecksumIEEE(table))
}

// Parse decodes the table at the start of an object.
func Parse(start []byte) (Blocks, error) {
	if len(start) < prefixSize || string(start[:len(magic)]) != magic {
		return nil, errors.New("not a compressed segment")
	}
	n := le.Uint32(start[len(magic):])
	if n < 1 || n > blocksMax || tableSize(int(n)) > len(start) {
		return nil, fmt.Errorf("a table of %d blocks in %d bytes", n, len(start))
	}
	end := tableSize(int(n)) - crcSize
	if crc32.ChecksumIEEE(start[:end]) != le.Uint32(start[end:]) {
		return nil, errors.New("the table of blocks has a wrong checksum")
	}
	bs := make(Blocks, n)
	at, frameAt := int64(0), int64(end+crcSize)
	for i := range bs {
		row := start[prefixSize+i*rowSize:]
		b := block{at: at, size: int64(le.Uint32(row)), frameAt: frameAt, frameSize: int64(le.Uint32(row[4:])),
			width: int(le.Uint16(row[8:])), transform: transform(row[10])}
		if b.size < 1 || b.size > blockMax || b.frameSize < 1 || b.frameSize > frameMax || !b.allows(b.transform) {
			return nil, fmt.Errorf("block %d is invalid", i)
		}
		bs[i] = b
		at += b.size
		frameAt += b.frameSize
	}
	return bs, nil
}

// InFile returns the range of the file that the blocks hold.
func (bs Blocks) InFile() (from, to int64) {
	last := bs[len(bs)-1]
	return bs[0].at, last.at + last.size
}

// InObject returns the range of the object that has their frames.
func (bs Blocks) InObject() (from, to int64) {
	last := bs[len(bs)-1]
	return bs[0].frameAt, last.frameAt + last.frameSize
}

// Covering returns the blocks with bytes of [from, to), which must be within InFile and not empty.
func (bs Blocks) Covering(from, to int64) Blocks {
	first := sort.Search(len(bs), func(i int) bool { return bs[i].at+bs[i].size > from })
	end := sort.Search(len(bs), func(i int) bool { return bs[i].at >= to })
	return bs[first:end]
}
