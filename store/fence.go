package store

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/stream"
)

// fenceName is the producer that Rebuild takes over on a server. Instances of different releases must agree on it.
const fenceName = "(rebuild)"

// A fence sends a handle's appends through the producer fenceName, so that the server refuses them once a later
// instance of the program has taken that name over.
type fence struct {
	mu      sync.Mutex
	senders map[int]*sender // by partition
}

// takeOver fences all earlier instances, and makes the handle append through a fence of its own.
func (s *Stream) takeOver(ctx context.Context) error {
	parts, err := s.Parts(ctx)
	if err != nil {
		return err
	}
	if earlier := s.fence.Load(); earlier != nil {
		earlier.close()
	}
	f := &fence{senders: map[int]*sender{}}
	for _, part := range parts {
		// New is safe, because a fence resends no batch of an earlier instance.
		p, err := part.openSender(ctx, fenceName, ProducerOptions{Takeover: true, New: true})
		if err != nil {
			f.close()
			return err
		}
		f.senders[max(0, part.member)] = p
	}
	s.fence.Store(f)
	return nil
}

func (f *fence) close() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, p := range f.senders {
		_ = p.close() // each append has received the outcome of its own batch
	}
}

func (f *fence) append(ctx context.Context, s *Stream, index int, rows codeguard.Rows) (Appended, error) {
	p, err := f.sender(ctx, s, index)
	if err == nil {
		err = p.takeTurn(ctx)
	}
	if err != nil {
		return Appended{}, err
	}
	pending, err := p.send(ctx, rows)
	p.endTurn()
	if err != nil {
		return Appended{}, err
	}
	done, err := pending.Wait(ctx)
	if err != nil {
		return Appended{}, err
	}
	done[0].Repeated = false // a retry under the fence's own name is not the caller's
	return done[0], nil
}

// sender returns a partition's producer. A producer stops at its first failure, but a handle must continue after a
// refusal such as stream.ErrNoSpace.
func (f *fence) sender(ctx context.Context, s *Stream, index int) (*sender, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	p, known := f.senders[index]
	switch {
	case known && !p.stopped.Load():
		return p, nil
	case known:
		return f.reopen(ctx, index)
	}
	// The set has grown. A later instance would hold the earlier partitions, so this one must prove that it still does.
	for earlier := range f.senders {
		if _, err := f.reopen(ctx, earlier); err != nil {
			return nil, err
		}
	}
	return f.resume(ctx, s.restrict(index), index, 0)
}

// reopen replaces a partition's producer, if all of its batches are known to be stored or refused.
func (f *fence) reopen(ctx context.Context, index int) (*sender, error) {
	p := f.senders[index]
	failure, stored := p.close(), p.taken.Load()
	for _, final := range []error{ErrFenced, ErrFateUnknown, stream.ErrPoisoned, stream.ErrRewound} {
		if errors.Is(failure, final) {
			return nil, fmt.Errorf("%w; call Rebuild again", failure)
		}
	}
	if failure != nil {
		p.mu.Lock()
		stored = p.failedAt
		p.mu.Unlock()
	}
	return f.resume(ctx, p.s, index, p.newest+stored)
}

// resume opens a partition's producer without a takeover. Any other count of batches than newest is a later instance's.
func (f *fence) resume(ctx context.Context, part *Stream, index int, newest uint64) (*sender, error) {
	if err := part.usable(ctx); err != nil {
		return nil, err
	}
	p, err := part.openSender(ctx, fenceName, ProducerOptions{New: true})
	if err == nil && p.newest != newest {
		err = errors.Join(ErrProducerBusy, p.close())
	}
	if errors.Is(err, ErrProducerBusy) {
		return nil, fmt.Errorf("%w: another instance has rebuilt its state from %s", ErrFenced, part.Name())
	}
	if err != nil {
		return nil, err
	}
	f.senders[index] = p
	return p, nil
}
