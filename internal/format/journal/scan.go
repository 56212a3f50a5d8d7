package journal

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/packed"
)

// A Frame is one good frame of records.
type Frame struct {
	Offset  int64  // of the frame in the file
	First   uint64 // of its records
	Count   int
	More    bool   // the batch goes on in the next journal
	Packed  bool   // KindPacked
	Durable uint64 // as the frame says
}

// End is the number after the frame's last record.
func (f Frame) End() uint64 { return f.First + uint64(f.Count) }

// An Extension is a good extension frame.
type Extension struct {
	Offset int64
	Data   []byte // its payload, in the scanned bytes
}

// A Scan is what one journal holds: its good frames up to the first that is
// not, and what follows that stop.
type Scan struct {
	N      int // which of the ring
	Header Header
	Data   []byte // all of the file
	Frames []Frame
	Exts   []Extension

	End         uint64  // the number reached: First if there is no frame
	Stop        int64   // offset after the last good frame
	StopKind    int     // KindMark or KindClosing if a good mark is at Stop, else -1
	StopDurable uint64  // what that mark says
	Trailing    []Frame // good frames after the stop
	Durable     uint64  // the largest durable that any header, frame or mark here proves
}

// TrailingEnd is the highest number that ends a good frame after the stop, or 0.
func (s *Scan) TrailingEnd() uint64 {
	var end uint64
	for _, f := range s.Trailing {
		end = max(end, f.End())
	}
	return end
}

// Complete reports whether a scan of only the beginning of a journal has found the same stop as one of all of it.
func (s *Scan) Complete() bool {
	if s.StopKind >= 0 {
		return true
	}
	// A frame that was cut off is an extension, or begins with the number reached.
	b := s.Data[s.Stop:]
	if len(b) < FrameSize+8 || len(s.Trailing) > 0 {
		return false
	}
	word := binary.LittleEndian.Uint32(b[4:])
	return word == 0 || word>>28&7 != KindExtension && binary.LittleEndian.Uint64(b[FrameSize:]) != s.End
}

// Payload returns the bytes of a frame after its head, in the scanned bytes.
func (s *Scan) Payload(f Frame) []byte {
	b := s.Data[f.Offset+FrameSize:]
	if f.Packed {
		return b[:8*(binary.LittleEndian.Uint32(s.Data[f.Offset+4:])&countMask)]
	}
	return b[:f.Count*int(s.Header.Width)]
}

// Records returns the bytes of a frame's records: its payload, or a copy where that is packed.
func (s *Scan) Records(f Frame) []byte {
	if f.Packed {
		return packed.AppendRows(nil, s.Payload(f), int(s.Header.Width))
	}
	return s.Payload(f)
}

// scanner reads frames of one journal's life.
type scanner struct {
	data     []byte
	width    int
	first    uint64
	capacity uint64
	seed     uint32

	spent int64 // bytes that were summed one by one
	sums  *sums // from then on that this is too much
}

// sumsAfter bounds how often a journal's bytes are summed one by one: a scan
// without hostile bytes in it needs a part of this.
const sumsAfter = 4

// A head is the decoded beginning of a frame that may or may not be good.
type head struct {
	kind, count int
	more        bool
	durable     uint64
	size        int64
}

// records reports whether the frame has some.
func (h head) records() bool { return h.kind == KindRecords || h.kind == KindPacked }

// head decodes the frame at off and checks what can be checked without its
// checksum: that it fits and says what a frame of this life could say.
func (s *scanner) head(off int64) (h head, ok bool) {
	if off+FrameSize > int64(len(s.data)) {
		return h, false
	}
	b := s.data[off:]
	word := binary.LittleEndian.Uint32(b[4:])
	h = head{kind: int(word >> 28 & 7), count: int(word & countMask), more: word&moreBit != 0,
		durable: binary.LittleEndian.Uint64(b[8:]), size: FrameSize}
	switch h.kind {
	case KindRecords:
		if h.count == 0 || uint64(h.count) > s.capacity {
			return h, false
		}
		h.size += int64(h.count) * int64(s.width)
	case KindMark, KindClosing:
		if h.count != 0 || h.more {
			return h, false
		}
	default:
		h.size += int64(h.count) * 8
	}
	// Nothing after this journal's own records can have been durable: the sum
	// is compared from below, so that it can't overflow.
	plausible := h.durable <= s.first || h.durable-s.first <= s.capacity
	return h, plausible && off+h.size <= int64(len(s.data))
}

// sum reports whether the checksum of the frame at off holds.
func (s *scanner) sum(off int64, h head) bool {
	want := binary.LittleEndian.Uint32(s.data[off:])
	if s.spent += h.size; s.spent <= sumsAfter*int64(len(s.data)) {
		return crc32.Update(s.seed, castagnoli, s.data[off+4:off+h.size]) == want
	}
	if s.sums == nil {
		s.sums = newSums(s.data)
	}
	return s.sums.of(s.seed, off+4, off+h.size) == want
}

// frame returns the frame of records at off, whose checksum holds. ok is false unless its
// records are numbered densely.
func (s *scanner) frame(off int64, h head) (f Frame, ok bool) {
	b := s.data[off+FrameSize : off+h.size]
	f = Frame{Offset: off, Count: h.count, More: h.more, Packed: h.kind == KindPacked, Durable: h.durable}
	if f.Packed {
		f.First, f.Count, ok = packed.Rows(b, s.width)
		return f, ok && f.First >= s.first && uint64(f.Count) <= s.capacity &&
			f.First-s.first <= s.capacity-uint64(f.Count)
	}
	f.First = binary.LittleEndian.Uint64(b)
	for i := h.count - 1; i > 0; i-- {
		if binary.LittleEndian.Uint64(b[i*s.width:]) != f.First+uint64(i) {
			return f, false
		}
	}
	return f, true
}

// Read scans a journal's bytes. Its header must be valid (DecodeHeaders) and of
// the stream asked for. capacity is the stream's own, for a file that was cut
// short. The error is disk.ErrVersion if a valid frame is of a kind that a
// later release wrote.
func Read(n int, data []byte, h Header, capacity int) (*Scan, error) {
	return read(n, data, h, capacity, false)
}

// closedSlack is how many bytes after a closing mark ReadClosed searches. A release that keeps no note of a clean close
// may have appended there, and a power cut may have kept the mark and later frames.
const closedSlack = 64 << 10

// ReadClosed is Read for a journal that is known to have been closed. If the frames end at a closing mark, it does not
// search the rest of the file, which takes longer than all else.
func ReadClosed(n int, data []byte, h Header, capacity int) (*Scan, error) {
	return read(n, data, h, capacity, true)
}

func read(n int, data []byte, h Header, capacity int, closed bool) (*Scan, error) {
	if h.Width < 16 || h.Width%8 != 0 || len(data) < FramesAt {
		return nil, &disk.CorruptError{Offset: offWidth, Field: "width",
			Detail: fmt.Sprintf("records of %d bytes", h.Width)}
	}
	if made, ok := Capacity(int64(len(data)), int(h.Width)); ok {
		capacity = max(capacity, made)
	}
	if h.First > math.MaxUint64-uint64(capacity) {
		return nil, &disk.CorruptError{Offset: offFirst, Field: "first_seq",
			Detail: fmt.Sprintf("%d leaves no room for records", h.First)}
	}
	r := &scanner{data: data, width: int(h.Width), first: h.First,
		capacity: uint64(capacity), seed: seed(h.Salt)}
	s := &Scan{N: n, Header: h, Data: data, End: h.First, Stop: FramesAt, StopKind: -1, Durable: h.Base}
	if err := r.forward(s); err != nil {
		return nil, err
	}
	r.mark(s)
	if closed && s.StopKind == KindClosing {
		r.data = data[:min(int64(len(data)), s.Stop+closedSlack)]
	}
	r.trailing(s)
	return s, nil
}

// forward collects the good frames from the beginning.
func (r *scanner) forward(s *Scan) error {
	for off := s.Stop; ; {
		h, ok := r.head(off)
		if !ok || h.kind == KindMark || h.kind == KindClosing || !r.sum(off, h) {
			return nil
		}
		switch h.kind {
		case KindRecords, KindPacked:
			f, dense := r.frame(off, h)
			if !dense || f.First != s.End {
				return nil
			}
			if len(s.Frames) == cap(s.Frames) {
				s.Frames = r.grow(s.Frames, off)
			}
			s.Frames = append(s.Frames, f)
			s.End = f.End()
			s.Stop = off + h.size
		case KindExtension:
			// One in front of a frame counts with that frame; at the start it
			// stands by itself.
			payload := s.Data[off+FrameSize : off+h.size]
			if off == FramesAt {
				s.Stop = off + h.size
			} else if !r.records(off+h.size, s.End) {
				return nil
			}
			s.Exts = append(s.Exts, Extension{Offset: off, Data: payload})
		default:
			return fmt.Errorf("%w: frame kind %d at byte %d", disk.ErrVersion, h.kind, off)
		}
		s.Durable = max(s.Durable, h.durable)
		off += h.size
	}
}

// grow returns the frames before off with room for as many as the journal has if the others are as
// large. Package slices would touch all of that.
func (r *scanner) grow(frames []Frame, off int64) []Frame {
	n := int64(len(frames))
	more := 64 + n*(int64(len(r.data))-off)/max(1, off-FramesAt)
	return append(make([]Frame, 0, n+more), frames...)
}

// records reports whether a good frame of records that begins with want is at off.
func (r *scanner) records(off int64, want uint64) bool {
	h, ok := r.head(off)
	if !ok || !h.records() || !r.sum(off, h) {
		return false
	}
	f, dense := r.frame(off, h)
	return dense && f.First == want
}

// mark reads the mark at the stop, if one is there.
func (r *scanner) mark(s *Scan) {
	h, ok := r.head(s.Stop)
	if ok && (h.kind == KindMark || h.kind == KindClosing) && r.sum(s.Stop, h) {
		s.StopKind, s.StopDurable = h.kind, h.durable
		s.Durable = max(s.Durable, h.durable)
	}
}

// trailing tries each multiple of 8 past the stop for frames and marks of this
// life: records that were written and whose place in the sequence is lost, and
// watermarks of what was durable.
func (r *scanner) trailing(s *Scan) {
	for off := s.Stop; ; {
		if off = r.candidate(off); off < 0 {
			return
		}
		var f Frame
		h, ok := r.head(off)
		// A frame without records adds only its watermark, so most need no checksum.
		ok = ok && (h.records() || h.durable > s.Durable)
		ok = ok && h.kind <= KindPacked && r.plausible(off, h) && r.sum(off, h)
		if ok && h.records() {
			f, ok = r.frame(off, h)
		}
		if !ok {
			off += 8
			continue
		}
		s.Durable = max(s.Durable, h.durable)
		if h.records() {
			s.Trailing = append(s.Trailing, f)
		}
		off += h.size
	}
}

// candidate returns the first multiple of 8 from off on at which the words of a
// frame could stand, or -1. It passes over what most of a journal is: zeros, or
// records of its former life, whose numbers are other ones.
func (r *scanner) candidate(off int64) int64 {
	if off+FrameSize > int64(len(r.data)) {
		return -1
	}
	end := r.first + r.capacity
	word := binary.LittleEndian.Uint64(r.data[off:])
	for b := r.data[off+8:]; len(b) >= 8; b = b[8:] { // each word is loaded once
		durable := binary.LittleEndian.Uint64(b)
		if head := uint32(word >> 32); head != 0 && durable <= end {
			if at := int64(len(r.data) - len(b) - 8); r.begins(at, head) {
				return at
			}
		}
		word = durable
	}
	return -1
}

// begins reports whether a frame at off can have this second word: a mark has no records, and the
// first record of others has a number of this life.
func (r *scanner) begins(off int64, word uint32) bool {
	switch kind, count := word>>28&7, word&countMask; kind {
	case KindRecords, KindPacked: // whose count is one of words
		at := off + FrameSize
		return count != 0 && (kind == KindPacked || uint64(count) <= r.capacity) && at+8 <= int64(len(r.data)) &&
			binary.LittleEndian.Uint64(r.data[at:])-r.first < r.capacity
	case KindMark, KindClosing:
		return word&(countMask|moreBit) == 0
	default:
		return kind == KindExtension
	}
}

// plausible looks at the ends of a frame's numbers before its whole checksum is
// computed, so that old bytes don't make the search slow.
func (r *scanner) plausible(off int64, h head) bool {
	if h.kind != KindRecords { // candidate has looked at a packed one's first number
		return true
	}
	b := r.data[off+FrameSize:]
	first := binary.LittleEndian.Uint64(b)
	last := binary.LittleEndian.Uint64(b[(h.count-1)*r.width:])
	return first >= r.first && first-r.first < r.capacity && last == first+uint64(h.count)-1
}
