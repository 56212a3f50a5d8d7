// Package ctxio reads what may keep a reader waiting, such as a pipe, until a context
// ends, and loses nothing that was there by then.
package ctxio

import (
	"context"
	"io"
	"io/fs"
	"sync"
)

// drainMax is how much is read after the context has ended, bytes: what comes after
// more than a pipe holds was written later.
const drainMax = 1 << 20

// A Reader reads a source until its context ends. What the source has by then is still
// read; after it the error is the context's. Close may interrupt a Read.
type Reader struct {
	mu      sync.Mutex
	cancel  context.CancelFunc
	ctx     context.Context
	opening chan opened // has room for one
	src     io.ReadCloser
	wait    func() error // returns when the source can be read, or ctx has ended; nil if the system can't tell
	stop    func()       // ends the use of wait
	drained int          // bytes read since ctx ended
	err     error        // of all further reads
}

// opened is what opening a source returned.
type opened struct {
	src io.ReadCloser
	err error
}

// NewReader opens a source, which may wait as well, and reads it. Where the system
// can't report whether a source has something, as for what isn't a file, a read that is
// under way when the context ends is given up, and what it returns later is lost.
func NewReader(ctx context.Context, open func() (io.ReadCloser, error)) *Reader {
	ctx, cancel := context.WithCancel(ctx)
	r := &Reader{ctx: ctx, cancel: cancel, opening: make(chan opened, 1)}
	go func() {
		src, err := open()
		r.opening <- opened{src, err}
	}()
	return r
}

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err != nil {
		return 0, r.err
	}
	if r.src == nil {
		select {
		case o := <-r.opening:
			if r.err = o.err; r.err != nil {
				return 0, r.err
			}
			r.begin(o.src)
		case <-r.ctx.Done():
			return 0, r.ctx.Err()
		}
	}
	if r.wait != nil {
		if r.err = r.wait(); r.err != nil {
			return 0, r.err
		}
	}
	n, err := r.src.Read(p)
	if r.err = err; err == nil && r.ctx.Err() != nil {
		if r.drained += n; r.drained > drainMax {
			r.err = r.ctx.Err()
		}
	}
	return n, err
}

func (r *Reader) begin(src io.ReadCloser) {
	r.src = src
	if r.wait, r.stop = waiter(r.ctx, src); r.wait == nil {
		r.src = newPieces(r.ctx, src)
	}
}

// Close lets the source go, as soon as it is no longer waited for.
func (r *Reader) Close() error {
	r.cancel()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err == fs.ErrClosed {
		return nil
	}
	r.err = fs.ErrClosed
	if r.src == nil {
		go func() {
			if o := <-r.opening; o.err == nil {
				_ = o.src.Close()
			}
		}()
		return nil
	}
	if r.stop != nil {
		r.stop()
	}
	return r.src.Close()
}
