package host

import (
	"context"
	"fmt"
	"io"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type consumer struct {
	store.Extension
	log  *member
	name string

	mu   sync.Mutex
	open *stream.Consumer // nil until needed

	lock io.Closer // nil unless the name is locked
}

// Consumer implements Holder.
func (d *held) Consumer(index int, _ *schema.Schema, name string) store.Consumer {
	return &consumer{log: d.members()[index], name: name}
}

// checkInPlace keeps the position in a writer's records out of a copy that has taken over the writer's path.
func (c *consumer) checkInPlace() error {
	if w := c.log.writer.Load(); w != nil && disk.Moved(streams.FS(w)) {
		return fmt.Errorf("%w: %s was moved or replaced under its writer; open the stream again for consumer %s",
			stream.ErrStreamChanged, c.log.info.Dir, c.name)
	}
	return nil
}

func (c *consumer) with(reload bool, f func(*stream.Consumer) error) error {
	if err := c.checkInPlace(); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil || reload {
		_, err := c.log.current()
		if err == nil {
			c.open, err = stream.OpenConsumer(c.log.info.Dir, c.name)
		}
		if err != nil {
			return err
		}
	}
	return f(c.open)
}

// Position implements store.Consumer.
func (c *consumer) Position(context.Context) (p stream.Position, exists bool, err error) {
	err = c.with(true, func(open *stream.Consumer) error {
		p, exists = open.Position(), open.Exists()
		return nil
	})
	return p, exists, err
}

// Commit implements store.Consumer.
func (c *consumer) Commit(_ context.Context, next stream.Position) error {
	return c.with(false, func(open *stream.Consumer) error { return open.CommitPosition(next) })
}

// Reset implements store.Consumer.
func (c *consumer) Reset(_ context.Context, next stream.Seq) error {
	return c.with(false, func(open *stream.Consumer) error { return open.Reset(next) })
}

// Hold implements store.Consumer.
func (c *consumer) Hold(_ context.Context, records uint64) error {
	return c.with(false, func(open *stream.Consumer) error { return open.Hold(records) })
}

// Remove implements store.Consumer. It also removes a consumer whose file is corrupt.
func (c *consumer) Remove(context.Context) error {
	if _, err := c.log.current(); err != nil {
		return err
	}
	if err := c.checkInPlace(); err != nil {
		return err
	}
	return stream.RemoveConsumer(c.log.info.Dir, c.name)
}

// Lock implements store.Consumer with the lock of stream.Consume, which lasts as long as the process.
func (c *consumer) Lock(context.Context) error {
	if c.lock != nil {
		return nil
	}
	return c.with(true, func(open *stream.Consumer) (err error) {
		c.lock, err = streamdir.LockConsumer(disk.OS(), c.log.info.Dir, open.Name())
		return err
	})
}

// Moves returns how often the position had been set at the last call, which must have succeeded.
func (c *consumer) Moves() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open.Moves()
}

// Unlock implements store.Consumer.
func (c *consumer) Unlock() {
	if c.lock != nil {
		_ = c.lock.Close() // nothing was written to it
		c.lock = nil
	}
}
