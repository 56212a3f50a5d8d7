package client

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/codeguard"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/wire"
)

// Dictionary codes hold for one link, because a server ends a connection whose codes may have changed. A batch that
// was encoded for an earlier link waits in its queue until its codes are verified on the current one.

// CodesEpoch implements codeguard.Source. Once a link is broken, the epoch is that of the next.
func (s source) CodesEpoch() (epoch uint64, locked bool) {
	c := s.d.client
	c.mu.Lock()
	l := c.link
	c.mu.Unlock()
	if l.broken() {
		return l.epoch + 1, false
	}
	return l.epoch, false
}

// codesHold reports whether the batch may be sent over a link. appends.mu must be held.
func (p *Pending) codesHold(l *link) bool { return p.verifiedOn == l || p.guard.Holds(l.epoch) }

// awaitsCodes reports whether the next batch needs verifyCodes. mu must be held.
func (a *appends) awaitsCodes() bool {
	return a.link != nil && a.sent < len(a.queue) && !a.queue[a.sent].codesHold(a.link)
}

// verifyCodes verifies the queued batches for a link, and refuses those that fail. It returns the error instead if
// later batches depend on such a batch, or if another attempt may succeed.
func (s *Stream) verifyCodes(ctx context.Context, l *link) error {
	a := &s.appends
	a.mu.Lock()
	queue := slices.Clone(a.queue)
	a.mu.Unlock()
	for _, p := range queue {
		a.mu.Lock()
		rows, holds := p.rows, p.codesHold(l)
		a.mu.Unlock()
		if holds || rows == nil {
			continue
		}
		err := p.guard.Verify(ctx, l.epoch, rows, s.Learn)
		if l.broken() { // another link may have answered
			return errLost
		}
		if err := s.settleCodes(p, l, err); err != nil {
			return err
		}
	}
	return nil
}

// settleCodes applies the outcome of one batch's verification.
func (s *Stream) settleCodes(p *Pending, l *link, outcome error) error {
	a := &s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	refusal, _ := errors.AsType[*wire.Error](outcome)
	switch i := slices.Index(a.queue, p); {
	case outcome == nil:
		p.verifiedOn = l
	case i < 0: // it was withdrawn
	case errors.Is(outcome, ErrFateUnknown), refusal != nil && refusal.Retry:
		return errLost
	case s.ordered || p.unknown || i < a.sent:
		return finalError{outcome}
	default:
		s.refused(i, outcome)
	}
	return nil
}

// verifyCodes verifies the rows of a call, before each attempt to send it.
func (p *part) verifyCodes(ctx context.Context, l *link, rows []byte) error {
	intern := func(ctx context.Context, field string, texts ...string) (codes []uint64, err error) {
		r := p.address(wirecall.Request{Op: wirecall.OpIntern.Name, Field: field}, 0)
		for _, text := range texts {
			r.Entries = append(r.Entries, dictionary.Entry{Text: text})
		}
		err = l.invoke(ctx, r, into(&codes))
		return codes, err
	}
	return codeguard.From(ctx, p.d.schema).Verify(ctx, l.epoch, rows, intern)
}
