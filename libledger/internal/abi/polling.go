package abi

import (
	"context"
	"runtime"
	"sync"
)

// pollersMax bounds the processors that are added. A host may poll thousands of handles, but has few threads for that.
const pollersMax = 32

var pollers struct {
	mu    sync.Mutex
	open  int // handles that have been polled
	added int // to GOMAXPROCS, for good, because each change stops the world
}

// notePoll gives Go's scheduler one more processor for the thread that polls a handle. A thread that calls in a loop
// keeps its processor between the calls. If that is the last one, the goroutine that it waits for does not run, even
// though its core is idle.
func (n *node) notePoll() {
	if n.polled.Load() || n.polled.Swap(true) {
		return
	}
	countPollers(1)
	context.AfterFunc(n.ctx, func() { countPollers(-1) })
}

func countPollers(change int) {
	pollers.mu.Lock()
	defer pollers.mu.Unlock()
	pollers.open += change
	if pollers.added < min(pollers.open, pollersMax) {
		pollers.added++
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 1)
	}
}
