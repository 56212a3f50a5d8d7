package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Store returns the streams of the server or cluster. Closing the Store closes the Client.
//
// Scans, following queries and appends continue after a reconnect without loss or duplicates. Other
// changes are sent again, and if the retry fails, the error also wraps ErrFateUnknown.
func (c *Client) Store() *store.Store {
	c.mu.Lock()
	defer c.mu.Unlock()
	pending := int64(c.link.welcome.Pending)
	return store.New(&backend{client: c, slots: semaphore.NewWeighted(max(1, pending/2))})
}

type backend struct {
	store.Extension
	client *Client
	slots  *semaphore.Weighted // for short requests: a server disconnects a client that has too many

	unsynced sync.Map // the open producers of Sealed and Os streams, as *pipeline keys
}

func (b *backend) note(format string, args ...any) { b.client.warn(fmt.Sprintf(format, args...)) }

// Location returns the argument by which ledgerctl finds a stream.
func (b *backend) Location(name string) string {
	switch e := b.client.endpoints[0]; {
	case e.web != nil:
		return e.web.Scheme + "://" + e.web.Host + "/" + name
	case e.network == "unix":
		return "ledger+unix://" + e.address + "/" + name
	}
	return "ledger://" + b.client.address + "/" + name
}

// Warn passes on a warning of package store.
func (b *backend) Warn(text string) { b.client.warn(text) }

var errChangeUnknown = disk.Sentinel("outcome unknown: an interrupted attempt may have made the change", ErrFateUnknown)

// do runs an operation that may be repeated, and decodes its value.
func (b *backend) do(ctx context.Context, r wirecall.Request, t wirecall.Traits, value any) error {
	unknown, err := b.mutate(ctx, r, value, func(*link) error { return nil })
	if err != nil && unknown && t&wirecall.Changes != 0 && !r.DryRun {
		return fmt.Errorf("%w: %w", errChangeUnknown, err)
	}
	return err
}

// mutate is do that also reports whether the outcome of some attempt is unknown. check precedes each attempt.
func (b *backend) mutate(ctx context.Context, r wirecall.Request, value any,
	check func(*link) error) (unknown bool, err error) {
	err = b.attempt(ctx, func(l *link) error {
		if err := check(l); err != nil {
			return err
		}
		err := l.invoke(ctx, r, into(value))
		unknown = unknown || errors.Is(err, errLost) || errors.Is(err, ErrFateUnknown) || ctx.Err() != nil
		return err
	})
	return unknown, err
}

// attempt is Client.retry for a short request.
func (b *backend) attempt(ctx context.Context, f func(*link) error) error {
	if err := b.slots.Acquire(ctx, 1); err != nil {
		return err
	}
	defer b.slots.Release(1)
	return b.client.retry(ctx, func(l *link) (bool, error) { return false, f(l) })
}

// Split implements store.Backend.
func (*backend) Split(name string) (string, int, bool) { return partition.SplitName(name) }

// Close implements store.Backend.
func (b *backend) Close() error { return b.client.Close() }

// List implements store.Backend.
func (b *backend) List(ctx context.Context) (names []string, err error) {
	err = b.do(ctx, wirecall.Request{Op: wirecall.OpList}, 0, &names)
	return names, err
}

// Create implements store.Backend.
func (b *backend) Create(ctx context.Context, name string, c store.Config) error {
	return b.do(ctx, wirecall.Request{Op: wirecall.OpCreate, Name: name, Config: c}, wirecall.Changes, nil)
}

// Remove implements store.Backend.
func (b *backend) Remove(ctx context.Context, name string) error {
	return b.do(ctx, wirecall.Request{Op: wirecall.OpRemove, Name: name}, wirecall.Changes, nil)
}

// Open implements store.Backend.
func (b *backend) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	if err := metafile.CheckName(name); err != nil {
		return nil, fmt.Errorf("%w: %w", stream.ErrName, err)
	}
	d := &driver{backend: b, name: name, numbers: strings.Join(o.Numbers, ",")}
	d.To = d
	if o.MaxStaleness != nil {
		d.stale = new(*o.MaxStaleness)
	}
	r := wirecall.Request{Op: wirecall.OpOpen.Name, Name: name, Write: o.Write, MaxStaleness: d.stale}
	var opened wirecall.Opened
	err := b.attempt(ctx, func(l *link) error {
		d.codes.link = l
		err := l.openStore(ctx, r, &opened)
		if err == nil && lacksVersion(opened, o.Schema) && b.client.ClusterID() != "" { // a follower may lack it yet
			r.MaxStaleness = new(time.Duration)
			err = l.openStore(ctx, r, &opened)
		}
		return err
	})
	if d.history = historyOf(opened); d.history != nil {
		d.schema = d.history.Newest().Schema
	}
	if err == nil {
		err = d.update(opened)
	}
	if err != nil {
		return nil, err
	}
	d.root, d.views = d, map[string]*driver{d.schema.String(): d}
	d.ctx, d.cancel = context.WithCancel(b.client.ctx)
	return d, nil
}

// openStore runs OpOpen. It gives up on a node whose disk hangs or fails, because another may work.
func (l *link) openStore(ctx context.Context, r wirecall.Request, opened *wirecall.Opened) error {
	err := l.limitOpen(ctx, func(ctx context.Context) error { return l.invoke(ctx, r, into(opened)) })
	if e, ok := errors.AsType[*protocol.Error](err); ok && e.Code == protocol.CodeOther && len(l.client.endpoints) > 1 {
		return unfitError{err}
	}
	return err
}
