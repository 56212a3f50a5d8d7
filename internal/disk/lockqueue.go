package disk

import (
	"sync"
	"time"
)

// A lockQueue orders the goroutines that wait for one directory's lock. Only the first polls, so that
// none starves and a long queue is not mistaken for a stuck holder.
type lockQueue struct {
	dir     string
	members int // under lockQueues

	first sync.Mutex
	moved time.Time // when a member last got the lock; under first
}

var lockQueues = struct {
	sync.Mutex
	byDir map[string]*lockQueue
}{byDir: map[string]*lockQueue{}}

// joinLockQueue returns when the caller is first in the queue.
func joinLockQueue(dir string) *lockQueue {
	lockQueues.Lock()
	q := lockQueues.byDir[dir]
	if q == nil {
		q = &lockQueue{dir: dir}
		lockQueues.byDir[dir] = q
	}
	q.members++
	lockQueues.Unlock()
	q.first.Lock()
	return q
}

func (q *lockQueue) leave() {
	q.first.Unlock()
	lockQueues.Lock()
	defer lockQueues.Unlock()
	if q.members--; q.members == 0 {
		delete(lockQueues.byDir, q.dir)
	}
}
