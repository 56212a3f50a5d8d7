package abi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// An openReader turns a loop over steps into calls. iter.Pull would end the process when another thread calls, so the
// loop runs in a goroutine. Its body hands a step over and waits. The step stays valid meanwhile, so calls copy
// straight from it, and a consumer commits it only when a call asks for the next.
type openReader struct {
	node
	stream     *openStream
	steps      iter.Seq2[store.Records, error]
	reverse    bool
	follows    bool
	isConsumer bool
	consumer   string

	arrived chan step // closed when the loop has ended
	resume  chan bool // the result of the loop's body

	mu       sync.Mutex // held during a call; it guards the rest
	state    loopState
	step     step
	taken    int          // rows of the step that were delivered
	cursor   store.Cursor // after the last step that was delivered whole
	final    error        // what each further call returns
	decoding decodeCache
	ahead    *decodeJob // the next rows of the step, if they have needed the server
}

type step struct {
	store.Records
	err error // is reported before the records
}

type loopState int

const (
	unstarted loopState = iota
	running             // it will send a step, or end
	waiting             // in its body, with the reader's step
	ended
)

var (
	errEnd     = errors.New("the reader has ended")
	errNothing = fmt.Errorf("ledger: no record has arrived: %w", context.DeadlineExceeded)
)

func newReader(s *openStream) *openReader {
	return &openReader{node: s.newNode(), stream: s, arrived: make(chan step, 1), resume: make(chan bool, 1)}
}

func (*openReader) kind() string { return "reader" }

func (r *openReader) timeoutOrForever() time.Duration {
	if r.timeout == 0 {
		return -1
	}
	return r.timeout
}

func (r *openReader) loop() {
	defer close(r.arrived)
	defer func() {
		if p := recover(); p != nil {
			r.arrived <- step{err: Recovered(p)}
		}
	}()
	for records, err := range r.steps {
		r.arrived <- step{records, err}
		if !<-r.resume {
			return
		}
	}
}

// fetch gives up the present step and waits for the next. After a timeout, the next call continues to wait for it.
func (r *openReader) fetch(timeout time.Duration) error {
	switch r.state {
	case unstarted:
		go r.loop()
	case waiting:
		r.resume <- true
	}
	r.state, r.step, r.taken = running, step{}, 0
	if timeout == 0 {
		select {
		case next, more := <-r.arrived:
			r.accept(next, more)
			return nil
		default:
			return errNothing
		}
	}
	var expired <-chan time.Time
	if timeout > 0 {
		timer := time.NewTimer(timeout)
		defer timer.Stop()
		expired = timer.C
	}
	select {
	case next, more := <-r.arrived:
		r.accept(next, more)
		return nil
	case <-expired:
		return errNothing
	case <-r.ctx.Done():
		return stream.ErrClosed
	}
}

func (r *openReader) accept(next step, more bool) {
	r.state = waiting
	canContinue := errors.Is(next.err, stream.ErrDropped) || errors.Is(next.err, stream.ErrRewound)
	switch {
	case !more:
		r.state, r.final = ended, errEnd
	case next.err == nil || (canContinue && next.Cursor != nil):
		r.step = next
	default:
		r.fail(next.err)
	}
}

// fail ends the reader. The error must not have a code that promises more records.
func (r *openReader) fail(err error) {
	for _, passing := range []error{stream.ErrDropped, stream.ErrRewound, context.DeadlineExceeded} {
		if codeOf(err) == codeOf(passing) {
			err = fmt.Errorf("the reader cannot continue: %v", err)
		}
	}
	r.final = err
}

// Next implements ledger_next. partitions is nil, or has room for as many rows.
func Next(h Handle, rows Rows, partitions []uint32, timeout time.Duration) (int, error) {
	r, err := acquire(h)
	if err != nil {
		return 0, err
	}
	defer r.mu.Unlock()
	if err := r.stream.checkWidth(rows); err != nil {
		return 0, err
	}
	if len(rows.Bytes) == 0 {
		return 0, fmt.Errorf("%w: there is no room for a row", ErrArgument)
	}
	if timeout == 0 {
		r.notePoll()
	}
	n, err := r.next(rows.Bytes, partitions, timeout)
	if err == errEnd {
		return 0, nil
	}
	return n, err
}

// acquire returns a reader whose mutex the caller must unlock.
func acquire(h Handle) (*openReader, error) {
	r, err := lookup[*openReader](h)
	if err != nil {
		return nil, err
	}
	if !r.mu.TryLock() {
		return nil, errInUse
	}
	if r.ctx.Err() != nil {
		r.mu.Unlock()
		return nil, stream.ErrClosed
	}
	return r, nil
}

func (r *openReader) next(rows []byte, partitions []uint32, timeout time.Duration) (int, error) {
	var deadline time.Time // is set only if there is a wait, because the clock costs as much as a row
	for r.final == nil {
		if err := r.step.err; err != nil {
			r.step.err = nil
			r.advance(0)
			return 0, err
		}
		if r.taken < r.step.Len() {
			n, err := r.deliver(rows, partitions, timeout)
			if err == nil || err == errNothing {
				return n, err
			}
			r.fail(err)
			break
		}
		r.advance(0)
		if timeout > 0 && deadline.IsZero() {
			deadline = time.Now().Add(timeout)
		}
		if err := r.fetch(timeout); err != nil {
			return 0, err
		}
		if timeout > 0 {
			timeout = max(0, time.Until(deadline))
		}
	}
	return 0, r.final
}

func (r *openReader) deliver(rows []byte, partitions []uint32, timeout time.Duration) (int, error) {
	n, err := r.decodeWithin(rows, timeout)
	if err != nil {
		return 0, err
	}
	for i := 0; i < n && partitions != nil; i++ {
		partitions[i] = uint32(r.partitionOf(r.taken + i))
	}
	r.advance(n)
	return n, nil
}

func (r *openReader) partitionOf(row int) int {
	if r.step.Partitions == nil {
		return 0
	}
	return r.step.Partitions[row]
}

func (r *openReader) advance(rows int) {
	r.taken += rows
	if r.taken == r.step.Len() && r.step.Cursor != nil {
		r.cursor = r.step.Cursor
	}
}

// position is the cursor after the last row that was delivered. Within a step, each partition goes back to its first
// row that was not.
func (r *openReader) position() store.Cursor {
	if r.taken == 0 || r.taken == r.step.Len() {
		return r.cursor
	}
	cursor := slices.Clone(r.step.Cursor)
	moved := map[int]bool{}
	for row := r.taken; row < r.step.Len() && len(moved) < len(cursor); row++ {
		partition := r.partitionOf(row)
		if moved[partition] {
			continue
		}
		moved[partition] = true
		seq := stream.Seq(r.step.Segment.SeqAt(int(r.step.At[row])))
		if r.reverse {
			cursor[partition].End = seq + 1
		} else {
			cursor[partition].Next.Seq = seq
		}
	}
	return cursor
}

// Cursor implements ledger_cursor.
func Cursor(h Handle) (string, error) {
	r, err := acquire(h)
	if err != nil {
		return "", err
	}
	defer r.mu.Unlock()
	cursor := r.position()
	if cursor == nil {
		return "", fmt.Errorf("%w: the reader has no position before its first records", ErrArgument)
	}
	text, err := json.Marshal(cursor)
	return string(text), err
}

func (r *openReader) close() error {
	r.mu.Lock() // a waiting call has seen the context end
	defer r.mu.Unlock()
	r.stop()
	return nil
}

// stop ends the loop, whose context has ended, without accepting another step.
func (r *openReader) stop() {
	if r.state == unstarted || r.state == ended {
		return
	}
	if r.ahead != nil {
		<-r.ahead.done // it reads the step
	}
	close(r.resume)
	for range r.arrived {
	}
	r.state, r.step = ended, step{}
}
