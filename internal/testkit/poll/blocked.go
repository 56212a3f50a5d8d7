package poll

import (
	"runtime/pprof"
	"strings"
)

// BlockedOnMutex reports whether a goroutine waits for a sync.Mutex somewhere below function, which is named as in a
// stack trace: "stream.(*Stream).Close". That shows that a call waits, and has not merely been slow so far.
// testing/synctest can tell the same of channels and conditions, but not of mutexes.
func BlockedOnMutex(function string) bool {
	const asInAPanic = 2
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, asInAPanic) // a Builder returns no error
	for stack := range strings.SplitSeq(stacks.String(), "\n\n") {
		state, frames, _ := strings.Cut(stack, "\n")
		if strings.Contains(state, "[sync.Mutex.Lock") && strings.Contains(frames, function+"(") {
			return true
		}
	}
	return false
}
