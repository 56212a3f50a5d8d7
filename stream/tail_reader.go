package stream

import (
	"context"
	"iter"
	"time"
)

// A tail that the writer cannot wake polls the cursors page, with exponential backoff. Each poll wakes a processor, and
// 200 polls a second use a few percent of a core.
const (
	pollMin   = 50 * time.Microsecond
	pollMax   = 5 * time.Millisecond
	pollIdle  = 20 * time.Millisecond // the longest delay, reached after pollShare*pollIdle without records
	pollShare = 64
)

// nextPoll returns the delay before the next poll, given the previous delay and the time since the last record.
func nextPoll(wait, quiet time.Duration) time.Duration {
	return min(2*wait, max(pollMax, min(quiet/pollShare, pollIdle)))
}

// Tail is like Stream.Tail, but follows a writer in another process. It continues across rolls, restarts and crashes.
//
// On Linux the tail sleeps until the writer wakes it. To ask for that, it sets one bit in the stream's file "cursors".
// If the tail has no permission to write that file, or the writer cannot wake it, the tail polls: after about a
// millisecond while records arrive, and at least every 20 ms. See also ReadOptions.Spin.
//
// If sequence numbers that Tail has already yielded are reused, as after a restore or after a power loss on a Sealed or
// Os stream, it yields a *RewoundError. The loop may then continue with the new records.
func (r *Reader) Tail(ctx context.Context, from Seq) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { r.tail(ctx, Position{Seq: from}, false, yield) }
}

// Resume is like Tail, but starts at a saved position. If the position is no longer valid, the first iteration yields
// the error of Snapshot.Check. After a *RewoundError, the loop may continue from the error's To.
func (r *Reader) Resume(ctx context.Context, p Position) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { r.tail(ctx, p, true, yield) }
}

// A readerTail is the state of one Reader.Tail loop. It keeps its own copy of the last state of the cursors page,
// because other users of the Reader advance the Reader's copy.
type readerTail struct {
	tailState
	r     *Reader
	spin  bool
	probe pageProbe // waits for the writer's wakeup; without a sharedPage, the tail polls
	scans uint64    // the Reader's scan count at the tail's last snapshot

	pause    time.Duration // the delay before the next poll
	progress time.Time     // when a snapshot last had records
}

// tail yields records, starting at the given position. If known is false, only the position's Seq is set, so the
// position is not checked for a rollback.
func (r *Reader) tail(ctx context.Context, at Position, known bool, yield func(Batch, error) bool) {
	t := &readerTail{ctx: ctx, yield: yield, at: at, r: r, spin: beginSpin(r.o.Spin || r.spin),
		probe: pageProbe{ctx: ctx, id: r.gone.id, recheck: r.recheck}, pause: pollMin, progress: time.Now()}
	if t.spin {
		defer endSpin()
	}
	defer t.usePage(nil)
	stop := context.AfterFunc(ctx, r.interrupt)
	defer stop()
	for ; ; known = true {
		snap, err := t.snapshot()
		if err != nil {
			yield(Batch{}, err)
			return
		}
		from := t.at.Seq
		if !t.read(snap, known) {
			return
		}
		if t.at.Seq > from {
			t.pause, t.progress = pollMin, time.Now()
		}
		if !t.followPage() {
			return
		}
		if err := ctx.Err(); err != nil {
			yield(Batch{}, err)
			return
		}
	}
}

// snapshot is like Reader.Snapshot, but also records the state of the cursors page and the mapping to wait on.
func (t *readerTail) snapshot() (*Snapshot, error) {
	r := t.r
	r.mu.Lock()
	defer r.mu.Unlock()
	r.makeRoom() // allocate now, so that the first new record is not delayed
	snap, err := r.snapshotLocked()
	if err != nil {
		return nil, err
	}
	t.probe.seen, t.scans = r.state, r.scans
	if r.seen {
		t.usePage(r.page.share(r.fsys, r.pagePath, r.state))
	} else {
		t.usePage(nil)
	}
	return snap, nil
}

func (t *readerTail) usePage(p *sharedPage) {
	if p != nil {
		p.refs.Add(1)
	}
	if old := t.probe.sharedPage; old != nil {
		old.release()
	}
	t.probe.sharedPage = p
}

// followPage waits for records and yields them, until the context ends or something happens that needs a
// snapshot. It reports whether the loop continues.
func (t *readerTail) followPage() (goOn bool) {
	for t.probe.sharedPage != nil {
		changed, err := t.probe.await(t.spin)
		if err != nil {
			break
		}
		if !changed {
			// The mapping would not show that the cursors file has been replaced, so check the file itself.
			if !t.idle() {
				return true
			}
			continue
		}
		end, ok := t.r.advance(t.probe.seen)
		if !ok {
			return true
		}
		if done, goOn := t.readRecent(&t.r.versions, end); !done || !goOn {
			return goOn
		}
	}
	t.poll()
	return true
}

// poll returns when the page has changed or the context has ended.
func (t *readerTail) poll() {
	if t.spin && t.idle() { // spin only if the page is readable and unchanged
		for t.ctx.Err() == nil && t.idle() {
		}
		return
	}
	timer := time.NewTimer(t.pause)
	defer timer.Stop()
	for {
		select {
		case <-t.ctx.Done():
			return
		case <-timer.C:
		}
		t.pause = nextPoll(t.pause, time.Since(t.progress))
		if !t.idle() {
			return
		}
		timer.Reset(t.pause)
	}
}

// advance reads the WAL as far as the given state announces, and returns the sequence number after the last record. ok
// is false if a directory scan is needed.
func (r *Reader) advance(now cursorState) (end Seq, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done || !r.seen || !r.readOn(now) {
		return 0, false
	}
	return Seq(r.until()), true
}

// idle reports whether the tail has nothing new to read. It is false if the directory was scanned since the tail's
// snapshot, or needs a scan. After the writer dies, a scan can find more records than the cursors page announces.
func (t *readerTail) idle() bool {
	r := t.r
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done || !r.seen || r.scans != t.scans {
		return false
	}
	b, err := r.page.readIdle(r.fsys, r.pagePath)
	if err != nil {
		return false
	}
	now, err := decodeState(b, r.gone.id, r.page.id)
	return err == nil && now == t.probe.seen && !r.writerMayHaveLeft()
}

// interrupt wakes the reader's sleeping tails, so that they check whether their contexts have ended.
func (r *Reader) interrupt() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := r.page.shared; p != nil {
		p.interrupt()
	}
}
