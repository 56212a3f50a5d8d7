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
	// appendMemory is how long after an append a processor is left for the next one.
	appendMemory = time.Second
	// wayMemory is how long after an append work gives way. That costs little, so it also serves rare appends.
	wayMemory = time.Minute
	// turn is how long work runs before it looks again.
	turn = 100 * time.Microsecond
	// stepAside outlasts the scheduler's search for goroutines in the queues of other processors.
	stepAside = 20 * time.Microsecond
	// waitPerWork bounds what giving way costs in a process that always has goroutines ready: work that has waited
	// goes on for that part of the wait.
	waitPerWork = 4
)

// Times are durations since the start of the process. Only a test's clock shows a negative one.
var (
	processStart = time.Now()
	lastAppend   atomic.Int64 // 0 if there was none within wayMemory
	turnEnd      atomic.Int64
)

// NoteAppend says that a caller has waited for a disk or a quorum to take an append.
func NoteAppend() {
	if now := time.Since(processStart); now >= 0 {
		lastAppend.Store(int64(now))
	}
}

func appendedWithin(memory time.Duration) bool {
	last := lastAppend.Load()
	if last == 0 {
		return false
	}
	now := time.Since(processStart)
	ago := now - time.Duration(last)
	if ago >= wayMemory {
		lastAppend.CompareAndSwap(last, 0) // an idle process does not read the clock
	}
	return now >= 0 && ago < memory
}

// Processors returns how many processors long work may take now: all, or one fewer beside appends.
func Processors() int {
	if appendedWithin(appendMemory) {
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
		if appendedWithin(appendMemory) {
			return Processors()
		}
		return math.MaxInt
	})
}

// GiveWay lets other goroutines run first, if the process takes appends. Work that a caller waits for calls it after
// each small step.
func GiveWay() {
	if appendedWithin(wayMemory) {
		giveWay(true)
	}
}

// GiveWayAlways is GiveWay for the background work of a writer. It also serves appends that wait for no disk, which
// are too quick to be noted.
func GiveWayAlways() { giveWay(appendedWithin(appendMemory)) }

func giveWay(toAppends bool) {
	began, end := time.Since(processStart), turnEnd.Load()
	if int64(began) < end || !turnEnd.CompareAndSwap(end, int64(began+turn)) {
		return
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
	now := time.Since(processStart)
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
