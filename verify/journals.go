package verify

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
)

// A journalFile is one file of the ring, read whole.
type journalFile struct {
	name   string
	n      int
	data   []byte // all of the file, or its first part if that has no header
	size   int64  // of the file, bytes
	header journal.Header
	ok     bool // the header counts and is of this stream
	scan   *journal.Scan
	err    error
}

// readJournals reads the ring: the newest journal first, and no bytes of one
// that was started after the scan began. So each holds at least what it held
// when the ones after it were read.
func (d *dirState) readJournals(ctx context.Context, fsys disk.FS) error {
	newest := uint64(0)
	for n := range journal.Ring {
		name := journal.Name(n)
		head := readPart(fsys, filepath.Join(d.dir, name), journal.FramesAt)
		h, _, _ := journal.DecodeHeaders(head)
		newest = max(newest, h.Generation)
		d.journals = append(d.journals, &journalFile{name: name, n: n, header: h})
	}
	slices.SortStableFunc(d.journals, func(a, b *journalFile) int {
		return cmp.Compare(b.header.Generation, a.header.Generation)
	})
	for _, j := range d.journals {
		var err error
		path := filepath.Join(d.dir, j.name)
		if j.data, j.size, err = readJournal(ctx, fsys, path); err != nil && !notExist(err) {
			if ctx.Err() != nil || !errors.Is(err, errRead) && !aboutFile(fsys, path, err) {
				return err
			}
			j.err = err
		}
		if h, _, _ := journal.DecodeHeaders(j.data); h.Generation > newest {
			// All in it came after what the cursors page said.
			clear(j.data[:journal.FramesAt])
		}
	}
	d.journals = slices.DeleteFunc(d.journals,
		func(j *journalFile) bool { return j.data == nil && j.err == nil })
	slices.SortFunc(d.journals, func(a, b *journalFile) int { return cmp.Compare(a.n, b.n) })
	return nil
}

// errRead marks an error of reading a file that could be opened.
var errRead = errors.New("read failed")

// readJournal reads a journal from its end to its beginning, so that what is
// read of it is never newer than what stands before it, and its header last: a
// header that isn't what it was means that the frames may be of another life. Of a file
// without a header no more is read than where it should be: nothing else counts.
func readJournal(ctx context.Context, fsys disk.FS, path string) (b []byte, size int64, err error) {
	f, err := fsys.Open(path)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	if size, err = f.Size(); err != nil {
		return nil, 0, err
	}
	if size > min(streamdir.JournalMax(), math.MaxInt) {
		return nil, size, fmt.Errorf("%w: %d bytes", errRead, size)
	}
	src := &source{ctx: ctx, r: f, size: size}
	head := min(size, journal.FramesAt)
	for range journalTries {
		var before, after [journal.FramesAt]byte
		if err := src.read(before[:head], 0); err != nil {
			return nil, size, fmt.Errorf("%w: %w", errRead, err)
		}
		b = bytes.Clone(before[:head])
		if _, ok, err := journal.DecodeHeaders(b); ok || err != nil {
			if b, err = src.backwards(); err != nil {
				return nil, size, err
			}
		}
		if err := src.read(after[:head], 0); err != nil {
			return nil, size, fmt.Errorf("%w: %w", errRead, err)
		}
		if before == after {
			return b, size, nil
		}
	}
	// It is started again and again: what it had is sealed long ago.
	clear(b[:head])
	return b, size, nil
}

// backwards returns the whole file, read from its end to its beginning.
func (s *source) backwards() ([]byte, error) {
	b := make([]byte, s.size)
	const piece = 64 << 10
	for at := (s.size - 1) / piece * piece; at >= 0; at -= piece {
		if err := s.ctx.Err(); err != nil {
			return nil, err
		}
		if err := s.read(b[at:min(at+piece, s.size)], at); err != nil {
			return nil, fmt.Errorf("%w: %w", errRead, err)
		}
	}
	return b, nil
}

// journalTries is how often a journal is read that is started again meanwhile.
const journalTries = 16

// scanJournals decodes the journals that are of this stream.
func (d *dirState) scanJournals() {
	for _, j := range d.journals {
		if j.err != nil || len(j.data) < journal.FramesAt {
			continue
		}
		h, ok, err := journal.DecodeHeaders(j.data)
		j.header, j.err = h, err
		if !ok || err != nil || !d.known || h.ID != d.id || h.Tag != d.tag || int(h.Width) != d.schema.Width() {
			continue
		}
		j.scan, j.err = journal.Read(j.n, j.data, h, d.stream.Capacity)
		j.ok = j.err == nil
	}
}
