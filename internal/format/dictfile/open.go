package dictfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/crc32"

	"example.com/ledger/internal/base/disk"
)

const (
	magic      = "Ledger dictionary, indexed, v"
	fileHeader = magic + "2\n\x00"

	// HeaderSize is the number of bytes that Detect needs.
	HeaderSize = len(fileHeader)

	// A commit is a head, runs, a root, padding and a trailer. The head and the trailer are equal, but see synced.go.
	trailerSize = 16

	// SizeMax bounds a file, and so its offsets.
	SizeMax = 1 << 30
)

// Detect reports whether b is the start of an indexed file.
func Detect(b []byte) bool { return bytes.HasPrefix(b, []byte(magic)) }

// A root lists the whole content as of its commit.
type root struct {
	Stream string               `json:"stream"`
	Fields map[string]fieldRoot `json:"fields"`
	Closed []string             `json:"closed,omitempty"`
}

type fieldRoot struct {
	Runs    []runInfo        `json:"runs"`
	Patches map[uint64]Entry `json:"patches,omitempty"`
	Weight  int64            `json:"weight"`
}

// A marker is the head or the trailer of a commit.
type marker struct {
	rootAt, rootSize int64
	rootSum          uint32
}

func (m marker) trailerAt() int64 {
	return (m.rootAt + m.rootSize + trailerSize - 1) &^ (trailerSize - 1)
}

func (m marker) encode() (b [trailerSize]byte) {
	le.PutUint32(b[0:], uint32(m.rootAt))
	le.PutUint32(b[4:], uint32(m.rootSize))
	le.PutUint32(b[8:], m.rootSum)
	le.PutUint32(b[12:], ^crc32.ChecksumIEEE(b[:12]))
	return b
}

func decodeMarker(b []byte) (marker, bool) {
	m := marker{int64(le.Uint32(b)), int64(le.Uint32(b[4:])), le.Uint32(b[8:])}
	return m, m.rootSize > 0 && m.trailerAt() < SizeMax && m.encode() == [trailerSize]byte(b)
}

// Open reads the last complete commit of a file of that size. Entries are read from file when they are
// needed. Runs that previous, which may be nil, has in memory are not read again.
// Errors: disk.ErrCorrupt, disk.ErrVersion, and those of file.
func Open(path string, file io.ReaderAt, size int64, previous *Table) (*Table, error) {
	in := &input{file, path}
	header, err := in.read(0, min(max(size, int64(HeaderSize)), int64(PrefixSize)))
	switch {
	case err != nil:
		return nil, err
	case Detect(header) && header[len(magic)] > '2' && header[len(magic)] <= '9':
		return nil, fmt.Errorf("%w: %s is of version %c", disk.ErrVersion, path, header[len(magic)])
	case string(header[:HeaderSize]) != fileHeader || size > SizeMax:
		return nil, in.corrupt(0, "not a dictionary")
	}
	synced := SyncedSize(header)
	if synced > size && in.reaches(synced) { // a writer has appended since the caller took the size
		size = synced
	}
	t, end, err := in.lastFinished(size)
	for err == nil && end < size {
		var next *Table
		if next, err = in.unfinished(end, size); next == nil {
			break
		}
		t, end = next, next.end
	}
	switch {
	case err != nil:
		return nil, err
	case t == nil:
		return nil, in.corrupt(int64(HeaderSize), "no complete commit")
	case end < synced:
		return nil, in.cut(end, synced)
	}
	t.torn = t.torn || end != size
	t.reuse(previous)
	return t, nil
}

// Torn reports whether b is an indexed file that ends with an incomplete commit.
func Torn(b []byte) bool {
	t, err := Open("", Bytes(b), int64(len(b)), nil)
	return err == nil && t.torn
}

// lastFinished finds the last commit that has its trailer. A trailer is written after its commit is on
// disk, so damage in such a commit is corruption.
func (in *input) lastFinished(size int64) (t *Table, end int64, err error) {
	const first = int64(HeaderSize)
	for to, step := size&^(trailerSize-1), int64(trailerSize); to > first; to, step = to-step, 1<<16 {
		from := max(first, to-step)
		b, err := in.read(from, to-from)
		if err != nil {
			return nil, 0, err
		}
		for at := to - trailerSize; at >= from; at -= trailerSize {
			if m, ok := decodeMarker(b[at-from:][:trailerSize]); ok && m.trailerAt() == at {
				t, err = in.table(m)
				return t, at + trailerSize, err
			}
		}
	}
	return nil, first, nil
}

// unfinished returns the commit at that offset, which has no trailer, if all the rest of it is intact.
func (in *input) unfinished(at, size int64) (*Table, error) {
	if at+trailerSize > size {
		return nil, nil
	}
	head, err := in.read(at, trailerSize)
	if err != nil {
		return nil, err
	}
	m, ok := decodeMarker(head)
	if !ok || m.rootAt <= at || m.rootAt+m.rootSize > size {
		return nil, nil
	}
	t, err := in.table(m)
	if err == nil {
		t.torn = true
		for r := range t.runs {
			if err == nil && r.At > at {
				err = r.Load()
			}
		}
	}
	if err == nil {
		return t, nil
	}
	if errors.Is(err, disk.ErrCorrupt) {
		err = nil
	}
	return nil, err
}

func (in *input) table(m marker) (*Table, error) {
	b, err := in.read(m.rootAt, m.rootSize)
	if err != nil {
		return nil, err
	}
	var r root
	if crc32.ChecksumIEEE(b) != m.rootSum || json.Unmarshal(b, &r) != nil {
		return nil, in.corrupt(m.rootAt, "checksum mismatch")
	}
	t := New(r.Stream)
	t.end, t.mark = m.trailerAt()+trailerSize, m.encode()
	for field, f := range r.Fields {
		l := t.List(field)
		l.patches, l.weight = f.Patches, f.Weight
		for _, info := range f.Runs {
			if info.Count < 1 || info.Count > SizeMax/16 || info.At < 0 || info.At > SizeMax ||
				info.Size < info.dataAt() || info.Size > SizeMax || info.end() > m.rootAt ||
				l.stored > SizeMax/16 {
				return nil, in.corrupt(m.rootAt, "a run is out of bounds")
			}
			l.sources, l.stored = append(l.sources, &run{runInfo: info, file: in}), l.stored+info.Count
		}
		l.seen = l.stored
	}
	for _, field := range r.Closed {
		t.Closed[field] = true
	}
	return t, nil
}

// runs yields the sources that are in a file.
func (t *Table) runs(yield func(*run) bool) {
	for _, l := range t.Fields {
		for _, s := range l.sources {
			if r, ok := s.(*run); ok && !yield(r) {
				return
			}
		}
	}
}

// reuse takes the bodies of the runs that previous has verified. The seed identifies a run.
func (t *Table) reuse(previous *Table) {
	if previous == nil {
		return
	}
	bodies := map[runInfo]*[]byte{}
	for r := range previous.runs {
		bodies[r.runInfo] = r.body.Load()
	}
	for r := range t.runs {
		if body := bodies[r.runInfo]; body != nil {
			r.body.Store(body)
		}
	}
}
