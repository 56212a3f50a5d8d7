package parallel

import (
	"context"
	"math"
	"runtime"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"
)

// Go's scheduler has no priorities. A goroutine that is ready waits up to 10 ms for a busy processor, and as long for
// one that another goroutine has taken into a system call. So long work leaves a processor to appends, and looks
// several times in each millisecond whether a goroutine waits. ADR 0084 has the reasons.
const (
	// turn is how long work runs before it looks again.
	turn = 100 * time.Microsecond
	// stepAside outlasts the scheduler's search for goroutines in the queues of other processors.
	stepAside = 20 * time.Microsecond
	// waitPerWork bounds what giving way costs in a process that always has goroutines ready: work that has waited
	// goes on for that part of the wait.
	waitPerWork = 4
)

// turnEnd is the time until which work runs without looking.
var turnEnd atomic.Int64

// Processors returns how many processors long work may take now: all, or one fewer beside appends.
func Processors() int {
	if Synced.IsRecent() {
		return max(1, runtime.GOMAXPROCS(0)-1)
	}
	return runtime.GOMAXPROCS(0)
}

// Sparing returns a context whose workers leave a processor whenever there are appends. It keeps a limit that ctx has.
func Sparing(ctx context.Context) context.Context {
	if ctx.Value(limitKey{}) != nil {
		return ctx
	}
	return WithLimit(ctx, func() int {
		if Synced.IsRecent() {
			return Processors()
		}
		return math.MaxInt
	})
}

// GiveWay lets other goroutines run first, while synced appends arrive. Work that a caller waits for calls it after
// each small step.
func GiveWay() {
	if Synced.IsRecent() {
		giveWay(true)
	}
}

// GiveWayAlways is GiveWay for the background work of a writer. It also serves appends that wait for no disk, which
// are too quick to be noted.
func GiveWayAlways() { giveWay(Synced.IsRecent()) }

// bursts counts the calls of BesideBurst that are not done.
var bursts atomic.Int64

// BesideBurst makes background work leave its core for a moment after each turn, until done is called. It is for short
// work at the start of a burst, which Linux often puts on the caller's core.
func BesideBurst() (done func()) {
	bursts.Add(1)
	return sync.OnceFunc(func() { bursts.Add(-1) })
}

func giveWay(toAppends bool) {
	began, end := Now(), turnEnd.Load()
	if int64(began) < end || !turnEnd.CompareAndSwap(end, int64(began+turn)) {
		return
	}
	if !toAppends && bursts.Load() > 0 {
		restThread(stepAside)
		turnEnd.Store(int64(Now() + turn))
	}
	if !toAppends && !othersWait() {
		return
	}
	runtime.Gosched() // runs timers and the common queue, but takes nothing from other processors
	if toAppends {
		yieldThread()
		if othersWait() {
			time.Sleep(stepAside)
		}
	}
	now := Now()
	turnEnd.Store(int64(now + max(turn, (now-began)/waitPerWork)))
}

var ready = struct {
	sync.Mutex
	count []metrics.Sample
}{count: []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}}

// othersWait reports whether a goroutine is ready and has no processor.
func othersWait() bool {
	if !ready.TryLock() {
		return false
	}
	defer ready.Unlock()
	metrics.Read(ready.count)
	count := ready.count[0].Value
	return count.Kind() == metrics.KindUint64 && count.Uint64() > 0
}
