package stream

import (
	"errors"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
)

// This file lets a Reader without a writer show the records that recovery will keep. They differ from the records that
// the last writer has announced in two ways:
//
//  1. The WAL files may have whole batches beyond the durable cursor. Recovery keeps them, and after a power loss they
//     may have been acknowledged.
//  2. A power loss may have taken records of a Sealed or Os stream. Recovery records them as lost.
//
// The reader takes no lock, so a writer may start at any moment. That is safe, because the reader shows a batch of a
// Commit stream only after confirming that the batch is on the storage device, and every recovery keeps such a batch.
// All of this runs under the reader's mu.

// A presence reports whether the writer named in the cursors page is still alive, as far as a reader can tell.
type presence int

const (
	writerUnknown  presence = iota // the system cannot report whether the writer holds its file lock
	writerMarked                   // the writer holds its file lock, which is released when it exits
	writerUnmarked                 // there is no lock, but writers of release 8 or earlier never take it
	writerActive                   // there is no lock, but the stream changed during the scan
	writerGone
)

// A writerWatch holds the reader's knowledge of the writer, as of the last directory scan.
type writerWatch struct {
	presence  presence
	confirmed uint64 // records below this number are confirmed to be on the storage device
	hopeless  bool   // the system cannot confirm that data is on the storage device, so do not try again
	caughtUp  bool   // a snapshot has shown all records, or the writer's progress, so no power loss hides any since
	waited    bool   // a snapshot has waited in vain for that progress

	// waitingAt is the writer's last known state, and waitingSince is when the reader saw that state. They measure how
	// long the reader has withheld records that may not be durable.
	waitingAt    cursorState
	waitingSince time.Time
}

// lookAgainAfter is how long a reader withholds records that the writer has not announced as durable. The reader then
// checks again whether the writer is alive, or retries its own confirmation that the records are on disk.
const lookAgainAfter = time.Second

// sameSession reports whether both states come from the same cursors file, with no new writer starting between them.
func (s cursorState) sameSession(other cursorState) bool {
	return s.page == other.page && s.cursor.Generation == other.cursor.Generation
}

// findMark checks whether the writer is alive, by testing its lock on the cursors file. The caller must first read that
// file into state. A writer takes the lock before it writes the file, so a missing lock then proves that the writer
// described by state is gone, provided that this writer took the lock at all (state.marks).
func (r *Reader) findMark(state cursorState) presence {
	if r.page.f == nil {
		return writerUnmarked
	}
	marked, err := r.page.f.Marked()
	switch {
	case err != nil:
		return writerUnknown
	case marked:
		return writerMarked
	case state.marks:
		return writerGone
	}
	return writerUnmarked
}

// scanAsRecovered is like scanSteadily, but if there is no writer, the result describes the stream as recovery will
// leave it. state is the cursors page as read before the call.
func (r *Reader) scanAsRecovered(state cursorState, valid bool) (d *dirState, damaged bool, err error) {
	watch := &r.writer
	if valid && !state.sameSession(r.state) {
		watch.confirmed = 0 // a new writer has started, or the directory was replaced
	}
	found := r.findMark(state) // check first: the scan could miss the last records of a writer that dies meanwhile
	watch.presence, watch.waitingAt, watch.waitingSince = writerUnknown, state, time.Now()
	d, damaged, err = r.scanSteadily()
	if err != nil {
		return nil, false, err
	}
	mayBeGone := found == writerUnmarked || found == writerUnknown
	if mayBeGone && (d.hasLosses() || r.hasUnconfirmed(d)) {
		stop := d.plan.Stop
		d, damaged, err = r.scanSteadily()
		if err != nil {
			return nil, false, err
		}
		now, _ := r.pollCursors()
		switch {
		case now != state, d.plan.Stop != stop: // the second scan differs, so a writer is at work
			found = writerActive
		case found == writerUnmarked:
			// The writer could be alive but blocked in a sync. Treating it as gone is still safe: the reader shows only
			// the records that it has confirmed to be on disk, and recovery keeps those records.
			found = writerGone
		}
	}
	if now, _ := r.pollCursors(); !now.sameSession(state) {
		found = writerActive // a new writer has started, so the scan may mix its files with older files
	}
	watch.presence = found
	if found == writerGone && r.hasUnconfirmed(d) {
		r.confirm(d)
	}
	d.plan.Watermark = max(d.plan.Watermark, min(d.plan.Stop, watch.confirmed))
	// Report losses even with writerUnknown: the records are missing either way, and were never known to be durable.
	if (found == writerGone || found == writerUnknown) && d.hasLosses() {
		d.acceptLosses()
		damaged = false
	}
	return d, damaged, nil
}

// recoverable reports whether a writer's recovery would carry out the reader's d.plan. It is false for a replica, which
// follows its cluster's log instead, and for a backup, which has no WAL files and needs no recovery.
func (d *dirState) recoverable() bool {
	unread := func(b badFile) bool { return b.err != nil && (!errors.Is(b.err, ErrCorrupt) || disk.FromSystem(b.err)) }
	if d.dropsErr != nil || len(d.unread) > 0 || slices.ContainsFunc(d.bad, unread) {
		return false
	}
	hasJournals := slices.Max(d.sizes[:]) >= 0
	return hasJournals && d.info.Durability != Replicated && d.refusal() == nil
}

// hasUnconfirmed reports whether a Commit stream has records that recovery would keep, but that may not be durable yet.
func (r *Reader) hasUnconfirmed(d *dirState) bool {
	return d.info.Durability == Commit && d.plan.Stop > max(d.end(), r.writer.confirmed) &&
		!r.writer.hopeless && d.recoverable()
}

// confirm syncs the WAL files that have records beyond the reader's end, and checks that the storage device holds the
// bytes that the reader has read. On success it advances r.writer.confirmed.
func (r *Reader) confirm(d *dirState) {
	for _, piece := range d.plan.Pieces {
		if piece.To <= d.end() {
			continue
		}
		f, err := r.fsys.Open(d.journalPath(piece.Scan.N))
		if err != nil {
			return
		}
		err = f.Confirm(piece.Scan.Data[:piece.Scan.Stop])
		_ = f.Close() // the file was opened read-only
		if err != nil {
			r.writer.hopeless = errors.Is(err, errors.ErrUnsupported)
			return
		}
	}
	r.writer.confirmed = d.plan.Stop
}

func (d *dirState) hasLosses() bool { return len(d.losses()) > 0 && d.recoverable() }

// losses returns the ranges that recovery would record as lost: d.plan.Lost, and the records from d.plan.Stop on.
func (d *dirState) losses() []journal.Range {
	lost := slices.Clone(d.plan.Lost)
	if d.plan.Next > d.plan.Stop {
		lost = append(lost, journal.Range{From: d.plan.Stop, To: d.plan.Next})
	}
	return lost
}

// acceptLosses marks the records that recovery would lose as lost, and forgets the damaged files. It changes only
// memory; a writer does the same on disk with setBadAside and nameLoss.
func (d *dirState) acceptLosses() {
	now := time.Now().UTC()
	for _, l := range d.losses() {
		d.drops = d.drops.Add(metafile.Drop{From: l.From, To: l.To, Reason: metafile.ReasonLoss, At: now})
	}
	d.bad, d.lostUpTo = nil, d.plan.Next
}

// writerMayHaveLeft reports whether the writer may have died, so that the reader must scan the directory again. The
// cursors page does not change when a writer dies.
func (r *Reader) writerMayHaveLeft() bool {
	watch := &r.writer
	if r.info.Durability == Replicated {
		return false
	}
	if watch.presence == writerMarked {
		return r.findMark(r.state) != writerMarked
	}
	withheld := r.info.Durability == Commit && r.reached > r.end
	if !withheld || watch.hopeless || watch.presence == writerUnknown {
		return false
	}
	if watch.waitingAt != r.state {
		watch.waitingAt, watch.waitingSince = r.state, time.Now()
	}
	return time.Since(watch.waitingSince) >= lookAgainAfter
}

// outlived reports whether the writer is gone and the cursors page (state) is unchanged since the reader last read it.
// If so, the reader trusts its scan over the page, because the writer may have died before announcing its last records.
func (r *Reader) outlived(state cursorState) bool {
	return r.writer.presence == writerGone && state == r.state && r.info.Durability != Replicated
}
