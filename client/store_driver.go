package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/wire"
)

// A driver is an open stream or set. Calls name it by name and ID, so they need no handle.
type driver struct {
	*backend
	wirecall.Driver
	name    string
	schema  *schema.Schema
	history *schema.History
	root    *driver // that Open returned
	stale   *time.Duration
	numbers string // of the root: store.OpenOptions.Numbers, as in protocol.Numbers
	codes   dictionaryCache
	ctx     context.Context // ends when the driver or the client is closed
	cancel  context.CancelFunc

	typedNumbers atomic.Pointer[func() string] // see StateNumbers

	mu     sync.Mutex
	layout partition.Layout
	parts  []*part
	opened wirecall.Opened    // with all of parts
	views  map[string]*driver // of the root: itself and the results of WithSchema, by schema
}

// update adds new partitions. It ignores the layout of a node that lags.
func (d *driver) update(o wirecall.Opened) error {
	n := max(1, o.Layout.Partitions)
	if o.Schema == nil || o.Layout.Partitions < 0 || len(o.BatchMax) != n || len(o.IDs) != 16*n {
		return fmt.Errorf("%w: the description of %s is inconsistent", wire.ErrProtocol, d.name)
	}
	d.addParts(o)
	return nil
}

func (d *driver) addParts(o wirecall.Opened) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for i := len(d.parts); i < len(o.BatchMax); i++ {
		p := &part{d: d, name: d.name, id: [16]byte(o.IDs[16*i:]), busy: semaphore.NewWeighted(1)}
		if o.Layout.Partitions > 0 {
			p.name = partition.Name(d.name, i)
		}
		p.To = p
		p.setBatchMax(o.BatchMax[i])
		p.maxAge.Store(int64(o.MaxAge))
		p.durability = o.Durability
		d.layout, d.parts, d.opened = o.Layout, append(d.parts, p), o
	}
}

// whileOpen calls f with a context that also ends when the stream is closed.
func (d *driver) whileOpen(ctx context.Context, f func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(d.ctx, func() { cancel(ErrClosed) })()
	err := f(ctx)
	if err != nil && errors.Is(err, ctx.Err()) {
		return d.client.explain(context.Cause(ctx))
	}
	return err
}

func (d *driver) members() []*part {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.parts
}

func (d *driver) whole() source {
	layout := d.Layout()
	return source{d: d, name: d.name, id: layout.ID, set: layout.Partitions > 0}
}

// Schema implements store.Driver.
func (d *driver) Schema() *schema.Schema { return d.schema }

// Layout implements store.Driver.
func (d *driver) Layout() partition.Layout {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.layout
}

// Refresh implements store.Driver.
func (d *driver) Refresh(ctx context.Context) error {
	if !d.whole().set {
		return nil
	}
	opened, err := wirecall.OpOpen.Send(ctx, d, wirecall.Request{})
	if err != nil {
		return err
	}
	return d.update(opened)
}

// Log implements store.Driver.
func (d *driver) Log(index int) store.Log { return d.members()[index] }

// Source implements store.Driver.
func (d *driver) Source() report.Source { return d.whole() }

// Send implements wirecall.Sender.
func (d *driver) Send(ctx context.Context, r wirecall.Request, t wirecall.Traits, value any) error {
	return d.whole().Send(ctx, r, t, value)
}

// Close implements store.Driver.
func (d *driver) Close() error {
	d.cancel()
	d.root.mu.Lock()
	views := slices.Collect(maps.Values(d.root.views))
	d.root.mu.Unlock()
	for _, view := range views {
		for _, p := range view.members() {
			p.close()
		}
	}
	return nil
}

// A source is a driver's stream, or one of its partitions. It implements the executor of package store.
type source struct {
	d     *driver
	name  string
	id    [16]byte
	set   bool
	fresh bool // see Fresh
}

var _ report.KeyedSource = source{}

// PartitionKey implements report.KeyedSource.
func (s source) PartitionKey() string {
	return s.d.Layout().KeyIn(s.d.history, s.d.schema)
}

// Fresh implements the executor of package store.
func (s source) Fresh() report.Source {
	s.fresh = true
	return s
}

// staleness returns the bound of the source's scans and queries, or nil.
func (s source) staleness() *time.Duration {
	if s.fresh {
		return new(time.Duration)
	}
	return s.d.stale
}

// address names the source in a request.
func (s source) address(r wirecall.Request, t wirecall.Traits) wirecall.Request {
	r.Name, r.ID, r.SchemaTag = s.name, s.id, s.d.schemaTag(s.id)
	if t&wirecall.Reads != 0 {
		r.MaxStaleness = s.d.stale
	}
	return r
}

// read returns a request with the staleness bound.
func (s source) read(op string) wirecall.Request {
	return s.address(wirecall.Request{Op: op}, wirecall.Reads)
}

// Send implements wirecall.Sender.
func (s source) Send(ctx context.Context, r wirecall.Request, t wirecall.Traits, value any) error {
	return s.d.do(ctx, s.address(r, t), t, value)
}

// openHandle opens a plain stream or one partition for reading. The caller releases it.
func (s source) openHandle(ctx context.Context) (*wireStream, error) {
	bound := cmp.Or(s.staleness(), new(store.AnyStaleness))
	o := streamOptions{ID: s.id, MaxStaleness: bound, Schema: s.d.schema}
	return s.d.client.open(ctx, s.name, o, false)
}
