package stream

import (
	"io"
	"sync"
	"sync/atomic"
)

// attachments are the optional services that an opener gives to a writer: see OpenOptions. The engine starts and closes
// them, and knows them only by their interfaces.
type attachments struct {
	control io.Closer // answers requests for maintenance; nil without
	tier    tierAttachment
	signer  signerAttachment
}

// A tierAttachment has the Tier of an open stream.
type tierAttachment struct {
	open    func(s *Stream, last Tier) (Tier, error)
	current atomic.Pointer[Tier]
	last    atomic.Pointer[Tier] // of earlier settings; its successor continues the counters
}

// A signerAttachment has the Evidence of an open stream.
type signerAttachment struct {
	open     func(s *Stream, signed func(), failed func(error)) (Evidence, error)
	current  atomic.Pointer[Evidence]
	stopping sync.Mutex
	starting sync.Mutex // also guards ended
	ended    bool
}

// start begins to work for a tiered stream, where the opener wants that.
func (a *tierAttachment) start(s *Stream) {
	if a.open == nil || s.Info().Tier == "" {
		return
	}
	var last Tier
	if t := a.last.Load(); t != nil {
		last = *t
	}
	t, err := a.open(s, last)
	if err != nil {
		s.emit(Event{Kind: EventNoTier, Err: err})
		return
	}
	a.current.Store(&t)
}

// stop ends what start began. mu must not be held: the Tier calls the stream.
func (a *tierAttachment) stop() {
	if t := a.current.Swap(nil); t != nil {
		_ = (*t).Close() // what it didn't upload is uploaded the next time
		a.last.Store(t)
	}
}

func (a *signerAttachment) start(s *Stream) {
	a.starting.Lock()
	defer a.starting.Unlock()
	if a.ended || a.open == nil || s.replica || !s.Info().Evidence {
		return
	}
	own := s.As("")
	signed := func() { own.retainer.applyUnasked(own, unlinkAtOnce) }
	failed := func(err error) { own.emit(Event{Kind: EventEvidence, Err: err}) }
	e, err := a.open(own, signed, failed)
	if err != nil {
		s.emit(Event{Kind: EventEvidence, Err: err})
		return
	}
	a.current.Store(&e)
}

// stop stops the signer, and keeps a concurrent Alter from starting it again. The caller must not hold mu.
func (a *signerAttachment) stop(s *Stream) {
	a.starting.Lock()
	a.ended = true
	a.starting.Unlock()
	a.stopping.Lock()
	defer a.stopping.Unlock()
	if e := a.current.Load(); e != nil {
		if err := (*e).Close(); err != nil { // not fatal: the records are safe, and the next writer signs them
			s.emit(Event{Kind: EventEvidence, Err: err})
		}
		a.current.Store(nil)
	}
}
