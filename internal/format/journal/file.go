package journal

import (
	"encoding/binary"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/packed"
	"example.com/ledger/internal/base/parallel"
)

// Name is the file name of journal n of the ring.
func Name(n int) string { return "journal." + strconv.Itoa(n) }

// ParseName is the inverse of Name. ok is false for any other name.
func ParseName(name string) (n int, ok bool) {
	digits, found := strings.CutPrefix(name, "journal.")
	n, err := strconv.Atoi(digits)
	if !found || err != nil || n < 0 || n >= Ring || Name(n) != name {
		return 0, false
	}
	return n, true
}

// Make creates journal n in dir, filled with zeros and on disk under its name.
// A file of that name is replaced. Only when Make returned nil is it ready. A
// failed sync of the directory is a *disk.SyncDirError, and final; after any other
// error Make can be tried again. The work is paced until awaited is closed.
func Make(fsys disk.FS, dir string, n, capacity, width int, awaited <-chan struct{}) error {
	return disk.Replace(fsys, filepath.Join(dir, Name(n)), disk.PacedUntil(awaited, disk.Zeros(Size(capacity, width))))
}

// MakeFirst is Make for a new stream, whose creator waits for it.
func MakeFirst(fsys disk.FS, dir string, capacity, width int) error {
	return disk.Replace(fsys, filepath.Join(dir, Name(0)), disk.AtOnce(disk.Zeros(Size(capacity, width))))
}

// WriteMode is how a journal's bytes are written: one file is written one way.
type WriteMode int

// Ways to write.
const (
	Pwrite WriteMode = iota // pwrite: fastest under a sync for each batch (Commit)
	Mmap                    // stores into a mapping: no system call (Sealed, Os)
)

// A Journal is one open file of the ring. One goroutine at a time may write;
// one Sync, and Flush, may run concurrently with writes.
type Journal struct {
	N        int
	Capacity int

	file  disk.File
	m     disk.Mapping // nil unless Mmap, or moves
	bytes []byte
	size  int64

	mode   WriteMode
	moves  bool // what is written over may need room: see Reserve
	stores bool // frames are stored, and need none

	header Header
	seed   uint32
	pos    int64
	gather gather            // of Pwrite
	packer *packed.RowPacker // of Pwrite; others don't pack

	// Scratch of headers, with the zeros between them, and of marks and heads.
	head [HeaderCopy + HeaderSize]byte
	tail [FrameSize]byte
}

// Open opens journal n of dir.
func Open(fsys disk.FS, dir string, n, width int, mode WriteMode) (*Journal, error) {
	path := filepath.Join(dir, Name(n))
	f, err := fsys.OpenRW(path)
	if err != nil {
		return nil, err
	}
	j := &Journal{N: n, file: f}
	if err := j.open(path, width, mode); err != nil {
		_ = j.Close()
		return nil, err
	}
	return j, nil
}

func (j *Journal) open(path string, width int, mode WriteMode) error {
	var err error
	if j.size, err = j.file.Size(); err != nil {
		return err
	}
	capacity, ok := Capacity(j.size, width)
	if !ok {
		return &disk.CorruptError{Path: path, Offset: -1, Field: "size",
			Detail: fmt.Sprintf("%d bytes is no journal of records of %d bytes", j.size, width)}
	}
	j.Capacity = capacity
	j.mode, j.moves = mode, !disk.InPlace(j.file)
	j.stores = mode == Mmap && !j.moves
	if mode == Pwrite {
		j.packer = new(packed.RowPacker)
	}
	if mode == Mmap || j.moves {
		if j.m, err = j.file.Map(int(j.size), true); err != nil {
			return err
		}
		j.bytes = j.m.Bytes()
	}
	return nil
}

// Ready gets ready for the first frames: it allocates what Pwrite gathers them in.
func (j *Journal) Ready() {
	if j.mode == Pwrite {
		j.gather.ready()
	}
}

// Touch writes a byte of each page of a mapping, the one that is there, so that
// the stores of its life don't fault, one page at a time, on the append path: a
// page that was written back since its last store is write-protected. Nobody may use
// the journal meanwhile.
func (j *Journal) Touch() { j.touch(0, len(j.bytes)) }

// TouchNext is Touch for the pages that the next size bytes of frames will use.
func (j *Journal) TouchNext(size int) {
	from := int(j.pos) / touchStride * touchStride
	j.touch(from, min(from+size, len(j.bytes)))
}

// touchStride is the size of the smallest page.
const touchStride = 4096

func (j *Journal) touch(from, to int) {
	if j.mode == Pwrite {
		return
	}
	_ = disk.Guard(func() error { // Start will report a fault
		for i := from; i < to; i += touchStride {
			p := (*atomic.Uint32)(unsafe.Pointer(&j.bytes[i]))
			p.Or(0)
			parallel.GiveWayAlways()
		}
		return nil
	})
}

// Populate is Touch alongside appends, as far as the system can do that; it must not
// run concurrently with Close.
func (j *Journal) Populate() {
	if j.mode == Mmap {
		j.m.Populate()
	}
}

// Close closes the journal's file. It syncs nothing.
func (j *Journal) Close() error {
	var err error
	if j.m != nil {
		err = j.m.Unmap()
		j.m, j.bytes = nil, nil
	}
	return errors.Join(err, j.file.Close())
}

// Resume goes on after a closing mark: the journal's next frame is at pos.
func (j *Journal) Resume(h Header, pos int64) {
	j.header, j.seed, j.pos = h, seed(h.Salt), pos
}

// Header returns the header of the journal's present life.
func (j *Journal) Header() Header { return j.header }

// Room is how many bytes of frames still fit.
func (j *Journal) Room() int { return int(j.size - FrameSize - j.pos) }

// Pos returns the offset of the next frame.
func (j *Journal) Pos() int64 { return j.pos }

// Start begins a new life of the journal: both headers are written, and the
// next frame is at FramesAt. Nothing is synced: the first sync of a frame
// covers the headers too.
func (j *Journal) Start(h Header) error {
	j.Prepare(h)
	return j.WriteHeader()
}

// Prepare is Start without the writing of headers: frames may be written first,
// and the headers when those are on disk.
func (j *Journal) Prepare(h Header) {
	_ = j.Flush() // of its last life; an error is final, and the next write returns it
	j.header, j.seed, j.pos = h, seed(h.Salt), FramesAt
}

// WriteHeader writes both copies of the header of the present life.
func (j *Journal) WriteHeader() error {
	h := j.header.Append(j.head[:0])
	copy(j.head[HeaderCopy:], h)
	return j.put(j.head[:], 0)
}

// put writes b at off, the journal's way. Where others have cut a mapped file
// short, that is ErrFault. Frames are stored without that protection, which would
// cost a third of an append of one record: see docs/internals/reliability.md.
func (j *Journal) put(b []byte, off int64) error {
	if off+int64(len(b)) > j.size {
		return fmt.Errorf("ledger: journal %d: write of %d bytes at %d is beyond its end", j.N, len(b), off)
	}
	if j.mode == Pwrite {
		if err := j.Flush(); err != nil {
			return err
		}
		_, err := j.file.WriteAt(b, off)
		return err
	}
	return disk.Guard(func() error {
		copy(j.bytes[off:], b)
		return nil
	})
}

// Records appends a frame of records, whose numbers are stamped in. By
// stores it is in the file then, Pwrite after the next Flush or Sync. An error
// means that the file may hold any part of what was appended since the last one, but for a
// *RoomError, which changes nothing.
func (j *Journal) Records(recs []byte, more bool, durable uint64) error {
	n := 1
	if len(recs) != int(j.header.Width) { // a division is a tenth of an append of one
		n = len(recs) / int(j.header.Width)
		if j.packer != nil {
			if p := j.packer.Pack(recs, int(j.header.Width)); p != nil {
				return j.append(KindPacked, p, len(p)/8, more, durable)
			}
		}
	}
	return j.append(KindRecords, recs, n, more, durable)
}

// Keep is Records that also copies the records to rows. The frame has the bytes of that copy, whatever happens to recs
// meanwhile.
func (j *Journal) Keep(rows, recs []byte, more bool, durable uint64) error {
	end := j.pos + FrameSize + int64(len(recs))
	if !j.stores || end > j.size-FrameSize {
		return j.Records(rows[:copy(rows, recs)], more, durable)
	}
	b, n := j.bytes[j.pos:end], 1
	if len(recs) != int(j.header.Width) { // as in Records
		n = len(recs) / int(j.header.Width)
	}
	if word := frameWord(KindRecords, n, more); isSmall(recs) {
		putSmallFrame(&b[0], &rows[:len(recs)][0], &recs[0], len(recs), j.seed, word, durable)
	} else {
		j.putLargeFrame(b, rows, recs, word, durable)
	}
	j.pos = end
	return nil
}

// putLargeFrame is putFrame that also copies the payload to kept, in the same pass. The head comes last there too.
func (j *Journal) putLargeFrame(b, kept, payload []byte, word uint32, durable uint64) {
	head := j.tail[:]
	putAnyFrame(head, nil, j.seed, word, durable)
	sum := kernel.CopyTwice(kept, b[FrameSize:], payload, binary.LittleEndian.Uint32(head))
	copy(b[4:], head[4:])
	binary.LittleEndian.PutUint32(b, sum)
}

// Extension appends an extension frame. len(data) must be a multiple of 8.
func (j *Journal) Extension(data []byte, durable uint64) error {
	return j.append(KindExtension, data, len(data)/8, false, durable)
}

// Mark writes a mark at the place of the next frame, which will overwrite it. It leaves
// that where there is no room: recovery does without.
func (j *Journal) Mark(closing bool, durable uint64) error {
	if err := j.Reserve(j.pos, FrameSize); err != nil {
		if _, full := errors.AsType[*RoomError](err); full {
			return nil
		}
		return err
	}
	kind := uint32(KindMark)
	if closing {
		kind = KindClosing
	}
	putFrame(j.tail[:], nil, j.seed, frameWord(kind, 0, false), durable)
	return j.put(j.tail[:], j.pos)
}

func (j *Journal) append(kind uint32, payload []byte, count int, more bool, durable uint64) error {
	size := FrameSize + len(payload)
	if j.pos+int64(size) > j.size-FrameSize { // the last bytes are a mark's
		return fmt.Errorf("ledger: journal %d: frame of %d bytes at %d is beyond its end", j.N, size, j.pos)
	}
	if j.stores {
		b := j.bytes[j.pos : j.pos+int64(size) : j.pos+int64(size)]
		putFrame(b, payload, j.seed, frameWord(kind, count, more), durable)
		j.pos += int64(size)
		return nil
	}
	if j.mode == Mmap {
		return j.storeMoving(kind, payload, count, more, durable)
	}
	if err := j.Reserve(j.pos, int64(size)); err != nil {
		return err
	}
	b, full := j.gather.grow(size, j.pos)
	putFrame(b, payload, j.seed, frameWord(kind, count, more), durable)
	j.gather.mu.Unlock()
	j.pos += int64(size)
	if full {
		return j.Flush()
	}
	return nil
}

// Sync makes all that was written before the call durable. Its first error is final: the
// system tells a file description only once.
func (j *Journal) Sync() error {
	if err := j.Flush(); err != nil {
		return err
	}
	return j.file.DataSync()
}
