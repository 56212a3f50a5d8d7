package stream

import (
	"cmp"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/segment"
)

// movedFiles holds the bucket's copies of local files that another process has dropped since the snapshot was taken.
type movedFiles struct {
	copies sync.Map     // maps the local *segment.File to its copy in the bucket
	views  []RemoteView // bucket views that keep the copies open; guarded by remoteHalf.mu
}

// current returns the file to read for the records of f: the bucket's copy if f has moved there, and otherwise f.
func (r *remoteHalf) current(f *segment.File) *segment.File {
	if moved := r.moved.Load(); moved != nil {
		if found, ok := moved.copies.Load(f); ok {
			return found.(*segment.File)
		}
	}
	return f
}

// follow redirects reads of the deleted file f to its copy in the bucket. If there is no copy, it returns reason, which
// is the error that says why f is gone.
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
	// Open a new view of the bucket: the snapshot's view may predate the upload.
	view, err := r.source.View(orBackground(r.ctx), Seq(h.End()))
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
