package importer

import (
	"encoding/binary"
	"errors"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/descriptors"
)

const (
	spoolMemory = 32 << 20  // of packed records that are kept in memory, bytes
	spoolBlock  = 256 << 10 // of records that are packed at a time
	spoolMax    = 4 << 30   // of records, bytes. An import that has more reads its files again
)

// A spool keeps the records that the checks of all files have made until the last is
// checked: packed, in memory, and from a size on in a file without a name. So files are
// parsed once. Packing is work for another processor.
type spool struct {
	dir   string // where the file is made
	max   int64  // bytes
	size  int64  // of all records
	count uint64 // records
	block []byte // the one that add fills
	full  chan []byte
	free  chan []byte
	done  sync.WaitGroup
	gone  atomic.Bool // it has let go of everything

	// What the other goroutine has while it runs.
	parts []part
	held  int // bytes of parts in memory
	f     *os.File
	end   int64 // of the file
}

// A part is a packed block: in memory, or in the file.
type part struct {
	packed
	bytes []byte // nil if it is in the file
	at    int64
}

// add keeps a record, and reports whether there was room for it.
func (s *spool) add(rec []byte) bool {
	if s.gone.Load() || s.size+int64(len(rec)) > s.max {
		return false
	}
	if s.full == nil {
		s.full, s.free = make(chan []byte, 2), make(chan []byte, 4)
		s.done.Go(func() { s.pack(len(rec)) })
	}
	s.size += int64(len(rec))
	s.count++
	if s.block = append(s.block, rec...); len(s.block) >= spoolBlock {
		s.full <- s.block
		select {
		case s.block = <-s.free:
		default:
			s.block = make([]byte, 0, spoolBlock+len(rec))
		}
	}
	return true
}

// pack keeps the blocks that add has filled with records of that width.
func (s *spool) pack(width int) {
	var b []byte
	for block := range s.full {
		var p packed
		b, p = packRecords(b[:0], block, width)
		if !s.gone.Load() && !s.keep(part{packed: p}, b) { // a full disk: what is parsed again needs no room
			s.gone.Store(true)
		}
		select {
		case s.free <- block[:0]:
		default:
		}
	}
}

func (s *spool) keep(p part, b []byte) bool {
	if s.held+len(b) <= spoolMemory {
		s.held += len(b)
		p.bytes = append([]byte{}, b...)
		s.parts = append(s.parts, p)
		return true
	}
	if s.f == nil {
		if err := s.create(); err != nil {
			return false
		}
	}
	p.at = s.end
	n, err := s.f.WriteAt(b, s.end)
	s.parts = append(s.parts, p)
	s.end += int64(n)
	return err == nil
}

// create makes the file where the stream will need as much room.
func (s *spool) create() error {
	f, err := descriptors.CreateTemp(s.dir, ".ledger-import-*.tmp")
	if err != nil {
		if f, err = descriptors.CreateTemp("", "ledger-import-*.tmp"); err != nil {
			return err
		}
	}
	_ = os.Remove(f.Name()) // where the system lets go of the name only at the end, close does it
	s.f = f
	return nil
}

// drop lets go of everything: the files are to be parsed again.
func (s *spool) drop() {
	s.gone.Store(true)
	_ = s.close()
}

// finish ends the packing.
func (s *spool) finish() {
	if s.full != nil {
		if len(s.block) > 0 {
			s.full <- s.block
		}
		close(s.full)
		s.done.Wait()
		s.full, s.block = nil, nil
	}
}

// complete ends the adding, and reports whether the records are there.
func (s *spool) complete() bool {
	s.finish()
	return !s.gone.Load()
}

// A spoolReader returns a range of a spool's records.
type spoolReader struct {
	s     *spool
	parts []part // not read yet
	skip  uint64 // records at the start of the first of them
	left  uint64 // records to return
	rest  []byte // of the block that is read
	bytes []byte // of a part of the file
	plain []byte
}

// read returns count records, after the first offset.
func (s *spool) read(offset, count uint64) *spoolReader {
	r := &spoolReader{s: s, parts: s.parts, skip: offset, left: count}
	for len(r.parts) > 0 && r.skip >= uint64(r.parts[0].records) {
		r.skip, r.parts = r.skip-uint64(r.parts[0].records), r.parts[1:]
	}
	return r
}

// next implements source.
func (r *spoolReader) Next(rec []byte) error {
	if r.left == 0 {
		return io.EOF
	}
	if len(r.rest) == 0 {
		p := &r.parts[0]
		b := p.bytes
		if b == nil {
			r.bytes = slices.Grow(r.bytes[:0], p.size())[:p.size()]
			if _, err := r.s.f.ReadAt(r.bytes, p.at); err != nil {
				return err
			}
			b = r.bytes
		}
		r.plain = p.unpack(r.plain[:0], b)
		r.rest, r.parts, r.skip = r.plain[int(r.skip)*len(rec):], r.parts[1:], 0
	}
	r.left--
	r.rest = r.rest[copy(rec, r.rest):]
	return nil
}

func (s *spool) close() error {
	s.finish()
	s.parts = nil
	if s.f == nil {
		return nil
	}
	f := s.f
	s.f = nil
	err := f.Close()
	if rerr := os.Remove(f.Name()); rerr != nil && !errors.Is(rerr, os.ErrNotExist) {
		err = errors.Join(err, rerr)
	}
	return err
}

// A packed is a run of records without what all of them have: most fields of a venue's
// records are 0, or change little within a few thousand. It is several times as fast as
// compressing, and takes a third of the records' room.
type packed struct {
	first   []byte // the first record
	differ  []int  // offsets of the words of four bytes that differ in some record
	records int
}

// packRecords appends the words of records that differ to b. Records' width is a multiple of 8.
func packRecords(b, records []byte, width int) ([]byte, packed) {
	le := binary.LittleEndian
	p := packed{first: append([]byte(nil), records[:width]...), records: len(records) / width}
	for word := 0; word < width; word += 8 {
		first, differ := le.Uint64(records[word:]), uint64(0)
		for at := word; at < len(records); at += width {
			differ |= le.Uint64(records[at:]) ^ first
		}
		if uint32(differ) != 0 {
			p.differ = append(p.differ, word)
		}
		if differ>>32 != 0 {
			p.differ = append(p.differ, word+4)
		}
	}
	for ; len(records) > 0; records = records[width:] {
		for _, at := range p.differ {
			b = le.AppendUint32(b, le.Uint32(records[at:]))
		}
	}
	return b, p
}

// size returns how many bytes packRecords has appended.
func (p *packed) size() int { return 4 * len(p.differ) * p.records }

// unpack appends the records to dst.
func (p *packed) unpack(dst, b []byte) []byte {
	for range p.records {
		at := len(dst)
		dst = append(dst, p.first...)
		for _, word := range p.differ {
			copy(dst[at+word:at+word+4], b)
			b = b[4:]
		}
	}
	return dst
}
