package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/host"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Store returns the registry's streams as a principal may use them. Each operation checks the role
// that it needs; the rules for a set apply to its partitions. Scans and queries share the
// registry's limits. Closing the Store does not close its streams or the registry.
// A nil principal has no roles.
func (r *Registry) Store(who *Principal) *store.Store {
	if who == nil {
		who = newPrincipal("nobody")
	}
	return store.New(&backend{r: r, who: who})
}

type backend struct {
	store.Extension
	r   *Registry
	who *Principal
}

// Split implements store.Backend.
func (*backend) Split(name string) (string, int, bool) { return partition.SplitName(name) }

// Close implements store.Backend.
func (*backend) Close() error { return nil }

// List implements store.Backend.
func (b *backend) List(context.Context) ([]string, error) {
	names, err := b.r.List(b.who)
	for i, name := range names {
		names[i], _, _ = partition.SplitName(name)
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// mayChange checks that the principal can change the stream on this server.
func (b *backend) mayChange(role Role, name string) error {
	if err := metafile.CheckName(name); err != nil {
		return fmt.Errorf("%w: %w", stream.ErrName, err)
	}
	if err := b.who.Check(role, name); err != nil || !b.r.ReadOnly() {
		return err
	}
	return ErrReadOnly
}

// mayManage guards creating, sealing, altering, dropping and removing.
func (b *backend) mayManage(name string) error {
	if err := b.mayChange(RoleRead, name); err != nil || b.who.administersAll() {
		return err
	}
	return fmt.Errorf("%w: %s needs the admin role on all streams to change %s", ErrAccess, b.who.Name(), name)
}

// Create implements store.Backend.
func (b *backend) Create(ctx context.Context, name string, c store.Config) error {
	if err := b.mayManage(name); err != nil {
		return err
	}
	if node := b.r.o.Node; node != nil {
		return fromCluster(createReplicated(ctx, node, name, c))
	}
	b.r.creating.Lock()
	defer b.r.creating.Unlock()
	return host.Create(b.r.dir(name), c)
}

// Remove implements store.Backend.
func (b *backend) Remove(ctx context.Context, name string) error {
	if err := b.mayManage(name); err != nil {
		return err
	}
	if node := b.r.o.Node; node != nil {
		return fromCluster(node.Remove(ctx, name))
	}
	if info, err := os.Lstat(b.r.dir(name)); err != nil || !info.IsDir() { // links are not served
		return fmt.Errorf("%w: no stream %s", stream.ErrNotFound, name)
	}
	return b.r.exclusively(name, func() error { return host.Remove(b.r.dir(name)) })
}

// Open implements store.Backend.
func (b *backend) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	if _, _, member := partition.SplitName(name); member {
		return nil, fmt.Errorf("%w: %q", stream.ErrName, name)
	}
	err := b.who.Check(RoleRead|RoleAppend, name)
	if err == nil && o.Write {
		err = b.mayChange(RoleAppend, name)
	}
	if err == nil && o.MaxStaleness != nil {
		err = b.r.fresh(ctx, *o.MaxStaleness)
	}
	if err != nil {
		return nil, err
	}
	d := &driver{backend: b, name: name, stale: o.MaxStaleness, write: o.Write}
	if err := d.Refresh(ctx); absent(err) && d.stale != nil && b.r.besideNode() {
		return nil, unconfirmedError{"whether the stream " + name + " exists"}
	} else if err != nil {
		return nil, err
	}
	d.useNewest()
	if o.MaxStaleness != nil && b.r.o.Node == nil { // a read-only server on a node's directory cannot tell
		err = d.logs[0].with(ctx, RoleRead|RoleAppend, func(h *Handle) error { return h.Fresh(ctx, 0) })
	}
	return d, err
}

// A driver is an open stream or set. It holds no handle between operations, so it survives a
// reopening of the stream. The staleness bound applies when it is opened, and while it is followed.
type driver struct {
	*backend
	name  string
	stale *time.Duration
	write bool

	history *schema.History
	schema  *schema.Schema

	mu     sync.Mutex
	layout partition.Layout
	logs   []*log
}

// Refresh implements store.Driver.
func (d *driver) Refresh(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.logs) == 0 {
		if err := d.add(ctx, d.name); !errors.Is(err, errSet) {
			if err == nil {
				d.layout.ID = d.logs[0].info.ID
			}
			return err
		}
	} else if d.layout.Partitions == 0 {
		return nil
	}
	layout, err := partition.ReadLayout(d.r.dir(d.name))
	err = d.r.elsewhere(err)
	if err == nil && len(d.logs) > 0 && layout.ID != d.layout.ID {
		err = fmt.Errorf("%w: %s", stream.ErrStreamChanged, d.name)
	}
	for err == nil && len(d.logs) < layout.Partitions {
		err = d.add(ctx, partition.Name(d.name, len(d.logs)))
	}
	if err == nil {
		d.layout = layout
	}
	return err
}

func (d *driver) add(ctx context.Context, name string) error {
	h, err := d.r.Acquire(ctx, name)
	if err != nil {
		return err
	}
	defer h.Release()
	d.logs = append(d.logs, &log{d: d, name: name, info: h.Settings()})
	return nil
}

func (d *driver) members() []*log {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.logs
}

// Layout implements store.Driver.
func (d *driver) Layout() partition.Layout {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.layout
}

// Log implements store.Driver.
func (d *driver) Log(index int) store.Log { return d.members()[index] }

// Source implements store.Driver.
func (d *driver) Source() report.Source { return source{d: d} }

// withFiles calls f with the partitions' directories, while the registry has them all open.
func (d *driver) withFiles(ctx context.Context, f func([]stream.Info) error) error {
	if err := d.Refresh(ctx); err != nil {
		return err
	}
	var infos []stream.Info
	for _, l := range d.members() {
		h, err := d.r.AcquireID(ctx, l.name, l.info.ID)
		if err != nil {
			return err
		}
		defer h.Release()
		infos = append(infos, h.Info()) // acquiring a reader has refreshed it
	}
	return f(infos)
}

// Intern implements store.Driver.
func (d *driver) Intern(ctx context.Context, field string, entries []dictionary.Entry) (codes []uint64, err error) {
	if err := d.mayChange(RoleAppend, d.name); err != nil {
		return nil, err
	}
	if node, first := d.r.o.Node, d.members()[0]; node != nil {
		ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
		defer cancel()
		codes, err = node.Pin(first.name, first.info.ID).Intern(ctx, field, entries)
		return codes, fromCluster(err)
	}
	family := d.r.family(d.name)
	family.changing.Lock()
	defer family.changing.Unlock()
	err = d.withFiles(ctx, func(infos []stream.Info) (err error) {
		codes, err = family.codes.Intern(infos, field, entries)
		return err
	})
	return codes, err
}

// Grow implements store.Driver.
func (d *driver) Grow(ctx context.Context, partitions int) error {
	if err := cmp.Or(d.mayManage(d.name), d.Refresh(ctx)); err != nil {
		return err
	}
	if node := d.r.o.Node; node != nil {
		return fromCluster(node.Grow(d.attributed(ctx), d.name, partitions))
	}
	return host.GrowSigned(ctx, d, d.r.dir(d.name), d.r.o.Evidence, func(o partition.GrowOptions) error {
		return d.r.exclusively(d.name, func() error { return partition.GrowWith(d.r.dir(d.name), partitions, o) })
	})
}

// OpenID opens a stream, set or partition of the principal's Store, with the check of AcquireID. The
// result holds no resources.
func (r *Registry) OpenID(ctx context.Context, who *Principal, name string, id [16]byte,
	o store.OpenOptions) (*store.Stream, error) {
	_, _, member := partition.SplitName(name)
	for caughtUp := false; ; caughtUp = true {
		s, err := r.Store(who).Open(ctx, name, o)
		if err == nil && id != [16]byte{} && s.ID() != id {
			s, err = nil, fmt.Errorf("%w: %s has ID %x, expected %x", stream.ErrStreamChanged, name, s.ID(), id)
		}
		behind := errors.Is(err, stream.ErrStreamChanged) || member && errors.Is(err, stream.ErrNotFound)
		if !behind || caughtUp || r.o.Node == nil {
			return s, err
		}
		if err := r.confirmName(name); err != nil {
			return nil, err
		}
	}
}

func (h *Handle) asStore(ctx context.Context, who *Principal) (*store.Stream, error) {
	return h.registry.OpenID(ctx, who, h.Name(), h.entry.id, store.OpenOptions{Schema: h.Schema()})
}
