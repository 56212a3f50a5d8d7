package store

import "context"

// Done returns a channel that is closed when the outcomes of this batch and all earlier batches are known. Call Wait to
// get the outcome. Wait then returns at once, unless it has to look up the Scope of a DuplicateError.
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

// Settled returns how many of the producer's batches have a known outcome. It does not block.
func (p *Producer[T]) Settled() uint64 {
	p.sender.mu.Lock()
	defer p.sender.mu.Unlock()
	p.sender.watchLocked()
	return p.sender.settled
}

// watchLocked starts a goroutine that collects the outcomes of queued batches, unless one is running. By default
// outcomes are collected only when a caller waits, which is cheaper. The caller holds p.mu.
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

// advanceLocked marks the first n batches as settled, and closes their Done channels. The caller holds p.mu.
func (p *sender) advanceLocked(n uint64) {
	for ; p.settled < n; p.settled++ {
		if done := (*p.slot(p.settled)).done; done != nil {
			close(done)
		}
	}
}
