package stream

import (
	"context"
	"iter"
	"time"
)

// How a tail waits that the writer cannot wake: it polls the cursors page, less and less often. Each poll wakes a
// processor, which 200 times a second takes some percent of it.
const (
	pollMin   = 50 * time.Microsecond
	pollMax   = 5 * time.Millisecond
	pollIdle  = 20 * time.Millisecond // after a pause of pollShare times that
	pollShare = 64
)

// nextPoll returns how long to wait after a poll that came after wait and found nothing; quiet is
// how long nothing has come.
func nextPoll(wait, quiet time.Duration) time.Duration {
	return min(2*wait, max(pollMax, min(quiet/pollShare, pollIdle)))
}

// Tail is Stream.Tail alongside a writer in another process, over its rolls, its restarts and its death.
//
// On Linux the tail sleeps until the writer wakes it. To ask for that, it sets one bit in the stream's file
// "cursors". If it may not write that file, or the writer cannot wake it, it polls: after about a millisecond while
// records arrive, and at least every 20 ms. See also ReadOptions.Spin.
//
// Where numbers that it has passed are given to other records, as after a power loss
// on a Sealed or Os stream, or a restore, it yields a *RewoundError, after which the
// loop may go on with the records that are there now.
func (r *Reader) Tail(ctx context.Context, from Seq) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { r.tail(ctx, Position{Seq: from}, false, yield) }
}

// Resume is Tail from a position that was kept. If the stream can't go on there, the
// first pair has the error of Snapshot.Check; after a *RewoundError the loop may go on,
// at its To.
func (r *Reader) Resume(ctx context.Context, p Position) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) { r.tail(ctx, p, true, yield) }
}

// A readerTail is a tail of a Reader. It remembers the state of the cursors page that it has read up to, because
// other users of the reader move the reader's own.
type readerTail struct {
	tailState
	r     *Reader
	spin  bool
	probe pageProbe // without a sharedPage, the tail polls
	scans uint64    // of the reader, at the tail's last snapshot

	pause    time.Duration // before the next poll
	progress time.Time     // when a snapshot last had records
}

// tail yields records from at on. Of a position that isn't known to be one of this
// stream only the number counts.
func (r *Reader) tail(ctx context.Context, at Position, known bool, yield func(Batch, error) bool) {
	t := &readerTail{tailState: tailState{ctx: ctx, yield: yield, at: at}, r: r, spin: beginSpin(ctx, r.o),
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

// snapshot is Reader.Snapshot that also notes the state of the page, and the page to wait on.
func (t *readerTail) snapshot() (*Snapshot, error) {
	r := t.r
	r.mu.Lock()
	defer r.mu.Unlock()
	r.makeRoom() // now, so that the first record does not wait for it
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
			// The mapping does not show that another file has the page's name.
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
	if t.spin && t.idle() { // a page that cannot be read is not worth spinning on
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

// advance reads the journal up to a state of the page, and returns where a snapshot would end then. It reports
// false if that takes a scan.
func (r *Reader) advance(now cursorState) (end Seq, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done || !r.seen || !r.readOn(now) {
		return 0, false
	}
	return Seq(r.until()), true
}

// idle reports whether the cursors page is still in the state that the tail has seen. A scan can find more than the
// page says, if the writer has died.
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

// interrupt wakes the reader's sleeping tails, so that they look at their contexts.
func (r *Reader) interrupt() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if p := r.page.shared; p != nil {
		p.interrupt()
	}
}
