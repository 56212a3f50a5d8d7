package client

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// electionTries bounds the delay before the next node of a cluster is asked: it grows to about
// 80 ms, as there may be a leader any moment.
const electionTries = 3

// run brings the appends to the server again after a link broke or the server could not
// take them, until the Client is closed.
func (s *wireStream) run() {
	a, ctx := &s.appends, s.ctx
	for {
		select {
		case <-s.wake:
		case <-ctx.Done():
			s.abandon(ErrClosed)
			return
		}
		for {
			a.mu.Lock()
			if a.fail != nil {
				a.mu.Unlock()
				s.abandon(a.fail)
				break
			}
			idle := len(a.queue) == 0 || a.link != nil && !a.pause && !a.awaitsCodes()
			try, paused := a.tries, a.pause
			if idle {
				a.mu.Unlock()
				break
			}
			a.tries++
			l, moved := a.link, a.moved
			a.moved = nil
			a.mu.Unlock()
			s.renewProducer()
			if moved != nil && l != nil {
				s.client.leave(l, moved)
				paused, try = false, min(try, electionTries) // the first time the leader may be known
			}
			if (paused || try > 0) && pause(ctx, try) != nil {
				break
			}
			if err := s.restore(ctx); err != nil {
				s.abandon(err)
				break
			}
		}
	}
}

// restore sends what is unanswered over a link that works. It returns an error where
// trying again is in vain.
func (s *wireStream) restore(ctx context.Context) error {
	l, err := s.client.live(ctx)
	var handle uint32
	if err == nil {
		handle, err = s.handle(ctx, l)
	}
	if err == nil {
		err = s.verifyCodes(ctx, l)
	}
	if final, ok := errors.AsType[finalError](err); ok {
		return final.error
	}
	if err != nil {
		if l != nil && s.elsewhere(l, err) {
			return nil
		}
		if l != nil && errors.Is(err, wire.ErrStale) { // reads can't go on there; one that leads takes both
			l.fail(err)
			return nil
		}
		var refused *protocol.Error
		if errors.As(err, &refused) && !refused.Retry || errors.Is(err, stream.ErrStreamChanged) ||
			errors.Is(err, stream.ErrSchemaMismatch) {
			return err
		}
		return nil // the next turn tries again
	}
	s.unfit = 0
	a := &s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.link == l && !a.pause { // only codes were verified, which is no retry
		a.tries = 0
	}
	a.pause = false
	if a.link != l {
		l.mu.Lock()
		broken := l.writers == nil
		if !broken {
			l.writers[s] = true
		}
		l.mu.Unlock()
		if broken {
			return nil
		}
		a.detach() // the old link may not have reported its loss yet
		if a.overtaken() {
			return fmt.Errorf("%w: another producer has used the name meanwhile", stream.ErrProducer)
		}
		a.link, a.handle, a.next = l, handle, a.base
		a.chain++
	}
	s.send()
	l.out.Kick()
	l.relay.Relieve()
	return nil
}

// overtaken reports whether the stream has a batch number that this producer has never sent. mu must be held.
func (a *producerState) overtaken() bool {
	if a.stored < a.base {
		return false
	}
	i := a.stored - a.base
	return i >= uint64(len(a.queue)) || !a.queue[i].given
}

// abandon ends all appends with an error, and those to come.
func (s *wireStream) abandon(err error) {
	a := &s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.fail == nil {
		a.fail = err
	}
	a.detach()
	for len(a.queue) > 0 {
		s.finish(0, 0, err)
	}
}
