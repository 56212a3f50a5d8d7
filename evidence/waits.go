package evidence

import (
	"context"
	"errors"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/stream"
)

// patience is how long a wait for a bucket or an anchor may keep a writer from closing, or others from the Log.
// Only tests change it.
var patience = 5 * time.Second

var (
	errClosing = errors.New("the stream is closing; its next writer signs and anchors what is left")
	errInWay   = disk.Sentinel("the bucket does not respond, and others need the evidence", stream.ErrBusy)
)

// snapshot takes a snapshot whose waits for a bucket end with ctx.
func (l *Log) snapshot(ctx context.Context) (*stream.Snapshot, error) {
	snap, err := l.src.Snapshot()
	if err == nil {
		snap.SetContext(ctx)
	}
	return snap, err
}

// takeTurn waits until no other call uses the Log.
func (l *Log) takeTurn(ctx context.Context) error {
	select {
	case l.turn <- struct{}{}:
		return nil
	default:
	}
	defer wait.Begin(ctx)()
	for {
		select {
		case l.turn <- struct{}{}:
			return nil
		case l.wanted <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// givingWay calls f, which has the Log's turn. If f waits for a bucket that is down, and another call wants
// the turn, f fails: a reader must not stop the signing.
func (l *Log) givingWay(ctx context.Context, f func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	err := f(wait.OnStall(ctx, patience, func() func() {
		resumed := make(chan struct{})
		go func() {
			select {
			case <-l.wanted:
				cancel(errInWay)
			case <-resumed:
			}
		}()
		return func() { close(resumed) }
	}))
	if err != nil && errors.Is(context.Cause(ctx), errInWay) {
		return errInWay
	}
	return err
}

// bucketResponds reports whether the list of the stream's bucket, if it needs one, can be read without delay.
func (l *Log) bucketResponds(ctx context.Context) bool {
	ctx, cancel := wait.Limit(ctx, patience/2, nil)
	defer cancel()
	snap, err := l.snapshot(ctx)
	if err != nil {
		return false
	}
	defer snap.Close()
	for _, _ = range snap.Parts(0, snap.End()) { // it reads the list, and its errors are the caller's to find
	}
	snap.BucketFirst()
	return ctx.Err() == nil
}
