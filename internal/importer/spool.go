package importer

import (
	"errors"
	"io"
	"os"
	"sync"
	"sync/atomic"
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

	left  []part // not read yet
	rest  []byte // of the block that is read
	bytes []byte // of a part of the file
	plain []byte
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
	f, err := os.CreateTemp(s.dir, ".ledger-import-*.tmp")
	if err != nil {
		if f, err = os.CreateTemp("", "ledger-import-*.tmp"); err != nil {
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

// rewind begins to return the records from the first one. ok is false where they are
// not there.
func (s *spool) rewind() (ok bool) {
	s.finish()
	s.left = s.parts
	return !s.gone.Load()
}

// next fills rec with the next record. io.EOF says that there is none.
func (s *spool) next(rec []byte) error {
	for len(s.rest) == 0 {
		if len(s.left) == 0 {
			return io.EOF
		}
		if err := s.decode(&s.left[0]); err != nil {
			return err
		}
		s.left = s.left[1:]
	}
	s.rest = s.rest[copy(rec, s.rest):]
	return nil
}

// decode makes the block of a part the one that is read. The part is let go of.
func (s *spool) decode(p *part) error {
	b := p.bytes
	if p.bytes = nil; b == nil {
		if cap(s.bytes) < p.size() {
			s.bytes = make([]byte, p.size())
		}
		b = s.bytes[:p.size()]
		if _, err := s.f.ReadAt(b, p.at); err != nil {
			return err
		}
	}
	s.plain = p.unpack(s.plain[:0], b)
	s.rest = s.plain
	return nil
}

// skip passes over n records of that width.
func (s *spool) skip(n uint64, width int) error {
	for rec := make([]byte, width); n > 0; n-- {
		if err := s.next(rec); err != nil {
			return err
		}
	}
	return nil
}

func (s *spool) close() error {
	s.finish()
	s.parts, s.left, s.rest = nil, nil, nil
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
