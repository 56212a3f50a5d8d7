package server

import (
	"context"
	"iter"
	"slices"
	"sync"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Clients join the steps that wait for them. Those up to release 7 commit each, and so never catch up with a writer
// that appends more often. Their commits show that, and their scans then gather records until the last step is
// committed. No other reader waits.
const (
	slowAfter   = 2 // commits of single steps, while others were waiting
	paceWaitMax = time.Second
	paceSteps   = 1 << 15 // more than a client's credit allows
)

// A pace compares the commits on a handle with the steps of its consumer's scan.
type pace struct {
	mu       sync.Mutex
	position stream.Position // the stream and sequence number of the last response
	progress chan struct{}   // signalled by a commit; nil unless a scan has the pace
	sent     stream.Seq
	ends     []stream.Seq // of the steps that are not committed
	slow     int
}

// noteCommit takes the consumer's position after any request.
func (p *pace) noteCommit(id [16]byte, next stream.Seq) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if next == p.position.Seq && id == p.position.Stream {
		return
	}
	p.position = stream.Position{Stream: id, Seq: next}
	if len(p.ends) == 0 || p.ends[0] != next {
		p.slow = 0
	} else if len(p.ends) > 1 {
		p.slow = min(p.slow+1, slowAfter)
	} else if p.slow < slowAfter {
		p.slow = 0
	}
	done, _ := slices.BinarySearch(p.ends, next+1)
	p.ends = p.ends[done:]
	select {
	case p.progress <- struct{}{}:
	default:
	}
}

func (p *pace) noteStep(next stream.Seq) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if next < p.sent || len(p.ends) == paceSteps {
		p.ends, p.slow = nil, 0
	} else if next > p.sent {
		p.ends = append(p.ends, next)
	}
	p.sent = next
}

// await returns when a slow consumer has committed all steps, or has stopped committing.
func (p *pace) await(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.slow == slowAfter && len(p.ends) > 0 {
		progress, stopped := p.progress, true
		p.mu.Unlock()
		select {
		case <-progress:
			stopped = false
		case <-time.After(paceWaitMax):
		case <-ctx.Done():
		}
		p.mu.Lock()
		if stopped {
			p.slow = 0
		}
	}
}

// claim reports whether the pace is free, and that of a consumer at the start of a scan.
func (p *pace) claim(start stream.Position) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.progress != nil || p.position != (stream.Position{Stream: start.Stream, Seq: start.Seq}) {
		return false
	}
	p.progress, p.sent = make(chan struct{}, 1), start.Seq
	return true
}

func (p *pace) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.progress, p.ends, p.slow = nil, nil, 0
}

// claimPaces returns those of a consumer's scan, by partition. A scan does not name its consumer, so there is none
// if two on the connection have the same position.
func (c *conn) claimPaces(start store.Cursor) map[int]*pace {
	c.mu.Lock()
	defer c.mu.Unlock()
	paces := map[int]*pace{}
	for i, span := range start {
		var found []*pace
		for _, o := range c.handles {
			if o.pace.claim(span.Next) {
				found = append(found, &o.pace)
			}
		}
		if len(found) == 1 {
			paces[i] = found[0]
			continue
		}
		for _, p := range found {
			p.release()
		}
	}
	return paces
}

// paced returns the steps of a following scan. It waits only after a checkpoint, when all steps have been sent.
func (c *conn) paced(ctx context.Context, start store.Cursor,
	steps iter.Seq2[store.Records, error]) iter.Seq2[store.Records, error] {
	return func(yield func(store.Records, error) bool) {
		paces := c.claimPaces(start)
		for _, p := range paces {
			defer p.release()
		}
		for step, err := range steps {
			for i, p := range paces {
				if i < len(step.Cursor) {
					p.noteStep(step.Cursor[i].Next.Seq)
				}
			}
			if !yield(step, err) {
				return
			}
			if err == nil && step.Len() == 0 && step.Cursor.Remaining() == 0 {
				for _, p := range paces {
					p.await(ctx)
				}
			}
		}
	}
}
