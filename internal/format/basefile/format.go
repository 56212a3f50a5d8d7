// Package basefile reads and writes the base file of a compacted stream: the newest record of each key
// below a horizon, in sequence order. docs/spec/format-compaction.md specifies the bytes.
package basefile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"strconv"
	"strings"

	"example.com/ledger/schema"
)

// A file is a header, the rows, and an index with one entry per block of rows. Little-endian.
//
//	offset size field
//	     0    8 magic             "LEDGBAS1"
//	     8   16 stream ID
//	    24    4 schema tag
//	    28    4 width             of a row
//	    32    8 from
//	    40    8 horizon           above from
//	    48    8 purge point       at most the horizon
//	    56    8 count             of rows
//	    64    8 smallest ts       0 without rows
//	    72    8 largest ts
//	    80    8 oldest tombstone  the horizon if there is none
//	    88    4 CRC-32 of the index
//	    92    4 CRC-32 of bytes [0, 92): the file's checksum
//
// An index entry is the block's first sequence number (8 bytes) and the CRC-32 of its rows (4 bytes).
const (
	HeaderSize = 96
	// BlockRows is the number of rows in every block but the last.
	BlockRows = 1024

	magic     = "LEDGBAS1"
	entrySize = 12
	widthMin  = 16
	suffix    = ".base"
)

var le = binary.LittleEndian

// A Header describes a base file.
type Header struct {
	ID    [16]byte
	Tag   uint32
	Width int
	// From and Horizon are the half-open range of sequence numbers that the file replaces.
	From, Horizon uint64
	// Purge is one above the newest tombstone that was ever omitted, or 0.
	Purge            uint64
	Count            uint64
	MinTime, MaxTime int64
	OldestTombstone  uint64 // Horizon if there is none
	IndexCRC         uint32
	Checksum         uint32 // covers the whole file, through IndexCRC
}

// Name returns the name of the base file with that horizon and checksum.
func Name(horizon uint64, checksum uint32) string {
	return fmt.Sprintf("%020d-%08x%s", horizon, checksum, suffix)
}

// ParseName is the inverse of Name.
func ParseName(name string) (horizon uint64, checksum uint32, ok bool) {
	stem, isBase := strings.CutSuffix(name, suffix)
	if !isBase {
		return 0, 0, false
	}
	first, second, _ := strings.Cut(stem, "-")
	horizon, errHorizon := strconv.ParseUint(first, 10, 64)
	sum, errSum := strconv.ParseUint(second, 16, 32)
	return horizon, uint32(sum), errHorizon == nil && errSum == nil && Name(horizon, uint32(sum)) == name
}

// IsName reports whether name is that of a base file.
func IsName(name string) bool {
	_, _, ok := ParseName(name)
	return ok
}

// Name returns the file's name.
func (h Header) Name() string { return Name(h.Horizon, h.Checksum) }

// Blocks returns the number of blocks.
func (h Header) Blocks() int { return int((h.Count + BlockRows - 1) / BlockRows) }

func (h Header) indexOffset() int64 { return HeaderSize + int64(h.Count)*int64(h.Width) }

// Size returns the file's size in bytes.
func (h Header) Size() int64 {
	return h.indexOffset() + int64((h.Count+BlockRows-1)/BlockRows)*entrySize
}

// encode returns the header's bytes and sets its checksum.
func (h *Header) encode() []byte {
	b := append([]byte(magic), h.ID[:]...)
	b = le.AppendUint32(le.AppendUint32(b, h.Tag), uint32(h.Width))
	for _, v := range []uint64{
		h.From, h.Horizon, h.Purge, h.Count, uint64(h.MinTime), uint64(h.MaxTime), h.OldestTombstone,
	} {
		b = le.AppendUint64(b, v)
	}
	b = le.AppendUint32(b, h.IndexCRC)
	h.Checksum = crc32.ChecksumIEEE(b)
	return le.AppendUint32(b, h.Checksum)
}

// DecodeHeader reads the header at the start of b.
func DecodeHeader(b []byte) (Header, error) {
	switch {
	case len(b) < HeaderSize || string(b[:len(magic)]) != magic:
		return Header{}, errors.New("not a base file")
	case crc32.ChecksumIEEE(b[:92]) != le.Uint32(b[92:]):
		return Header{}, errors.New("checksum mismatch in the header")
	}
	h := Header{
		ID: [16]byte(b[8:24]), Tag: le.Uint32(b[24:]), Width: int(le.Uint32(b[28:])),
		From: le.Uint64(b[32:]), Horizon: le.Uint64(b[40:]), Purge: le.Uint64(b[48:]), Count: le.Uint64(b[56:]),
		MinTime: int64(le.Uint64(b[64:])), MaxTime: int64(le.Uint64(b[72:])), OldestTombstone: le.Uint64(b[80:]),
		IndexCRC: le.Uint32(b[88:]), Checksum: le.Uint32(b[92:]),
	}
	if h.Width < widthMin || h.Width > schema.RecordMax || h.Width%8 != 0 || h.From >= h.Horizon ||
		h.Purge > h.Horizon || h.OldestTombstone > h.Horizon || h.Count > h.Horizon-h.From ||
		h.Count > math.MaxInt64/(2*schema.RecordMax) {
		return Header{}, errors.New("a header field is out of range")
	}
	return h, nil
}
