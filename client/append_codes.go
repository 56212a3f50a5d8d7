package client

import (
	"context"
	"errors"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
)

// Dictionary codes hold for one link, because a server ends a connection whose codes may have changed. A batch that
// was encoded for an earlier link waits in its queue until its codes are verified on the current one.

// CodesEpoch implements codeguard.Source. Once a link is broken, the epoch is that of the next.
func (s source) CodesEpoch() (epoch uint64, locked bool) {
	l := s.d.client.latest.Load()
	if l.broken() {
		return l.epoch + 1, false
	}
	return l.epoch, false
}

// SettlesCodes tells codeguard.NewMemory that queued batches may have provisional codes.
func (source) SettlesCodes() {}

// codesHold reports whether the batch may be sent over a link. appends.mu must be held.
func (p *batch) codesHold(l *link) bool { return p.verifiedOn == l || p.guard.Holds(l.epoch) }

// awaitsCodes reports whether the next batch needs verifyCodes. mu must be held.
func (a *appends) awaitsCodes() bool {
	return a.link != nil && a.sent < len(a.queue) && !a.queue[a.sent].codesHold(a.link)
}

// verifyCodes verifies the queued batches for a link, and refuses those that fail. It returns the error instead if
// later batches depend on such a batch, or if another attempt may succeed.
func (s *wireStream) verifyCodes(ctx context.Context, l *link) error {
	for _, b := range s.appends.unverified(l) {
		var err error
		b.rows, b.guard, err = b.guard.Settle(ctx, l.epoch, b.rows, s.learn)
		if l.broken() { // another link may have answered
			return errLost
		}
		if err := s.settleCodes(&b, l, err); err != nil {
			return err
		}
	}
	return nil
}

// unverified returns copies of the batches that verifyCodes must look at, which it does without mu.
func (a *appends) unverified(l *link) (copies []batch) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.unbundle()
	for _, b := range a.queue {
		if b.codesHold(l) {
			continue
		}
		own := *b
		if b.frame == nil { // the memory may go to another batch
			own.rows = slices.Clone(b.rows)
		}
		copies = append(copies, own)
	}
	return copies
}

// settleCodes applies the outcome of one batch's verification.
func (s *wireStream) settleCodes(verified *batch, l *link, outcome error) error {
	a := &s.appends
	a.mu.Lock()
	defer a.mu.Unlock()
	refusal, _ := errors.AsType[*protocol.Error](outcome)
	switch i := a.indexOf(verified.pending); {
	case i < 0: // it was withdrawn
	case outcome == nil:
		b := a.queue[i]
		if b.guard != verified.guard { // its codes were provisional, so no link has had the rows
			copy(b.rows, verified.rows)
		}
		b.guard, b.verifiedOn = verified.guard, l
	case errors.Is(outcome, ErrFateUnknown), refusal != nil && refusal.Retry:
		return errLost
	case s.ordered || a.queue[i].unknown || i < a.sent:
		return finalError{outcome}
	default:
		s.refused(i, outcome)
	}
	return nil
}

// verifyCodes verifies the rows of a call, before each attempt to send it.
func (p *part) verifyCodes(ctx context.Context, l *link, rows codeguard.Rows) error {
	intern := func(ctx context.Context, field string, texts ...string) (codes []uint64, err error) {
		r := p.address(wirecall.Request{Op: wirecall.OpIntern.Name, Field: field}, 0)
		for _, text := range texts {
			r.Entries = append(r.Entries, dictionary.Entry{Text: text})
		}
		err = l.invoke(ctx, r, into(&codes))
		return codes, err
	}
	return rows.Guard.Verify(ctx, l.epoch, rows.Bytes, intern)
}
