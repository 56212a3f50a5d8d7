package evidence

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/stream"
)

// The first byte of a frame's payload.
const (
	frameSigned   = 1
	frameAnchored = 2
)

// A frame is one append to the evidence log. A signed frame extends both trees and ends with their
// checkpoint, so the log holds nothing unsigned that a later checkpoint could adopt. An anchored frame
// has only the time, and the checkpoint that the anchors have accepted.
type frame struct {
	kind       byte
	at         time.Time
	entries    [][]byte // of the audit log
	pieces     []int64  // lengths of consecutive runs of records, each within one segment
	hashes     []Hash   // of the cover of each piece
	edges      []hashed // inside older subtrees, where a deletion will cut them
	checkpoint Checkpoint
}

func (f frame) encode() []byte {
	number := func(b []byte, n int) []byte { return binary.AppendUvarint(b, uint64(n)) }
	b := binary.AppendUvarint([]byte{f.kind}, uint64(max(0, f.at.UnixMilli())))
	b = number(b, len(f.entries))
	for _, e := range f.entries {
		b = append(number(b, len(e)), e...)
	}
	b = number(b, len(f.pieces))
	for _, length := range f.pieces {
		b = binary.AppendUvarint(b, uint64(length))
	}
	b = number(b, len(f.hashes))
	for _, h := range f.hashes {
		b = append(b, h[:]...)
	}
	b = number(b, len(f.edges))
	for _, x := range f.edges {
		b = append(binary.AppendUvarint(number(b, x.level), uint64(x.n)), x.hash[:]...)
	}
	return append(b, f.checkpoint.note...)
}

// A decoder reads a payload. After a failure it returns zeros.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) number(limit int64) int64 {
	v, n := binary.Uvarint(d.rest)
	if d.failed = d.failed || n <= 0 || v > uint64(limit); d.failed {
		return 0
	}
	d.rest = d.rest[n:]
	return int64(v)
}

// count reads the number of items that each take at least that many bytes.
func (d *decoder) count(bytes int) int { return int(d.number(int64(len(d.rest) / bytes))) }

func (d *decoder) bytes(n int) []byte {
	if d.failed = d.failed || n > len(d.rest); d.failed {
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) hash() (h Hash) {
	copy(h[:], d.bytes(tlog.HashSize))
	return h
}

var errFrame = errors.New("its counts and lengths do not fit")

func decodeFrame(payload []byte) (f frame, err error) {
	d := decoder{rest: payload}
	if f.kind = byte(d.number(127)); !d.failed && f.kind > frameAnchored {
		return f, fmt.Errorf("%w: the evidence has a frame of kind %d", stream.ErrVersion, f.kind)
	}
	f.at = time.UnixMilli(d.number(1 << 47)).UTC()
	for range d.count(1) {
		f.entries = append(f.entries, d.bytes(d.count(1)))
	}
	for range d.count(1) {
		f.pieces = append(f.pieces, d.number(1<<32))
	}
	f.hashes = make([]Hash, d.count(tlog.HashSize))
	for i := range f.hashes {
		f.hashes[i] = d.hash()
	}
	for range d.count(tlog.HashSize) {
		f.edges = append(f.edges, hashed{node{int(d.number(tileLevel - 1)), d.number(sizeMax)}, d.hash()})
	}
	if d.failed || f.kind == 0 {
		return f, errFrame
	}
	f.checkpoint, err = parseNote(string(d.rest))
	return f, err
}

// subtrees returns the nodes that the frame adds to a tree of that size.
func (f frame) subtrees(size int64) ([]hashed, error) {
	all := make([]hashed, 0, len(f.hashes))
	for _, length := range f.pieces {
		for x := range cover(size, size+length) {
			if len(all) == len(f.hashes) {
				return nil, errFrame
			}
			all = append(all, hashed{x, f.hashes[len(all)]})
		}
		size += length
	}
	if len(all) != len(f.hashes) {
		return nil, errFrame
	}
	return all, nil
}
