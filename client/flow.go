package client

import (
	"context"
	"sync"

	"example.com/ledger/internal/remote/protocol"
)

// readBytes is how many bytes of records may wait for the loop that reads them.
const readBytes = 4 << 20

// gatherBytes is how many of them a following loop takes at once.
const gatherBytes = readBytes / 2

// A flow is the answers to a call that the loop has not come to yet. Credit
// bounds them.
type flow struct {
	mu    sync.Mutex
	queue []answer
	more  chan struct{}
}

type answer struct {
	h    protocol.Header
	body []byte
	err  error // the link broke
	last bool  // of a call
}

func (f *flow) add(a answer) {
	f.mu.Lock()
	f.queue = append(f.queue, a)
	f.mu.Unlock()
	select {
	case f.more <- struct{}{}:
	default:
	}
}

func (f *flow) lost(*link) { f.add(answer{err: errLost}) }

// has reports whether the next answer has arrived, and is of that type.
func (f *flow) has(t protocol.Type) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.queue) > 0 && f.queue[0].h.Type == t
}

func (f *flow) take(ctx context.Context) (answer, error) {
	for {
		f.mu.Lock()
		if len(f.queue) > 0 {
			a := f.queue[0]
			f.queue = f.queue[1:]
			f.mu.Unlock()
			return a, a.err
		}
		f.mu.Unlock()
		select {
		case <-f.more:
		case <-ctx.Done():
			return answer{}, ctx.Err()
		}
	}
}
