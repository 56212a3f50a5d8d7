package unique

import "time"

// A table rotates only when it admits a batch. Its owner therefore calls Release from time to time, so that the keys of
// a busy day do not stay in memory through a quiet night.

// WatchIdle calls release once in each window, which has a unit of which perSecond make a second, until that returns
// false.
func WatchIdle(window, perSecond int64, release func() bool) {
	if window == 0 {
		return
	}
	every := time.Duration(min(max(window/perSecond, 1), 60)) * time.Second
	var again func()
	again = func() {
		if release() {
			time.AfterFunc(every, again)
		}
	}
	time.AfterFunc(every, again)
}

// Release forgets all keys if they are many, all have expired by now, and no batch has come since the last call.
func (t *Table) Release(now int64) {
	isIdle := !t.admitted
	t.admitted = false
	latest := max(t.newer.latest, t.older.latest)
	if !isIdle || t.Keep == 0 || t.Len() < generationLeast || latest > (Rule{Window: t.Keep}).ExpiredBy(now) {
		return
	}
	t.Rotate()
	t.Rotate()
	t.hashes, t.times, t.ids, t.olderIDs = [1][]uint64{}, nil, nil, nil
	t.released = true
}
