package host

import (
	"context"
	"fmt"
	"sync"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// producerNames has the session that holds each producer of a member.
type producerNames struct {
	mu      sync.RWMutex // held for reading during a numbered append, so that none overlaps a takeover
	holders map[stream.ProducerID]*heldSession
}

// A heldWriter is the Writer of a member. It keeps the producers of this process apart, as a server does
// for its connections.
type heldWriter struct {
	*DirWriter
	names  *producerNames
	guards *Guards
}

// A heldSession is the Session of a heldWriter.
type heldSession struct {
	Session
	names   *producerNames
	options SessionOptions
}

func (w *heldWriter) OpenSession(ctx context.Context, o SessionOptions) (Session, error) {
	w.names.mu.Lock()
	defer w.names.mu.Unlock()
	s := &heldSession{names: w.names, options: o}
	if rival := w.names.holders[o.Producer]; rival != nil {
		o.Rival = &rival.options
	}
	var err error
	if s.Session, err = w.DirWriter.OpenSession(ctx, o); err != nil {
		return nil, err
	}
	if w.names.holders == nil {
		w.names.holders = make(map[stream.ProducerID]*heldSession)
	}
	w.names.holders[o.Producer] = s
	return s, nil
}

func (w *heldWriter) Append(ctx context.Context, rows []byte, o stream.AppendOptions) (store.Appended, error) {
	if o.Number > 0 {
		w.names.mu.RLock()
		defer w.names.mu.RUnlock()
		if w.names.holders[o.Producer] != nil {
			return store.Appended{}, fmt.Errorf("%w: %x on %s", store.ErrProducerBusy, o.Producer, w.Owners.Name)
		}
	}
	return w.DirWriter.Append(ctx, rows, o)
}

func (w *heldWriter) AppendChain(ctx context.Context, session Session, chain []Batch) {
	if session == nil {
		w.DirWriter.AppendChain(ctx, nil, chain)
		return
	}
	s := session.(*heldSession)
	w.names.mu.RLock()
	defer w.names.mu.RUnlock()
	if w.names.holders[s.options.Producer] != s {
		chain[0].Err = fmt.Errorf("%w: %x on %s", store.ErrFenced, s.options.Producer, w.Owners.Name)
		return
	}
	w.DirWriter.AppendChain(ctx, s.Session, chain)
}

func (s *heldSession) Close() {
	s.names.mu.Lock()
	defer s.names.mu.Unlock()
	if s.names.holders[s.options.Producer] == s {
		delete(s.names.holders, s.options.Producer)
	}
	s.Session.Close()
}
