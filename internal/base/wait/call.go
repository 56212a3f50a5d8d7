package wait

import (
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	// grace is how long a call may take to notice that its context has ended.
	grace = 500 * time.Millisecond
	// abandonedMax bounds the calls that are left behind at one place, because each may hold a thread.
	abandonedMax = 128
)

var abandoned = struct {
	sync.Mutex
	at map[string]int
}{at: map[string]int{}}

// countAbandoned adds n to the count of a place, and returns the result.
func countAbandoned(place string, n int) int {
	abandoned.Lock()
	defer abandoned.Unlock()
	n += abandoned.at[place]
	abandoned.at[place] = n
	if n == 0 {
		delete(abandoned.at, place)
	}
	return n
}

// Call waits for f, which may ignore ctx, as a system call on a mount that hangs does. When ctx ends, f is left
// behind and its result is lost. So f must not write to its caller's variables.
func Call[T any](ctx context.Context, place string, f func() (T, error)) (none T, _ error) {
	defer Begin(ctx)()
	if ctx.Done() == nil {
		return f()
	}
	if countAbandoned(place, 0) >= abandonedMax {
		return none, fmt.Errorf("%s hangs: %d earlier calls have not returned", place, abandonedMax)
	}
	var (
		value T
		err   error
	)
	done := make(chan struct{})
	go func() {
		defer close(done)
		value, err = f()
	}()
	select {
	case <-done:
		return value, err
	case <-ctx.Done():
	}
	select {
	case <-done:
		return value, err
	case <-time.After(grace):
	}
	countAbandoned(place, 1)
	go func() {
		<-done
		countAbandoned(place, -1)
	}()
	return none, Interrupted(ctx, place)
}

// Do is Call for a function without a result.
func Do(ctx context.Context, place string, f func() error) error {
	_, err := Call(ctx, place, func() (struct{}, error) { return struct{}{}, f() })
	return err
}
