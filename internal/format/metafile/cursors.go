package metafile

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"example.com/ledger/internal/base/disk"
)

// The cursors page. Little-endian.
//
//	offset size field       constraint
//	     0    4 magic       "OXLC"
//	     4    2 version     1
//	     6    2 reserved    zero
//	     8    8 generation  of the writer's session: grows at each open
//	    16   16 id          of the stream
//	    32    8 durable     stored after the sync, before the acknowledgement
//	    40    4 crc         CRC-32C of bytes [0,40)
//	    44    4 reserved    zero
//	    48    8 marker      the generation of the last writer that marks this file
//	                        for as long as it lives: see disk.File.Mark
//	    56    8 closer      the generation XOR the newest session's ID, once that writer
//	                        has closed the stream
//	    64    8 published   one aligned store, outside the checksum: a hint to
//	                        other processes, which check frames anyway
//	    72    8 changes     one aligned store, outside the checksum: how often the
//	                        session has replaced drops.json
//	    80   32 session     outside the checksum: see Session
//	   112    8 ringer      the generation of the last writer that rings the bell
//	   120    4 bell        readers register here to be woken: see package bell
//	   256 3840 sessions    with a checksum of their own: see Sessions
const (
	CursorSize  = 4096
	MarkerAt    = 48
	CloserAt    = 56
	PublishedAt = 64
	ChangesAt   = 72
	RingerAt    = 112
	BellAt      = 120
	cursorSum   = 40
)

var (
	castagnoli  = crc32.MakeTable(crc32.Castagnoli)
	cursorMagic = [4]byte{'O', 'X', 'L', 'C'}
)

// Cursors is the checksummed part of the page.
type Cursors struct {
	Generation uint64
	ID         [16]byte
	Durable    uint64
}

// Put writes the checksummed part into the page b.
func (c Cursors) Put(b []byte) {
	_ = b[cursorSum+3]
	copy(b, cursorMagic[:])
	binary.LittleEndian.PutUint16(b[4:], version)
	binary.LittleEndian.PutUint16(b[6:], 0)
	binary.LittleEndian.PutUint64(b[8:], c.Generation)
	copy(b[16:32], c.ID[:])
	binary.LittleEndian.PutUint64(b[32:], c.Durable)
	binary.LittleEndian.PutUint32(b[cursorSum:], crc32.Checksum(b[:cursorSum], castagnoli))
}

// DecodeCursors reads the checksummed part of the page. ok is false if its
// checksum doesn't match; the error is disk.ErrVersion for a later version.
func DecodeCursors(b []byte) (c Cursors, ok bool, err error) {
	if len(b) < cursorSum+4 || [4]byte(b[:4]) != cursorMagic ||
		crc32.Checksum(b[:cursorSum], castagnoli) != binary.LittleEndian.Uint32(b[cursorSum:]) {
		return Cursors{}, false, nil
	}
	if v := binary.LittleEndian.Uint16(b[4:]); v != version {
		return Cursors{}, false, fmt.Errorf("%w: cursors of version %d", disk.ErrVersion, v)
	}
	return Cursors{
		Generation: binary.LittleEndian.Uint64(b[8:]),
		ID:         [16]byte(b[16:32]),
		Durable:    binary.LittleEndian.Uint64(b[32:]),
	}, true, nil
}

// PeekCursors reads how far the writer of a stream is without the checksum: it may be between a
// number and its sum, for as long as it is stopped there. ok is false for a page that isn't that
// stream's.
func PeekCursors(b []byte, id [16]byte) (durable, published uint64, ok bool) {
	if len(b) < PublishedAt+8 || [4]byte(b[:4]) != cursorMagic || [16]byte(b[16:32]) != id {
		return 0, 0, false
	}
	return binary.LittleEndian.Uint64(b[32:]), Published(b), true
}

// Published reads the published number of the page b, which has all its bytes.
func Published(b []byte) uint64 { return binary.LittleEndian.Uint64(b[PublishedAt:]) }

// Changes reads how often drops.json was replaced from the page b.
func Changes(b []byte) uint64 { return binary.LittleEndian.Uint64(b[ChangesAt:]) }

// Ringer reads from the page b the generation of the last writer that rings the bell.
func Ringer(b []byte) uint64 { return binary.LittleEndian.Uint64(b[RingerAt:]) }

// Marker reads from the page b the generation of the last writer that marks the page's file.
func Marker(b []byte) uint64 { return binary.LittleEndian.Uint64(b[MarkerAt:]) }

// Closer reads from the page b the note that a writer has closed the stream.
func Closer(b []byte) uint64 { return binary.LittleEndian.Uint64(b[CloserAt:]) }
