package evidence

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/internal/base/wait"
)

// An Anchor keeps checkpoints where the operator of a stream cannot change or delete them. One anchor serves
// any number of streams, and must be safe for concurrent use.
type Anchor interface {
	// Put stores a checkpoint durably. It may be called again with the same one.
	Put(ctx context.Context, c Checkpoint) error
	// Latest returns the newest checkpoint of a stream by Checkpoint.Compare, or the zero Checkpoint.
	Latest(ctx context.Context, stream [16]byte) (Checkpoint, error)
}

// AnchorTimeout bounds each call of an Anchor.
const AnchorTimeout = 30 * time.Second

// anAnchor is what a call of an Anchor waits for. One in a directory cannot notice that its context ends.
const anAnchor = "an anchor"

// AnchorName returns a relative path for a checkpoint. The names of one stream's checkpoints start with
// its ID and a slash, and sort from older to newer.
func AnchorName(c Checkpoint) string {
	return fmt.Sprintf("%x/%04d-%019d-%019d.checkpoint", c.Stream, c.Generation, c.Size, c.AuditSize)
}

// CheckAnchored returns nil if stored, which an anchor has under the AnchorName of c, commits to the same
// trees as c. Otherwise the error is ErrTampered.
func CheckAnchored(c Checkpoint, stored []byte) error {
	if old, err := ParseCheckpoint(stored); err != nil || old.body() != c.body() {
		return tampered("the anchor has another checkpoint as %s", AnchorName(c))
	}
	return nil
}

func (l *Log) latestOf(ctx context.Context, a Anchor) (Checkpoint, error) {
	ctx, cancel := context.WithTimeout(ctx, AnchorTimeout)
	defer cancel()
	c, err := wait.Call(ctx, anAnchor, func() (Checkpoint, error) { return a.Latest(ctx, l.id) })
	if err == nil && !c.IsZero() && c.Stream != l.id {
		err = fmt.Errorf("it returned a checkpoint of %s", c.Origin())
	}
	if err != nil {
		return Checkpoint{}, fmt.Errorf("%w: %w", ErrAnchor, err)
	}
	return c, nil
}

// anchored returns the newest checkpoint of all anchors.
func (l *Log) anchored(ctx context.Context) (newest Checkpoint, err error) {
	for _, a := range l.o.Anchors {
		c, err := l.latestOf(ctx, a)
		if err != nil {
			return Checkpoint{}, err
		}
		if c.Compare(newest) > 0 {
			newest = c
		}
	}
	return newest, nil
}

// publish gives a checkpoint to all anchors, and notes that in the log. A slow anchor delays no signature.
func (l *Log) publish(ctx context.Context, c Checkpoint) error {
	if old := l.published.Load(); len(l.o.Anchors) == 0 || old != nil && *old == c {
		return nil
	}
	var errs []error
	for _, a := range l.o.Anchors {
		if err := l.watchAnchor(ctx, a); err != nil {
			return l.named(err)
		}
		ctx, cancel := context.WithTimeout(ctx, AnchorTimeout)
		errs = append(errs, wait.Do(ctx, anAnchor, func() error { return a.Put(ctx, c) }))
		cancel()
	}
	if err := errors.Join(errs...); err != nil {
		return l.named(fmt.Errorf("%w: %w", ErrAnchor, err))
	}
	return l.named(l.locked(ctx, func() error {
		err := l.refreshLocked(ctx)
		if err == nil && c.Generation == l.t.log.Generation && c.Compare(l.t.anchored) > 0 {
			err = l.commit(ctx, l.t.log, l.t.end, frame{kind: frameAnchored, checkpoint: c})
		}
		if err == nil {
			l.published.Store(&c)
		}
		return err
	}))
}
