package stream

import (
	"cmp"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/segment"
)

// movedFiles has the bucket's copies of a snapshot's files that another process has dropped since it was taken.
type movedFiles struct {
	copies sync.Map     // of *segment.File, by the local one
	views  []RemoteView // which hold the copies; under remoteHalf.mu
}

// current returns the file from which the snapshot reads the records of f.
func (r *remoteHalf) current(f *segment.File) *segment.File {
	if moved := r.moved.Load(); moved != nil {
		if found, ok := moved.copies.Load(f); ok {
			return found.(*segment.File)
		}
	}
	return f
}

// follow makes current return the bucket's copy of f, which is gone for the given reason. It returns that reason
// if there is no such copy.
func (r *remoteHalf) follow(f *segment.File, reason error) error {
	if r.source == nil || !errors.Is(reason, ErrTiered) {
		return reason
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return ErrClosed
	}
	h := f.Header()
	view, err := r.ask(Seq(h.End())) // the snapshot's own view may be older than the upload
	if err != nil {
		return fmt.Errorf("%s has moved to the bucket: %w", f.Path(), err)
	}
	far, _, err := view.Find(Seq(h.First))
	if err != nil || far == nil || far.Header().First != h.First || far.Header().End() != h.End() {
		view.Close()
		return cmp.Or(err, reason)
	}
	r.moved.CompareAndSwap(nil, new(movedFiles))
	moved := r.moved.Load()
	moved.views = append(moved.views, view)
	moved.copies.LoadOrStore(f, far)
	return nil
}
