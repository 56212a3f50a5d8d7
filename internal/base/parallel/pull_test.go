package parallel

import (
	"runtime"
	"slices"
	"testing"
)

func TestPullSurvivesALockedThread(t *testing.T) {
	next, stop := Pull(slices.All([]string{"a", "b"}))
	defer stop()
	_, first, _ := next()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_, second, _ := next()
	if _, _, more := next(); first != "a" || second != "b" || more {
		t.Errorf("got %q and %q, and more is %v", first, second, more)
	}
}

func TestPullEndsItsLoopAtStop(t *testing.T) {
	begun, ended := false, false
	loop := func(yield func(int, int) bool) {
		begun = true
		for yield(0, 0) {
		}
		ended = true
	}
	next, stop := Pull(loop)
	stop()
	if _, _, ok := next(); ok || begun {
		t.Error("the loop has run after stop")
	}
	next, stop = Pull(loop)
	next()
	stop()
	stop()
	if !ended {
		t.Error("stop has returned before the loop's end")
	}
}

func TestPullPassesOnAPanicOrGoexit(t *testing.T) {
	for want, interrupt := range map[any]func(){"fault": func() { panic("fault") }, nil: runtime.Goexit} {
		recovered := make(chan any)
		go func() {
			defer func() { recovered <- recover() }()
			next, stop := Pull(func(func(int, int) bool) { interrupt() })
			defer stop()
			next()
			t.Error("next has returned")
		}()
		if got := <-recovered; got != want {
			t.Errorf("recovered %v, want %v", got, want)
		}
	}
}
