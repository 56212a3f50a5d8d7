package store

import "context"

// Done returns a channel that is closed when this batch and all earlier ones have their outcomes. That confirms
// nothing: call Wait, which then waits at most for the dictionary string of a DuplicateError's Scope.
func (p *Pending) Done() <-chan struct{} {
	s := p.sender
	s.mu.Lock()
	defer s.mu.Unlock()
	if p.done != nil {
		return p.done
	}
	p.done = make(chan struct{})
	if p.index < s.settled {
		close(p.done)
	}
	s.watchLocked()
	return p.done
}

// Settled returns how many of the batches that a producer has taken are done, without waiting.
func (internalAPI) Settled(p *Producer[byte]) uint64 {
	p.sender.mu.Lock()
	defer p.sender.mu.Unlock()
	p.sender.watchLocked()
	return p.sender.settled
}

// watchLocked has a goroutine settle the batches. Otherwise only callers that wait do so, which costs less.
func (p *sender) watchLocked() {
	p.watched.Store(true)
	if !p.watching && p.settled < p.taken.Load() {
		p.watching = true
		go p.watch()
	}
}

func (p *sender) watch() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.settled < p.taken.Load() {
		taken := p.taken.Load()
		p.mu.Unlock()
		_ = p.settle(context.Background(), taken) // closing the pipelines ends the wait
		p.mu.Lock()
	}
	p.watching = false
}

// advanceLocked notes that the first n batches have their outcomes.
func (p *sender) advanceLocked(n uint64) {
	for ; p.settled < n; p.settled++ {
		if done := (*p.slot(p.settled)).done; done != nil {
			close(done)
		}
	}
}
