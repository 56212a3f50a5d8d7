package stream

import (
	"fmt"
	"time"
)

// After a power loss, the cursors page may be older than the acknowledged records. A reader that cannot confirm those
// records on the storage device must not show them, and must not pass the rest off as the whole stream either.

// Unconfirmed returns the end of the reader's last snapshot, and how many more records the next recovery may keep. The
// count is 0 unless the writer seems to be gone and the reader cannot tell whether the extra records are durable.
func (r *Reader) Unconfirmed() (end Seq, records uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return Seq(r.end), r.unconfirmedLocked()
}

func (r *Reader) unconfirmedLocked() uint64 {
	mayBeGone := r.writer.presence == writerGone || r.writer.presence == writerUnknown
	if !mayBeGone || r.info.Durability != Commit {
		return 0
	}
	return max(r.reached, r.end) - r.end
}

// Unconfirmed returns ErrUnconfirmed if acknowledged records may follow the snapshot's end, and otherwise nil. Only a
// reader with the bound Confirmed or Durable takes such a snapshot.
func (n *Snapshot) Unconfirmed() error { return n.unconfirmed }

// judgedSnapshot takes a snapshot, and sets its error of unconfirmed records. Where the system cannot report whether
// the writer is alive, a live writer proves that by ending its sync, so the first snapshot may wait for that.
func (r *Reader) judgedSnapshot() (*Snapshot, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	first, deadline := r.state, time.Now().Add(lookAgainAfter)
	for {
		snap, err := r.snapshotLocked()
		if err != nil {
			return nil, err
		}
		records, isGone := r.unconfirmedLocked(), r.writer.presence == writerGone
		if records == 0 || r.state != first {
			r.writer.caughtUp = true
		}
		if records == 0 || (r.writer.caughtUp && !isGone) {
			return snap, nil
		}
		if isGone || r.writer.waited || time.Now().After(deadline) {
			r.writer.waited = true
			snap.unconfirmed = fmt.Errorf("%w: the writer of %s has stopped, and this reader cannot confirm the records "+
				"[%d, %d); start the writer, or run ledgerctl seal %[2]s", ErrUnconfirmed, r.dir, r.end, r.end+records)
			return snap, nil
		}
		_ = snap.Close() // fails only the second time
		r.mu.Unlock()
		time.Sleep(time.Millisecond)
		r.mu.Lock()
	}
}
