package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"path/filepath"
	"slices"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/kernel/prefetch"
	"example.com/ledger/internal/base/packed"
)

// A Follower reads a journal on from where a scan of it ended, while its writer
// appends. It copies bytes before it believes them: a frame counts when the copy's
// checksum and numbers hold and, read after it, the header is still the same.
type Follower struct {
	fsys   disk.FS
	path   string
	f      disk.File // nil between calls where it would keep the writer from replacing the journal
	size   int64
	header Header
	seed   uint32
	end    uint64 // no record of this life has it, or one above
	off    int64
	seq    uint64 // the number reached

	mapping disk.Mapping // nil: the file is read
	// window has the file's bytes from windowAt on. It is the whole mapping, or the result of the last read.
	window   []byte
	windowAt int64
	frame    []byte // the copy that is checked
	barrier  atomic.Uint32
	headers  []byte // both copies, when they were last found to be of this life
}

// Follow opens the journal of a scan for reading on.
func Follow(fsys disk.FS, dir string, s *Scan) (*Follower, error) {
	path := filepath.Join(dir, Name(s.N))
	f, err := fsys.Open(path)
	if err != nil {
		return nil, err
	}
	size, err := f.Size()
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	room := size / int64(s.Header.Width+FrameSize)
	if disk.KeepsOpenFiles(fsys) {
		_ = f.Close() // it was only read
		f = nil
	}
	return &Follower{fsys: fsys, path: path, f: f, size: size, header: s.Header, seed: seed(s.Header.Salt),
		end: s.Header.First + uint64(room), off: s.Stop, seq: s.End}, nil
}

// followStep is how much is read at once where a frame doesn't need more.
const followStep = 16 << 10

// ErrMoved: the journal has begun another life.
var ErrMoved = errors.New("ledger: journal was started again")

// Map lets Next work without system calls. The writer must be on this machine. If the file cannot be mapped,
// it is read as before.
func (f *Follower) Map() {
	if f.mapping != nil || f.f == nil || f.size > math.MaxInt {
		return
	}
	if m, err := f.f.Map(int(f.size), false); err == nil {
		f.mapping, f.window, f.windowAt = m, m.Bytes(), 0
	}
}

// Close closes the file.
func (f *Follower) Close() error {
	if f.f == nil {
		return nil
	}
	if f.mapping != nil {
		_ = f.mapping.Unmap() // it was only read
	}
	return f.f.Close()
}

// Seq returns the number reached.
func (f *Follower) Seq() uint64 { return f.seq }

// Successor returns a follower of the journal that the writer started next, at the number reached. The error is
// ErrMoved if there is none.
func (f *Follower) Successor(fsys disk.FS, dir string) (*Follower, error) {
	b := make([]byte, FramesAt)
	for n := range Ring {
		got, _, err := disk.ReadHead(fsys, filepath.Join(dir, Name(n)), b)
		if err != nil {
			continue
		}
		h, ok, _ := DecodeHeaders(b[:got])
		sameStream := ok && h.ID == f.header.ID && h.Tag == f.header.Tag && h.Width == f.header.Width
		if sameStream && h.Generation == f.header.Generation+1 && h.First == f.seq {
			return Follow(fsys, dir, &Scan{N: n, Header: h, Stop: FramesAt, End: h.First})
		}
	}
	return nil, ErrMoved
}

// Next appends the records of the frames that are complete by now to rows. It stops once it has reached the number
// until, and so leaves alone the memory that the writer is about to fill. It returns rows as they were if nothing is
// new. The error is ErrMoved, or that of reading.
func (f *Follower) Next(rows []byte, until uint64) ([]byte, error) {
	if f.f == nil {
		return f.openForNext(rows, until)
	}
	out, off, seq := rows, f.off, f.seq
	err := disk.Guard(func() error { // others can truncate a mapped file
		f.forgetWindow()
		for seq < until {
			frame, err := f.copyFrame(off)
			if err != nil {
				return err
			}
			if frame == nil || !f.take(frame, &out, &seq) {
				break
			}
			off += int64(len(frame))
		}
		if off == f.off {
			return nil
		}
		return f.checkHeader()
	})
	if err != nil {
		return rows, err
	}
	f.off, f.seq = off, seq
	// The next record would otherwise wait for this memory, at the barrier of checkHeader.
	prefetch.Line(uintptr(unsafe.Pointer(unsafe.SliceData(out))) + uintptr(len(out)) + 256)
	return out, nil
}

// openForNext is Next with the file open only meanwhile. If another file has the name by now, its frames have another
// salt, and none of them counts.
func (f *Follower) openForNext(rows []byte, until uint64) ([]byte, error) {
	file, err := f.fsys.Open(f.path)
	if err != nil {
		return rows, err
	}
	f.f = file
	rows, err = f.Next(rows, until)
	f.f = nil
	_ = file.Close() // it was only read
	return rows, err
}

// forgetWindow makes the next access see the file as it is then.
func (f *Follower) forgetWindow() {
	if f.mapping == nil {
		f.window = f.window[:0]
	}
}

// bytes returns n bytes at off, or nil if the file ends before. The writer may be changing them.
func (f *Follower) bytes(off, n int64) ([]byte, error) {
	if off+n > f.size {
		return nil, nil
	}
	if off >= f.windowAt && off+n <= f.windowAt+int64(len(f.window)) {
		return f.window[off-f.windowAt:][:n], nil
	}
	step := int(max(n, followStep))
	b := slices.Grow(f.window[:0], step)[:step]
	got, err := f.f.ReadAt(b, off)
	f.window, f.windowAt = b[:got], off
	if int64(got) >= n {
		return b[:n], nil
	}
	if err == io.EOF {
		return nil, nil
	}
	return nil, err
}

// copyFrame returns a copy of the frame at off, or nil unless it is one of records or an extension, and its
// checksum holds. A mark does not count, because the next frame overwrites it.
func (f *Follower) copyFrame(off int64) ([]byte, error) {
	head, err := f.bytes(off, FrameSize)
	if head == nil {
		return nil, err
	}
	word := binary.LittleEndian.Uint32(head[4:])
	size := int64(FrameSize) // 64 bits, as a word that is none can say anything
	switch kind, count := word>>28&7, int64(word&countMask); {
	case kind == KindRecords && count > 0:
		size += count * int64(f.header.Width)
	case kind == KindExtension || kind == KindPacked:
		size += count * 8
	default:
		return nil, nil
	}
	b, err := f.bytes(off, size)
	if b == nil {
		return nil, err
	}
	f.frame = append(f.frame[:0], b...)
	if binary.LittleEndian.Uint32(f.frame[4:]) != word ||
		crc32.Update(f.seed, castagnoli, f.frame[4:]) != binary.LittleEndian.Uint32(f.frame) {
		return nil, nil
	}
	return f.frame, nil
}

// take appends the records of a checked frame to out. It reports false unless they continue at seq.
func (f *Follower) take(frame []byte, out *[]byte, seq *uint64) bool {
	payload, width := frame[FrameSize:], int(f.header.Width)
	switch word := binary.LittleEndian.Uint32(frame[4:]); word >> 28 & 7 {
	case KindRecords:
		if binary.LittleEndian.Uint64(payload) != *seq {
			return false
		}
		*out = append(*out, payload...)
		*seq += uint64(word & countMask)
	case KindPacked:
		first, n, ok := packed.Rows(payload, width)
		if !ok || first != *seq || first > f.end || uint64(n) > f.end-first {
			return false
		}
		*out = packed.AppendRows(*out, payload, width)
		*seq += uint64(n)
	}
	return true
}

// checkHeader returns ErrMoved unless the journal is still in the life whose frames were just copied.
func (f *Follower) checkHeader() error {
	// With weak memory ordering, the header could be loaded before the frames. An atomic store follows all earlier
	// loads, and an atomic load follows that store and precedes all later loads.
	f.barrier.Store(0)
	f.barrier.Load()
	f.forgetWindow()
	b, err := f.bytes(0, FramesAt)
	if err != nil {
		return err
	}
	if b == nil {
		return ErrMoved
	}
	one, two := b[:HeaderSize], b[HeaderCopy:][:HeaderSize]
	if bytes.HasPrefix(f.headers, one) && bytes.HasSuffix(f.headers, two) {
		return nil
	}
	b = slices.Clone(b) // so that what is kept is what was checked
	if h, ok, err := DecodeHeaders(b); err != nil || !ok || h != f.header {
		return ErrMoved
	}
	f.headers = b[:HeaderCopy+HeaderSize]
	return nil
}
