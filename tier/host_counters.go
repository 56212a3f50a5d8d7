package tier

import "sync"

// A floorCounter counts expired and reinstated records by how the bucket's floor moves. So it includes the work of
// ledgerctl, which changes the bucket from a process of its own.
type floorCounter struct {
	mu          sync.Mutex
	bucket      string // of the last root
	root, floor uint64

	expired, reinstated uint64
}

// observe takes note of the newest root that t has seen.
func (c *floorCounter) observe(t *Tier) {
	root, bucket := t.seen(), t.store.b.String()
	if root == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.root == 0, c.bucket != bucket: // counting begins here
	case root.Number < c.root: // seen by a Worker that is about to stop
		return
	case root.Floor > c.floor:
		c.expired += root.Floor - c.floor
	default:
		c.reinstated += c.floor - root.Floor
	}
	c.bucket, c.root, c.floor = bucket, root.Number, root.Floor
}

func (c *floorCounter) counts() (expired, reinstated uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.expired, c.reinstated
}

// Succeed lets a new Worker continue the counters of the one that had the stream's earlier settings, if any. Call it
// before any other method.
func (w *Worker) Succeed(last *Worker) {
	if last == nil || last.info.ID != w.info.ID {
		return
	}
	last.mu.Lock()
	defer last.mu.Unlock()
	w.stats.Uploaded, w.stats.Failures = last.stats.Uploaded, last.stats.Failures
	w.floor, w.options.requests = last.floor, last.options.requests
}
