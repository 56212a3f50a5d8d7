package server

import (
	"errors"
	"os"
	"sync/atomic"
	"time"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/host"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// An entry is a stream that is being opened, is open, or is being closed. The
// registry's mu guards what changes after ready is closed.
type entry struct {
	name  string
	ready chan struct{} // closed when the open has ended: view and err are set
	view  View
	err   error
	watch watch
	syncs syncTimes

	evidence atomic.Pointer[evidence.Log] // for requests while no writer signs the stream

	id        [16]byte                  // of the stream
	versioned bool                      // its schema had several versions when it was opened
	directory os.FileInfo               // that it was opened in; nil if unknown
	inPlace   atomic.Pointer[time.Time] // when a wire handle last found it there

	owners     host.Owners
	guards     host.Guards
	layout     partition.Layout // of the set, for a partition that is open for writing
	index      int
	afterClose func() error // releases the bucket or the set's lock; may be nil

	users   int
	idle    *time.Timer   // runs while there are no users
	closing bool          // nobody gets it any more
	gone    chan struct{} // closed when the entry has left the registry
}

func (e *entry) close() (err error) {
	if c, ok := e.view.(interface{ Close() error }); ok {
		err = c.Close()
	}
	if e.afterClose != nil {
		err = errors.Join(err, e.afterClose())
	}
	return err
}

func (r *Registry) dir(name string) string { return partition.Path(r.root, name) }

// open opens an entry's stream. A failure is everybody's answer for a moment, so
// that a damaged stream isn't recovered again for each request.
func (r *Registry) open(e *entry) {
	r.slots <- struct{}{}
	view, err := r.openView(e)
	<-r.slots
	if err == nil {
		e.id, e.versioned = view.Info().ID, view.Info().History != nil
		e.directory, _ = os.Stat(r.dir(e.name))
		r.noteOpened(e)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	e.view, e.err = view, err
	close(e.ready)
	switch {
	case err == nil:
		r.log.Info("stream opened", "stream", e.name)
	case errors.Is(err, stream.ErrNotFound):
		r.forget(e)
	default:
		r.log.Error("stream not opened", "stream", e.name, "err", err)
		time.AfterFunc(failureKept, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.forget(e)
		})
	}
}

// forget takes an entry that isn't open out of the registry. mu must be held.
func (r *Registry) forget(e *entry) {
	if r.entries[e.name] == e {
		delete(r.entries, e.name)
	}
	delete(r.renewed, e)
	close(e.gone)
}

// outdated reports whether an open stream was removed or replaced: by a cluster, by another program,
// or by moving directories. If so, no new user gets it. A writer is closed, so that it acknowledges
// no more records that no client can read.
func (r *Registry) outdated(e *entry) bool {
	if r.checkIdentity(e) == nil {
		return false
	}
	if _, writes := e.view.(*stream.Stream); writes {
		r.retire(e, true)
		return true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries[e.name] == e {
		delete(r.entries, e.name)
		r.renewed[e] = true
	}
	return true
}

func (r *Registry) openView(e *entry) (View, error) {
	there, err := r.listed(e.name)
	if err != nil {
		return nil, err
	}
	if !there {
		return nil, r.notListed(e.name)
	}
	if !r.owns {
		return r.openReader(e)
	}
	e.owners.Name, e.owners.Log = e.name, r.log
	o := r.o.Stream
	o.Tier = r.tierOf(e.name)
	o.OnEvent = func(ev stream.Event) {
		if ev.Kind == stream.EventPoisoned {
			r.reopen(e)
		}
		if ev.Kind == stream.EventEvidence && o.Logger == nil {
			r.log.Error("checkpoint not signed or not anchored", "stream", e.name, "err", ev.Err)
		}
		if r.o.Stream.OnEvent != nil {
			r.o.Stream.OnEvent(ev)
		}
	}
	o.OnSync = func(took time.Duration) {
		e.syncs.observe(took)
		if r.o.Stream.OnSync != nil {
			r.o.Stream.OnSync(took)
		}
	}
	for {
		s, err := r.openWriter(e, o)
		if err == nil {
			return s, nil
		}
		if !errors.Is(err, stream.ErrLocked) || time.Since(r.began) > r.o.LockTimeout || r.isClosed() {
			return nil, err
		}
		time.Sleep(lockPoll) // another process's lock wakes nobody
	}
}

func (r *Registry) isClosed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.closed
}

// release gives back a use of an entry. The last one starts its idle time.
func (r *Registry) release(e *entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e.users--
	if e.users == 0 && e.view != nil && !e.closing && !r.closed {
		idle := r.o.IdleTimeout
		if r.renewed[e] {
			idle = 0
		}
		e.idle = time.AfterFunc(idle, func() { r.retireIdle(e) })
	}
}

// retireIdle closes a stream that has had no user for a while, unless that would interrupt its uploads.
func (r *Registry) retireIdle(e *entry) {
	if !r.uploadsWhileOpen(e) {
		r.retire(e, false)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.users == 0 && !e.closing && !r.closed {
		e.idle.Reset(r.o.IdleTimeout)
	}
}

// reopen closes a poisoned stream so that the next user opens it again: soon, but
// not each second where the disk goes on failing. Until then it can be read.
func (r *Registry) reopen(e *entry) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delay := max(reopenDelay, time.Until(r.reopened[e.name].Add(reopenPeriod)))
	r.log.Error("stream poisoned; it will be opened again", "stream", e.name, "after", delay)
	time.AfterFunc(delay, func() { r.retire(e, true) })
}

// retire closes an entry's stream, if it has no users or in spite of them, and
// takes it out of the registry.
func (r *Registry) retire(e *entry, used bool) {
	<-e.ready
	r.mu.Lock()
	if r.closed || e.closing || e.view == nil || e.users > 0 && !used {
		r.mu.Unlock()
		return
	}
	e.closing = true
	if used {
		r.reopened[e.name] = time.Now()
	}
	r.closing.Add(1)
	r.mu.Unlock()
	defer r.closing.Done()
	r.noteClosing(e)
	if err := e.close(); err != nil && !used {
		r.log.Error("stream closed", "stream", e.name, "err", err)
	} else {
		r.log.Info("stream closed", "stream", e.name)
	}
	r.family(e.name).codes.Forget()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.forget(e)
}
