package stream

import (
	"errors"
	"slices"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/metafile"
)

// This file lets a Reader without a writer show what recovery will keep. That differs from what the last writer has
// announced in two ways:
//
//  1. The journals may have whole batches beyond the durable cursor. Recovery keeps them, and after a power loss they
//     may have been acknowledged.
//  2. A power loss may have taken records of a Sealed or Os stream. Recovery records them as lost.
//
// The reader takes no lock, so a writer may start at any moment. That is safe, because the reader shows a batch of a
// Commit stream only when it has found it on the device, and every recovery keeps such a batch. All of this runs under
// the reader's mu.

// A presence is what a reader knows of the writer whose session the cursors page describes.
type presence int

const (
	writerUnknown  presence = iota // the system does not tell
	writerMarked                   // it is alive, and its end will show
	writerUnmarked                 // there is no mark, but a writer of release 8 or earlier sets none
	writerActive                   // it has no mark, but has changed the stream during the scan
	writerGone
)

// A writerWatch is what a reader has found out about the writer at the last scan.
type writerWatch struct {
	presence  presence
	confirmed uint64 // the records below were found on the device
	hopeless  bool   // the system cannot confirm any

	// Since when the page has been in this state, with records that the reader could not show.
	waitingAt    cursorState
	waitingSince time.Time
}

// lookAgainAfter is how long records may stay unannounced before a reader looks for a writer without a mark again,
// or repeats a confirmation that has failed.
const lookAgainAfter = time.Second

// sameSession reports whether no writer has started between two states of the page.
func (s cursorState) sameSession(other cursorState) bool {
	return s.page == other.page && s.cursor.Generation == other.cursor.Generation
}

// findMark looks for the mark of a writer, after the page was found in state. A writer sets its mark before it
// writes its session into the page.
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

// scanAsRecovered is scanSteadily, after the page was found in state. Without a writer, the result describes the
// stream as recovery will leave it.
func (r *Reader) scanAsRecovered(state cursorState, valid bool) (d *dirState, damaged bool, err error) {
	watch := &r.writer
	if valid && !state.sameSession(r.state) {
		watch.confirmed = 0 // the page says more, or the directory was replaced
	}
	found := r.findMark(state) // first: a writer that dies during the scan may have added to what it found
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
		case now != state, d.plan.Stop != stop: // what looked like a hole was a frame that was being written
			found = writerActive
		case found == writerUnmarked:
			// Or it is waiting for its sync. That is harmless: every recovery keeps what confirm finds on the device.
			found = writerGone
		}
	}
	if now, _ := r.pollCursors(); !now.sameSession(state) {
		found = writerActive // the scan may mix the files of two sessions
	}
	watch.presence = found
	if found == writerGone && r.hasUnconfirmed(d) {
		r.confirm(d)
	}
	d.plan.Watermark = max(d.plan.Watermark, min(d.plan.Stop, watch.confirmed))
	// A loss needs no certainty: the records are not there, and nothing says that they were durable.
	if (found == writerGone || found == writerUnknown) && d.hasLosses() {
		d.acceptLosses()
		damaged = false
	}
	return d, damaged, nil
}

// recoverable reports whether a writer would carry out the plan as the reader has it. A replica follows its log
// instead, and a backup, which has no journals, was complete.
func (d *dirState) recoverable() bool {
	unread := func(b badFile) bool { return b.err != nil && (!errors.Is(b.err, ErrCorrupt) || disk.FromSystem(b.err)) }
	if d.dropsErr != nil || len(d.unread) > 0 || slices.ContainsFunc(d.bad, unread) {
		return false
	}
	hasJournals := slices.Max(d.sizes[:]) >= 0
	return hasJournals && d.info.Durability != Replicated && d.refusal() == nil
}

// hasUnconfirmed reports whether recovery would keep records that are not known to be durable on a Commit stream.
func (r *Reader) hasUnconfirmed(d *dirState) bool {
	return d.info.Durability == Commit && d.plan.Stop > max(d.end(), r.writer.confirmed) &&
		!r.writer.hopeless && d.recoverable()
}

// confirm syncs the journals that have records beyond the reader's end, and compares them with the device.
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
		_ = f.Close() // it was only read
		if err != nil {
			r.writer.hopeless = errors.Is(err, errors.ErrUnsupported)
			return
		}
	}
	r.writer.confirmed = d.plan.Stop
}

// hasLosses reports whether recovery would record a loss.
func (d *dirState) hasLosses() bool { return len(d.losses()) > 0 && d.recoverable() }

// losses returns the holes, and the range of the frames after the stop.
func (d *dirState) losses() []journal.Range {
	lost := slices.Clone(d.plan.Lost)
	if d.plan.Next > d.plan.Stop {
		lost = append(lost, journal.Range{From: d.plan.Stop, To: d.plan.Next})
	}
	return lost
}

// acceptLosses does in memory what setBadAside and nameLoss do on disk.
func (d *dirState) acceptLosses() {
	now := time.Now().UTC()
	for _, l := range d.losses() {
		d.drops = d.drops.Add(metafile.Drop{From: l.From, To: l.To, Reason: metafile.ReasonLoss, At: now})
	}
	d.bad, d.lostUpTo = nil, d.plan.Next
}

// writerMayHaveLeft reports whether the reader has to scan although it has followed the page. A writer that dies
// announces nothing.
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

// outlived reports whether the last scan knows more than a page in this state, whose writer is gone.
func (r *Reader) outlived(state cursorState) bool {
	return r.writer.presence == writerGone && state == r.state && r.info.Durability != Replicated
}

// Unconfirmed returns where the reader's last snapshot has ended, and how many records the next recovery may keep
// beyond that. There are some only if the reader has found no live writer, and cannot tell whether they are durable.
func (r *Reader) Unconfirmed() (end Seq, records uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	mayBeGone := r.writer.presence == writerGone || r.writer.presence == writerUnknown
	if mayBeGone && r.info.Durability == Commit {
		records = max(r.reached, r.end) - r.end
	}
	return Seq(r.end), records
}
