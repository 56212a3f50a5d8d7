package raftlog

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"math/bits"
	"strconv"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"

	"example.com/ledger/internal/base/disk"
)

// A file of the log, version 1. Little-endian. A file is a row of sectors:
//
//	  0  504 data
//	504    8 stamp        the salt of the file's present life
//
// The file's header is in sector 0 and again in sector 1; frames begin at sector 2:
//
//	offset size field     constraint
//	     0    4 magic     "OXLR"
//	     4    2 version   1
//	     6    2 reserved  zero
//	     8    8 number    grows by one at each start of a file's life
//	    16    8 salt      random at each start, 16 to 48 of its bits set
//	    24    8 index     of the last entry before this file
//	    32    8 term      of that entry
//	    40    4 end       sectors of the previous file that are in use
//	    44    4 crc       CRC-32C of bytes [0,44)
//
// A frame is one write. It begins with a head, goes on with its entries, and ends with a
// sector that has a copy of the head:
//
//	 0    4 crc           CRC-32C of the salt, then of the head's bytes from 4
//	 4    4 sectors       of the frame, with the copy's, at least 2
//	 8    4 at            sector of the file where the frame begins
//	12    4 synced        the file's sectors below were on disk when the frame was written
//	16    4 flags         bit 0: all earlier entries are void, also that before first
//	20    4 count         of entries
//	24    8 first         index of the first entry; entries from it on are replaced
//	32    8 before term   of the entry before first
//	40    8 last term     of the frame's last entry; before term if it has none
//	48    8 term          hard state
//	56    8 vote          hard state
//	64    8 commit        hard state
//	72    8 lost term     of the last entry that may have been acknowledged and was lost, or 0
//	80    8 lost index    of that entry, or 0
//	88      entries
//
// and an entry
//
//	 0    4 crc           CRC-32C of the salt, then of the entry's bytes from 4
//	 4    4 word          bits 0–29 length of the data, 30–31 type
//	 8    8 index
//	16    8 term
//	24      data
const (
	sectorSize = 512
	sectorData = 504 // of a sector, before its stamp
	headerSize = 48
	framesAt   = 2 // sector of the first frame
	headSize   = 88
	entryHead  = 24
	version    = 1

	lengthMask = 1<<30 - 1
	flagReset  = 1

	// sectorsMax is the number of sectors of the largest file.
	sectorsMax = 1 << 21
)

// The tables above, checked by the compiler: each line fails to build if false.
const (
	_ uint = sectorSize - (sectorData + 8)
	_ uint = (sectorData + 8) - sectorSize
	_ uint = sectorData - headSize - entryHead
	_ uint = math.MaxInt32 - sectorsMax*(sectorSize-1)
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	magic      = [4]byte{'O', 'X', 'L', 'R'}
)

// Name is the file name of file n of a log.
func Name(n int) string { return "raftlog." + strconv.Itoa(n) }

// ParseName is the inverse of Name. ok is false for any other name.
func ParseName(name string) (n int, ok bool) {
	digits, found := strings.CutPrefix(name, "raftlog.")
	n, err := strconv.Atoi(digits)
	return n, found && err == nil && n >= 0 && Name(n) == name
}

// A header is the beginning of a file's life.
type header struct {
	number uint64
	salt   uint64
	before Position
	end    uint32
}

// append appends the header's bytes to b.
func (h header) append(b []byte) []byte {
	at := len(b)
	b = append(b, magic[:]...)
	b = binary.LittleEndian.AppendUint32(b, version)
	b = binary.LittleEndian.AppendUint64(b, h.number)
	b = binary.LittleEndian.AppendUint64(b, h.salt)
	b = binary.LittleEndian.AppendUint64(b, h.before.Index)
	b = binary.LittleEndian.AppendUint64(b, h.before.Term)
	b = binary.LittleEndian.AppendUint32(b, h.end)
	return binary.LittleEndian.AppendUint32(b, crc32.Checksum(b[at:], castagnoli))
}

// decodeHeader reads one copy of a header. ok is false if its checksum doesn't hold. The
// error is disk.ErrVersion if it is valid and of a later version.
func decodeHeader(b []byte) (h header, ok bool, err error) {
	if len(b) < headerSize || [4]byte(b[:4]) != magic ||
		crc32.Checksum(b[:headerSize-4], castagnoli) != binary.LittleEndian.Uint32(b[headerSize-4:]) {
		return header{}, false, nil
	}
	if v := binary.LittleEndian.Uint16(b[4:]); v != version {
		return header{}, false, fmt.Errorf("%w: raft log version %d", disk.ErrVersion, v)
	}
	h = header{
		number: binary.LittleEndian.Uint64(b[8:]),
		salt:   binary.LittleEndian.Uint64(b[16:]),
		before: Position{Index: binary.LittleEndian.Uint64(b[24:]), Term: binary.LittleEndian.Uint64(b[32:])},
		end:    binary.LittleEndian.Uint32(b[40:]),
	}
	return h, isSalt(h.salt), nil
}

// isSalt reports whether a stamp can be told from an empty sector's, whatever bit flips.
func isSalt(salt uint64) bool { n := bits.OnesCount64(salt); return n >= 16 && n <= 48 }

// A head is the beginning of a frame.
type head struct {
	sectors, at, synced uint32
	flags               uint32
	count               uint32
	first               uint64
	beforeTerm          uint64
	lastTerm            uint64
	term, vote, commit  uint64
	lost                Position
}

// last is the position of the last entry that the log has after the frame.
func (h head) last() Position {
	return Position{Term: h.lastTerm, Index: h.first + uint64(h.count) - 1}
}

// put writes the head to b, which has headSize bytes.
func (h head) put(b []byte, seed uint32) {
	le := binary.LittleEndian
	for i, v := range [...]uint32{h.sectors, h.at, h.synced, h.flags, h.count} {
		le.PutUint32(b[4+4*i:], v)
	}
	for i, v := range [...]uint64{h.first, h.beforeTerm, h.lastTerm, h.term, h.vote, h.commit,
		h.lost.Term, h.lost.Index} {
		le.PutUint64(b[24+8*i:], v)
	}
	le.PutUint32(b, crc32.Update(seed, castagnoli, b[4:headSize]))
}

// decodeHead reads a head, or a copy of one. ok is false if its checksum doesn't hold, or
// it can't be of a file of so many sectors.
func decodeHead(b []byte, seed uint32, fileSectors int) (h head, ok bool) {
	le := binary.LittleEndian
	if len(b) < headSize || crc32.Update(seed, castagnoli, b[4:headSize]) != le.Uint32(b) {
		return head{}, false
	}
	h = head{
		sectors: le.Uint32(b[4:]), at: le.Uint32(b[8:]), synced: le.Uint32(b[12:]),
		flags: le.Uint32(b[16:]), count: le.Uint32(b[20:]),
		first: le.Uint64(b[24:]), beforeTerm: le.Uint64(b[32:]), lastTerm: le.Uint64(b[40:]),
		term: le.Uint64(b[48:]), vote: le.Uint64(b[56:]), commit: le.Uint64(b[64:]),
		lost: Position{Term: le.Uint64(b[72:]), Index: le.Uint64(b[80:])},
	}
	fits := h.sectors >= 2 && h.at >= framesAt && uint64(h.at)+uint64(h.sectors) <= uint64(fileSectors) &&
		h.synced <= h.at && uint64(h.count)*entryHead <= uint64(h.sectors)*sectorData &&
		h.first >= 1 && h.first <= math.MaxUint64-uint64(h.count)
	return h, fits
}

// putEntry writes the head of an entry, whose data follows it, to b.
func putEntry(b []byte, e *pb.Entry, seed uint32) {
	le := binary.LittleEndian
	le.PutUint32(b[4:], uint32(len(e.GetData()))|uint32(e.GetType())<<30)
	le.PutUint64(b[8:], e.GetIndex())
	le.PutUint64(b[16:], e.GetTerm())
	le.PutUint32(b, crc32.Update(crc32.Update(seed, castagnoli, b[4:entryHead]), castagnoli, e.GetData()))
}

// decodeEntry reads the entry at the beginning of b, which it keeps. It returns nil if the
// checksum doesn't hold.
func decodeEntry(b []byte, seed uint32) *pb.Entry {
	if len(b) < entryHead {
		return nil
	}
	le := binary.LittleEndian
	word := le.Uint32(b[4:])
	size := int(word & lengthMask)
	if size > len(b)-entryHead || crc32.Update(seed, castagnoli, b[4:entryHead+size]) != le.Uint32(b) {
		return nil
	}
	e := &pb.Entry{Index: new(le.Uint64(b[8:])), Term: new(le.Uint64(b[16:])), Type: pb.EntryType(word >> 30).Enum()}
	if size > 0 {
		e.Data = b[entryHead : entryHead+size : entryHead+size]
	}
	return e
}

// seedOf is the checksum of a salt, from which all of a life's checksums go on.
func seedOf(salt uint64) uint32 {
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], salt)
	return crc32.Checksum(b[:], castagnoli)
}

// sectorsFor is how many sectors n bytes of data take.
func sectorsFor(n int) int { return (n + sectorData - 1) / sectorData }

// scatter writes data into the sectors of b, from byte at of their data on.
func scatter(b []byte, at int, data []byte) {
	for len(data) > 0 {
		sector, off := at/sectorData, at%sectorData
		n := copy(b[sector*sectorSize+off:sector*sectorSize+sectorData], data)
		data, at = data[n:], at+n
	}
}

// gather appends to dst n bytes of the data of b's sectors, from byte at on.
func gather(dst, b []byte, at, n int) []byte {
	for n > 0 {
		sector, off := at/sectorData, at%sectorData
		piece := min(n, sectorData-off)
		dst = append(dst, b[sector*sectorSize+off:][:piece]...)
		at, n = at+piece, n-piece
	}
	return dst
}

// stamped reports whether sector i of b was written in the life of this salt. A few bits of
// the stamp may have changed since.
func stamped(b []byte, i int, salt uint64) bool {
	stamp := binary.LittleEndian.Uint64(b[i*sectorSize+sectorData:])
	return bits.OnesCount64(stamp^salt) <= 4
}
