package replay

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

// A snapshot file, version 1. Little-endian. docs/spec/format.md is normative.
//
//	offset size field
//	     0    8 magic
//	     8    4 format version
//	    12    4 Options.Version
//	    16   40 input position: stream ID, lineage, session, sequence number
//	    56   40 output position, or zeros
//	    96    n state
//	  96+n    4 CRC-32C of all before it
//
// Every version keeps the first two fields and the last, so that a damaged version number is seen as damage.
const (
	magic         = "LDGRSNAP"
	formatVersion = 1

	offFormat    = 8
	offVersion   = 12
	offInput     = 16
	offOutput    = 56
	offState     = 96
	checksumSize = 4
)

var (
	le         = binary.LittleEndian
	castagnoli = crc32.MakeTable(crc32.Castagnoli)

	// errCorrupt tells damage in a snapshot, which a replay can make up for, from damage in a stream.
	errCorrupt = disk.Sentinel("replay: corrupt snapshot", stream.ErrCorrupt)
)

// A snapshot is a state, with the next input to apply and the number of the next output.
type snapshot struct {
	version       uint32
	input, output stream.Position
	state         []byte
}

func (s snapshot) encode() []byte {
	b := make([]byte, 0, offState+len(s.state)+checksumSize)
	b = append(b, magic...)
	b = le.AppendUint32(b, formatVersion)
	b = le.AppendUint32(b, s.version)
	b = appendPosition(b, s.input)
	b = appendPosition(b, s.output)
	b = append(b, s.state...)
	return le.AppendUint32(b, crc32.Checksum(b, castagnoli))
}

func appendPosition(b []byte, p stream.Position) []byte {
	b = append(b, p.Stream[:]...)
	b = le.AppendUint64(b, p.Lineage)
	b = le.AppendUint64(b, p.Session)
	return le.AppendUint64(b, uint64(p.Seq))
}

// decodeSnapshot fails with errCorrupt or stream.ErrVersion. The state is part of b.
func decodeSnapshot(b []byte) (snapshot, error) {
	if len(b) < offVersion+checksumSize || !bytes.HasPrefix(b, []byte(magic)) {
		return snapshot{}, fmt.Errorf("%w: the header is missing", errCorrupt)
	}
	body := b[:len(b)-checksumSize]
	switch format := le.Uint32(b[offFormat:]); {
	case le.Uint32(b[len(body):]) != crc32.Checksum(body, castagnoli):
		return snapshot{}, fmt.Errorf("%w: wrong checksum", errCorrupt)
	case format > formatVersion:
		return snapshot{}, fmt.Errorf("%w: snapshot format %d", stream.ErrVersion, format)
	case format == 0 || len(body) < offState:
		return snapshot{}, fmt.Errorf("%w: invalid header", errCorrupt)
	}
	return snapshot{
		version: le.Uint32(b[offVersion:]),
		input:   decodePosition(b[offInput:]),
		output:  decodePosition(b[offOutput:]),
		state:   body[offState:],
	}, nil
}

func decodePosition(b []byte) stream.Position {
	return stream.Position{
		Stream:  [16]byte(b),
		Lineage: le.Uint64(b[16:]),
		Session: le.Uint64(b[24:]),
		Seq:     stream.Seq(le.Uint64(b[32:])),
	}
}
