package stream

import (
	"math"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// Reading WAL files (journals) takes most of the time of opening a stream. So a reader takes three shortcuts, each only
// where the journal cannot change the result:
//
//   - It skips an older journal if sealed files have all its records, and those files are durable, or were published
//     since the system started (witnessed). Only a power loss can take an unsynced file, and that changes the boot ID.
//   - It reads only the start of the newest journal, if the frames there end cleanly and reach what the writer has
//     published (readWritten).
//   - It keeps only the result of a journal's scan if sealed files have all its records (recycle).
//
// The first and third shortcuts trust the header of a sealed file. If that file then proves corrupt or disappears, the
// journal may be the only copy, so needsSkipped and needsRecycled make scanDir start again with keepJournals. A writer
// always sets keepJournals, because its recovery decides permanently which records survive a crash. Its only
// shortcut is that of dirstate_closed.go.

// noteCurrent sets d.current if b, a valid cursors file, matches the WAL files, and notes how far readers may read.
func (d *dirState) noteCurrent(fsys disk.FS, b []byte) {
	// After a reboot, or in a copied directory, the cursors file may not match the WAL files.
	if d.keepJournals || d.session.Boot == [16]byte{} || d.session.Boot != disk.BootID(fsys) || d.isCopy(fsys) {
		return
	}
	d.current, d.published = true, metafile.Published(b)
	if d.info.Durability == Commit {
		d.published = d.cursor.Durable
	}
}

// writtenSlack is how many bytes readWritten reads beyond the published records, for extension frames and new frames.
const writtenSlack = 64 << 10

// readWritten reads only the written part of the newest WAL file, which avoids copying and searching megabytes of
// preallocated space. It returns false if the whole file is needed, for example to find frames after a damaged frame.
func (d *dirState) readWritten(fsys disk.FS, n int) bool {
	h := d.journals[n].header
	if !d.current || n != newestJournal(&d.journals) || !d.owns(&d.journals[n]) {
		return false
	}
	records := min(max(d.published, h.First)-h.First, uint64(d.info.Capacity))
	size := journal.Size(int(records), int(h.Width)) + writtenSlack
	if size >= min(d.sizes[n], math.MaxInt) {
		return false
	}
	b := make([]byte, size)
	disk.Populate(b)
	got, _, err := disk.ReadHead(fsys, d.journalPath(n), b)
	f := newJournalFile(b[:got])
	if err != nil || got < len(b) || f.header != h {
		return false
	}
	f.scan, err = d.scanFrames(n, f.data, h)
	if err != nil || f.scan.End < d.published || !f.scan.Complete() {
		return false
	}
	d.journals[n] = f
	return true
}

// copyJournal reads all of WAL file n into memory. It reuses d.spare if that buffer has the right size.
func (d *dirState) copyJournal(fsys disk.FS, n int) ([]byte, error) {
	if size := d.sizes[n]; size > 0 && size <= min(streamdir.JournalMax(), math.MaxInt) {
		buf := d.spare
		if d.spare = nil; int64(len(buf)) != size {
			buf = make([]byte, size)
			disk.Populate(buf)
		}
		if got, now, err := disk.ReadHead(fsys, d.journalPath(n), buf); err != nil || now == size {
			return buf[:got:got], err
		}
	}
	// The file is too large, or its size has changed since its header was read.
	return streamdir.Read(fsys, d.journalPath(n), streamdir.JournalMax())
}

// recycle scans a WAL file that a reader has just read. If sealed files hold all its records, recycle keeps just the
// scan's result, and reuses the buffer for the next WAL file: page faults in a new buffer cost more than the scan.
func (d *dirState) recycle(n int) {
	f := &d.journals[n]
	if d.keepJournals || !d.owns(f) {
		return
	}
	s, err := d.scanFrames(n, f.data, f.header)
	if err != nil {
		return // dirState.scan reports the error
	}
	f.scan = s
	if len(s.Trailing) == 0 && d.isSealed(s.Header.First, s.End) {
		d.spare, f.data = f.data, slices.Clone(f.data[:journal.FramesAt])
		s.Data, s.Exts = nil, nil
	}
}

// isSealed reports whether the headers of sealed files claim every record of [from, to).
func (d *dirState) isSealed(from, to uint64) bool {
	for _, f := range d.files {
		if h := f.Header(); h.First <= from && from < h.End() {
			from = h.End()
		}
	}
	return from >= to
}

// needsRecycled reports whether the recovery plan needs WAL records that dirState.recycle has discarded. That happens
// when a sealed file turns out to be corrupt or disappears during the scan.
func (d *dirState) needsRecycled() bool {
	return slices.ContainsFunc(d.plan.Pieces, func(p journal.Piece) bool { return p.Scan.Data == nil }) ||
		slices.ContainsFunc(d.plan.Orphans, func(o journal.Orphan) bool { return o.Scan.Data == nil })
}

// witnessed reports whether a reader can skip the WAL file of the segment f. It can if f's records are durable or were
// published since the last boot, because then no power loss can have damaged f. If f still turns out to be corrupt, the
// WAL file is needed after all: see needsSkipped. With keepJournals, only trustsClose can make the result true.
func (d *dirState) witnessed(f *segment.File) bool {
	return (!d.keepJournals || d.trustsClose) && f.Header().End() <= max(d.cursor.Durable, d.published)
}

// needsSkipped reports whether a skipped WAL file is needed after all, because a sealed file is corrupt or gone.
func (d *dirState) needsSkipped() bool {
	for n, need := range d.needed() {
		if need && d.skipped[n] {
			return true
		}
	}
	return false
}
