package server

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/internal/host"
	"example.com/ledger/internal/host/tiering"
	"example.com/ledger/partition"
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

// Warn logs a warning of package store. The log is the one place that all kinds of clients share.
func (b *backend) Warn(text string) { b.r.log.Warn("ledger: " + text) }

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

// mayManage guards creating, sealing, altering and removing.
func (b *backend) mayManage(name string) error {
	if err := b.mayChange(RoleRead, name); err != nil || b.who.administersAll() {
		return err
	}
	return fmt.Errorf("%w: %s needs the admin role on all streams to change %s", ErrAccess, b.who.Name(), name)
}

// mayRetain guards dropping. A replay drops its old snapshots itself, so their stream's own admin may do that. No
// retention drops those that the replay keeps.
func (b *backend) mayRetain(name string, s *schema.Schema) error {
	if snapshotlog.Is(s) {
		return b.mayChange(RoleAdmin, name)
	}
	return b.mayManage(name)
}

// Create implements store.Backend.
func (b *backend) Create(ctx context.Context, name string, c store.Config) error {
	if err := b.mayManage(name); err != nil {
		return err
	}
	return b.r.mode.create(ctx, name, c)
}

// Remove implements store.Backend.
func (b *backend) Remove(ctx context.Context, name string) error {
	if err := b.mayManage(name); err != nil {
		return err
	}
	return b.r.mode.remove(ctx, name)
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
		err = b.r.mode.fresh(ctx, *o.MaxStaleness)
	}
	if err != nil {
		return nil, err
	}
	s := &served{backend: b, name: name, stale: o.MaxStaleness, write: o.Write}
	if err := s.Refresh(ctx); absent(err) && s.stale != nil && b.r.besideNode() {
		return nil, unconfirmedError{"whether the stream " + name + " exists"}
	} else if err != nil {
		return nil, err
	}
	return host.NewDriver(s, tiering.Buckets{}), nil
}

// OpenID opens a stream, set or partition of the principal's Store, with the check of AcquireID. The
// result holds no resources.
func (r *Registry) OpenID(ctx context.Context, who *Principal, name string, id [16]byte,
	o store.OpenOptions) (*store.Stream, error) {
	_, _, member := partition.SplitName(name)
	for caughtUp := false; ; caughtUp = true {
		s, err := r.clientStore(who).Open(ctx, name, o)
		if err == nil && id != [16]byte{} && s.ID() != id {
			s, err = nil, fmt.Errorf("%w: %s has ID %x, expected %x", stream.ErrStreamChanged, name, s.ID(), id)
		}
		behind := errors.Is(err, stream.ErrStreamChanged) || member && errors.Is(err, stream.ErrNotFound)
		if !behind || caughtUp {
			return s, err
		}
		if err := r.mode.recheck(name, err); err != nil {
			return nil, err
		}
	}
}

func (h *Handle) asStore(ctx context.Context, who *Principal) (*store.Stream, error) {
	return h.registry.OpenID(ctx, who, h.Name(), h.entry.id, store.OpenOptions{Schema: h.Schema(), MaxStaleness: new(store.AnyStaleness)})
}
