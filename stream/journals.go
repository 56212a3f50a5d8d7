package stream

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// A journalFile is what was read of one journal: the header, decoded once, and the
// frames where they may be needed.
type journalFile struct {
	data   []byte // from the beginning of the file; empty if there is none
	header journal.Header
	valid  bool          // header is
	err    error         // a later release wrote the header
	scan   *journal.Scan // of its frames, if it was made early
}

func newJournalFile(data []byte) journalFile {
	f := journalFile{data: data}
	f.header, f.valid, f.err = journal.DecodeHeaders(data)
	return f
}

// readHeaders reads the headers of the ring.
func (d *dirState) readHeaders(fsys disk.FS) (err error) {
	for n := range journal.Ring {
		var b []byte
		b, d.sizes[n], err = streamdir.ReadHead(fsys, d.journalPath(n), journal.FramesAt)
		if errors.Is(err, fs.ErrNotExist) {
			d.sizes[n], err = -1, nil
		}
		if d.ends(err) {
			return err
		}
		d.journals[n] = newJournalFile(b)
	}
	return nil
}

// scanNewest scans the newest journal, which nobody else writes, and gets memory ready for its
// records.
func (d *dirState) scanNewest(fsys disk.FS) error {
	n := newestJournal(&d.journals)
	if n < 0 || !d.owns(&d.journals[n]) {
		return nil
	}
	f := &d.journals[n]
	if err := d.readWhole(fsys, n); err != nil || !d.owns(f) {
		return err
	}
	s, err := d.scanFrames(n, f.data, f.header)
	if err != nil {
		return err
	}
	f.scan = s
	width := d.info.stored().Width()
	d.rows = make([]byte, recoveredSize(d.info.Capacity, width, s.End-f.header.First))
	disk.Populate(d.rows[:min(int(s.End-f.header.First), d.info.Capacity)*width])
	return nil
}

// readFrames reads those journals that may hold something. Their size is what the file system
// says, so nothing larger than the file is allocated.
func (d *dirState) readFrames(fsys disk.FS) error {
	need := d.needed()
	for n := range journal.Ring {
		if d.skipped[n] = !need[n]; !need[n] || d.journals[n].scan != nil {
			continue
		}
		if d.readWritten(fsys, n) {
			continue
		}
		if err := d.readWhole(fsys, n); err != nil {
			return err
		}
		d.recycle(n)
	}
	return nil
}

// readWhole reads all of a journal, whose header may be another one by now.
func (d *dirState) readWhole(fsys disk.FS, n int) error {
	b, err := d.readJournal(fsys, n)
	d.sizes[n] = int64(len(b))
	if errors.Is(err, fs.ErrNotExist) {
		d.sizes[n], err = -1, nil
	}
	if d.ends(err) {
		return err
	}
	d.journals[n] = newJournalFile(b)
	return nil
}

// readJournal returns all bytes of a journal. Where nobody else writes it they are mapped, until
// release: pages to copy them to would take longer than the rest of the scan.
func (d *dirState) readJournal(fsys disk.FS, n int) ([]byte, error) {
	path := d.journalPath(n)
	if !d.alone || !disk.Coherent || disk.Shared(fsys, path) {
		return d.copyJournal(fsys, n)
	}
	m, err := streamdir.Map(fsys, path, streamdir.JournalMax())
	if m == nil {
		return nil, err
	}
	d.mapped[n] = append(d.mapped[n], m)
	return m.Bytes(), nil
}

// release ends the mappings of journals. The plan has no records after that.
func (d *dirState) release() {
	for n := range d.mapped {
		d.unmapJournal(n)
	}
}

func (d *dirState) unmapJournal(n int) {
	for _, m := range d.mapped[n] {
		_ = m.Unmap() // it was only read
	}
	d.mapped[n] = nil
}

func (d *dirState) journalPath(n int) string { return filepath.Join(d.info.Dir, journal.Name(n)) }

// needed returns which journals' frames are to be read, by their headers. A file
// without a header is no journal, whatever follows it. One whose whole room
// is in files that are known to be on disk can neither hold anything nor witness
// anything more; but the newest has the producers' window, and the one that ends
// with the last file shows on a Commit stream whether a batch goes on after it.
func (d *dirState) needed() (need [journal.Ring]bool) {
	var known []journal.Range
	for _, f := range d.files {
		if f.Header().Flags&segment.FlagDurable != 0 || d.witnessed(f) {
			known = append(known, journal.Range{From: f.Header().First, To: f.Header().End()})
		}
	}
	sealedRanges := journal.Union(known)
	newest := newestJournal(&d.journals)
	var next uint64 // where the newest journal begins, if older ones are known to end there
	if (d.current || d.trustsClose) && newest >= 0 {
		next = d.journals[newest].header.First
	}
	for n, f := range d.journals {
		if !f.valid || f.err != nil {
			continue
		}
		c, ok := journal.Capacity(d.sizes[n], int(f.header.Width))
		end := f.header.First + uint64(c)
		if next > f.header.First {
			end = min(end, next) // it was sealed early
		}
		split := d.info.Durability == Commit && end == d.sealedEnd() && end > d.published && !d.trustsClose
		need[n] = !ok || n == newest || split || !sealedRanges.Covers(f.header.First, end)
	}
	return need
}

// scan reads the journals' frames. Of those that nothing can be in, the headers
// alone count: so it stays when a file shows up after the reading.
func (d *dirState) scan() error {
	need := d.needed()
	for n, f := range d.journals {
		if f.err != nil {
			return fmt.Errorf("%s: %w", journal.Name(n), f.err)
		}
		if !d.owns(&f) {
			continue
		}
		s, err := f.scan, error(nil)
		if !need[n] {
			s, f.data, d.skipped[n] = nil, f.data[:journal.FramesAt:journal.FramesAt], true
		}
		if s == nil {
			s, err = d.scanFrames(n, f.data, f.header)
		}
		if err != nil {
			return err
		}
		d.scans = append(d.scans, s)
	}
	return nil
}

// owns reports whether a journal has a header of this stream.
func (d *dirState) owns(f *journalFile) bool {
	h := f.header
	return f.err == nil && f.valid && h.ID == d.info.ID && h.Tag == d.tag && int(h.Width) == d.info.stored().Width()
}

func (d *dirState) scanFrames(n int, b []byte, h journal.Header) (*journal.Scan, error) {
	read := journal.Read
	if d.trustsClose {
		read = journal.ReadClosed
	}
	s, err := read(n, b, h, d.info.Capacity)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", journal.Name(n), err)
	}
	return s, nil
}

// newestJournal is the number of the one with the highest generation, or -1.
func newestJournal(files *[journal.Ring]journalFile) int {
	newest, gen := -1, uint64(0)
	for n, f := range files {
		if f.err == nil && f.valid && f.header.Generation > gen {
			newest, gen = n, f.header.Generation
		}
	}
	return newest
}
