package abi

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/stream"
)

var errMustAsk = errors.New("the rows need the dictionary")

// A decodeJob decodes rows for which a server must be asked. It outlasts a call that times out, so an outage between a
// step's records and its strings only delays the reader. Until it is done, the step and the cache are its own.
type decodeJob struct {
	done chan struct{}
	rows []byte // that were not delivered yet
	err  error
}

// lookup returns the context of a request for strings. A tail waits for them as it does for records.
func (r *openReader) lookup() (context.Context, context.CancelFunc) {
	if r.follows || r.isConsumer {
		return follow.Patient(r.ctx), func() {}
	}
	return r.call()
}

// decodeWithin fills rows from the rest of the step, and returns their number or errNothing.
func (r *openReader) decodeWithin(rows []byte, timeout time.Duration) (int, error) {
	if r.ahead == nil {
		n, err := r.decodeSome(rows, !r.stream.remote)
		if err != errMustAsk {
			return n, err
		}
		r.ahead = &decodeJob{done: make(chan struct{}), rows: make([]byte, n*r.stream.width)}
		go r.ahead.run(r)
	}
	job := r.ahead
	if !job.await(timeout) {
		return 0, errNothing
	}
	if r.ctx.Err() != nil {
		return 0, stream.ErrClosed
	}
	if job.err != nil {
		return 0, job.err
	}
	size := copy(rows, job.rows)
	job.rows = job.rows[size:]
	if len(job.rows) == 0 {
		r.ahead = nil
	}
	return size / r.stream.width, nil
}

func (r *openReader) decodeSome(rows []byte, mayAsk bool) (int, error) {
	part := r.step.Records
	n := min(part.Len()-r.taken, len(rows)/r.stream.width)
	part.At = part.At[r.taken : r.taken+n]
	err := r.decode(part, rows, mayAsk)
	// The rows before one that cannot be read come first, so that the host loses none by continuing after it.
	for n > 1 && errors.As(err, new(recordError)) {
		n /= 2
		part.At = part.At[:n]
		err = r.decode(part, rows, mayAsk)
	}
	return n, err
}

func (j *decodeJob) run(r *openReader) {
	defer close(j.done)
	defer func() {
		if p := recover(); p != nil {
			j.err = Recovered(p)
		}
	}()
	n, err := r.decodeSome(j.rows, true)
	j.rows, j.err = j.rows[:n*r.stream.width], err
}

// await reports whether the job is done within a timeout, which is none if it is negative.
func (j *decodeJob) await(timeout time.Duration) bool {
	var expired <-chan time.Time
	if timeout >= 0 {
		expired = time.After(timeout)
	}
	select {
	case <-j.done:
	case <-expired:
	}
	select { // both may have been ready
	case <-j.done:
		return true
	default:
		return false
	}
}
