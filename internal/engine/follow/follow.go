// Package follow waits for new records in any partition of a stream.
package follow

import (
	"context"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/stream"
)

// Recheck bounds a wait, so that a follower notices added partitions and a restored stream.
const Recheck = time.Second

// A WaitFunc returns when a partition may have a record at or after next.
type WaitFunc func(ctx context.Context, partition int, next stream.Seq) error

// Any returns when wait returns for one partition, and after a second at the latest.
func Any(ctx context.Context, wait WaitFunc, next []stream.Seq) error {
	inner, cancel := context.WithTimeout(ctx, Recheck)
	var waiting sync.WaitGroup
	defer waiting.Wait()
	defer cancel()
	results := make(chan error, len(next))
	if len(next) == 1 { // another goroutine would have to wake this one
		results <- wait(inner, 0, next[0])
	} else {
		for i, seq := range next {
			waiting.Go(func() { results <- wait(inner, i, seq) })
		}
	}
	if err := <-results; inner.Err() == nil {
		return err
	}
	return context.Cause(ctx)
}

// Grace returns a context that ends some time after ctx, for work that a shutdown should let finish.
func Grace(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	work, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		_ = wait.Sleep(work, d) // an error means that the work is done
		cancel(context.Cause(ctx))
	})
	return work, func() {
		stop()
		cancel(nil)
	}
}

// ErrOtherCluster is client.ErrOtherCluster, for the readers that do not link the client.
var ErrOtherCluster = disk.Sentinel("ledger: the server belongs to a different cluster", stream.ErrStreamChanged)

type patientKey struct{}

// Patient marks the requests that are made with the result as parts of a tail. A client retries them
// while a cluster has no leader, where it would give up on a single request.
func Patient(ctx context.Context) context.Context {
	return context.WithValue(ctx, patientKey{}, true)
}

// IsPatient reports whether ctx comes from Patient.
func IsPatient(ctx context.Context) bool { return ctx.Value(patientKey{}) != nil }
