package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"syscall"
	"time"

	"example.com/ledger/internal/base/errno"
	"example.com/ledger/internal/base/wait"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A standby consumer polls for the lock with exponential backoff, because nothing signals that a file lock is free.
const (
	standbyPollMin = 2 * time.Millisecond
	standbyPollMax = 200 * time.Millisecond
)

// lock waits until the Consume loop has locked the consumer's name in every partition, and returns the partitions.
// While waiting it holds no lock, so it cannot deadlock, or block a loop that reads a single partition.
func (c *consumption) lock(ctx context.Context) ([]*Stream, error) {
	for pause := standbyPollMin; ; pause = min(2*pause, standbyPollMax) {
		parts, err := c.tryLock(ctx)
		if !errors.Is(err, stream.ErrConsumerBusy) {
			return parts, err
		}
		c.unlock()
		wait.NoteStandby(ctx)
		if pause == standbyPollMax { // warn only of a long wait: a server needs a moment to free an old loop's lock
			c.warnOnce(&c.warnedStandby, "is held by another loop: waiting as a standby")
		}
		if err := wait.Sleep(ctx, pause); err != nil {
			return nil, err
		}
	}
}

// tryLock locks the partitions in ascending order, so that when two loops compete, the holder of partition 0 wins.
func (c *consumption) tryLock(ctx context.Context) ([]*Stream, error) {
	parts, err := c.stream.Parts(ctx)
	if err != nil {
		return nil, err
	}
	for i, part := range parts {
		if i == len(c.consumers) {
			c.consumers = append(c.consumers, part.log().Consumer(c.name))
		}
		if err := c.lockPartition(ctx, i); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// lockRefusals lists the errors with which a location, such as a read-only server, refuses the lock to every consumer.
// Reads may still work there.
var lockRefusals = []error{wire.ErrReadOnly, wire.ErrNotLeader, wire.ErrOverloaded, fs.ErrPermission}

// lockPartition takes or confirms the lock on the consumer's name in partition i. If locking is impossible here (see
// lockRefusals), it warns and returns nil. The Consume loop then runs without the lock, until a commit is refused too.
func (c *consumption) lockPartition(ctx context.Context, i int) error {
	err := c.consumers[i].Lock(ctx)
	refused := slices.ContainsFunc(lockRefusals, func(refusal error) bool { return errors.Is(err, refusal) })
	if !refused && !errno.Is(err, syscall.EROFS) {
		return c.stream.inPartition(i, err)
	}
	c.consumers[i].Unlock()
	c.warnOnce(&c.warnedUnlocked, "is not locked: "+err.Error())
	return nil
}

func (c *consumption) warnOnce(warned *bool, text string) {
	if w, ok := c.stream.store.backend.(warner); ok && !*warned {
		*warned = true
		w.Warn(fmt.Sprintf("%s: the consumer name %s %s", c.stream.Name(), c.name, text))
	}
}

func (c *consumption) unlock() {
	for _, consumer := range c.consumers {
		consumer.Unlock()
	}
}

// holding calls f, which needs the consumer lock. If the lock was lost, as in a failover, it locks again and retries f.
// The argument reached is the cursor after the last handled record. If the stream has lost handled records, or someone
// else has moved the consumer past them or backward, it returns stream.ErrConsumerMoved instead of retrying.
func (c *consumption) holding(ctx context.Context, reached Cursor, f func() error) error {
	for {
		err := f()
		if !errors.Is(err, stream.ErrConsumerBusy) {
			return err
		}
		c.unlock()
		parts, err := c.lock(ctx)
		if err != nil {
			return err
		}
		if c.stream.Rewound(ctx, reached) { // handled records were lost; a commit would skip those that replaced them
			return stream.ErrConsumerMoved
		}
		for i, span := range reached {
			if err := c.checkUnmoved(ctx, parts[i], c.committed[i].Next, span.Next.Seq); err != nil {
				return c.stream.inPartition(i, err)
			}
		}
	}
}

// checkUnmoved returns stream.ErrConsumerMoved if the consumer's stored position is outside [from, to]. It uses a
// temporary Consumer, because Position acknowledges a reset, which the loop's next Commit would then fail to report.
func (c *consumption) checkUnmoved(ctx context.Context, part *Stream, from stream.Position, to stream.Seq) error {
	p, exists, err := part.log().Consumer(c.name).Position(ctx)
	if err != nil || !exists {
		return err
	}
	if p.Seq > to || p.Seq < from.Seq && p.Lineage == from.Lineage {
		return fmt.Errorf("%w: consumer %s is at %d now", stream.ErrConsumerMoved, c.name, p.Seq)
	}
	return nil
}
