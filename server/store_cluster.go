package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/ledger/cluster"
	"example.com/ledger/dictionary"
	"example.com/ledger/internal/host"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// refuseInCluster returns the reason why a replicated stream cannot have one of these settings.
func refuseInCluster(c store.Config) error {
	reason := ""
	switch {
	case c.Durability != stream.Commit && c.Durability != stream.Replicated:
		reason = "--durability: every append is synced by a quorum"
	case c.AppendTime:
		reason = "--append-time: its nodes have no common clock; set ts in the producer"
	case c.SyncEvery != 0:
		reason = "--sync-every: every append is synced by a quorum"
	case c.Backlog != stream.Backlog{}:
		reason = "--max-lag: it does not delay appends for consumers"
	case c.Journals != 0 && c.Journals != stream.JournalsMin:
		reason = "--journals: their number is fixed"
	case c.Retention.MaxWriteAge != 0:
		reason = "--max-write-age: its nodes have no common write time; use --max-age"
	default:
		return cluster.CheckRetention(c.Retention)
	}
	return fmt.Errorf("%w: a cluster does not support %s", stream.ErrOption, reason)
}

func (n clustered) create(ctx context.Context, name string, c store.Config) error {
	node := n.node
	err := refuseInCluster(c)
	o := cluster.StreamOptions{Schema: c.Schema, Capacity: c.Capacity, Layout: c.Layout, FirstSeq: c.FirstSeq,
		Compaction: c.Compaction, Meanings: c.Meanings}
	if err == nil {
		err = c.Compaction.Validate(c.Schema, c.Retention)
	}
	if err == nil && c.Partitions == 0 {
		err = node.Create(ctx, name, o)
	} else if err == nil {
		err = node.CreatePartitions(ctx, name, o, c.Partitions, c.Key)
	}
	for i := 0; err == nil && !c.Retention.IsZero() && i < max(1, c.Partitions); i++ {
		member := name
		if c.Partitions > 0 {
			member = partition.Name(name, i)
		}
		err = node.SetRetention(ctx, member, c.Retention, "")
	}
	return fromCluster(err)
}

func (n clustered) remove(ctx context.Context, name string) error {
	return fromCluster(n.node.Remove(ctx, name))
}

func (n clustered) intern(ctx context.Context, s *served, field string, entries []dictionary.Entry) ([]uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	first := s.known()[0]
	codes, err := n.node.Pin(first.name, first.info.ID).Intern(ctx, field, entries)
	return codes, fromCluster(err)
}

func (n clustered) grow(ctx context.Context, s *served, _ *host.Driver, partitions int) error {
	return fromCluster(n.node.Grow(ctx, s.name, partitions, s.who.Name()))
}

func (n clustered) alterSchema(ctx context.Context, s *served, d *host.Driver, c stream.Change) error {
	history := d.Versions()
	if h, err := history.With(*c.Schema, history.Newest().From); err == nil { // other refusals are the leader's
		if err := partition.CheckChange(s.Layout(), h); err != nil {
			return err
		}
	}
	if err := checkReplicatedChange(s.Settings(0), c); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, replicateTimeout)
	defer cancel()
	return fromCluster(alterReplicatedSchema(ctx, n.node.Pin(s.name, s.Layout().ID), c, s.who.Name()))
}

// alterReplicatedSchema changes the schema, the meanings and the settings with one log entry.
func alterReplicatedSchema(ctx context.Context, p cluster.Pinned, c stream.Change, principal string) error {
	return p.AlterSchemaWith(ctx, valueOr(c.Schema, schema.Change{}),
		cluster.AlterOptions{Capacity: c.Capacity, Retention: c.Retention, Meanings: c.Meanings, NoState: c.NoState,
			Principal: principal})
}

// A replicatedStream is the host.Maintainer of a cluster's stream, for one request.
type replicatedStream struct {
	ctx       context.Context // ends after replicateTimeout
	request   context.Context
	node      *cluster.Node
	h         *Handle
	principal string
}

// Seal implements host.Maintainer. Records that are appended during the call may be sealed, too.
func (s replicatedStream) Seal() (from, to stream.Seq, err error) {
	snap, err := s.node.Snapshot(s.ctx, s.h.Name())
	if err != nil {
		return 0, 0, err
	}
	segments, err := snap.Segments()
	from, to = snap.End(), snap.End()
	if n := len(segments); n > 0 && segments[n-1].State == "active" {
		from = segments[n-1].First
	}
	if err = errors.Join(err, snap.Close()); err != nil {
		return 0, 0, err
	}
	return from, to, s.node.Seal(s.ctx, s.h.Name())
}

// Retain implements host.Maintainer.
func (s replicatedStream) Retain(p retention.Policy, dryRun bool) ([]retention.Dropped, error) {
	ctx, cancel := s.whileLeading()
	defer cancel()
	return s.node.Retain(ctx, s.h.Name(), p, dryRun, s.principal)
}

// Keep implements host.Maintainer.
func (s replicatedStream) Keep(state []byte) error {
	ctx, cancel := s.whileLeading()
	defer cancel()
	return s.node.Keep(ctx, s.h.Name(), state, s.principal)
}

// whileLeading returns the context of work that may wait for the kept state, which reads all retained records. It
// outlasts s.ctx for as long as this node leads.
func (s replicatedStream) whileLeading() (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(s.request)
	context.AfterFunc(s.ctx, func() {
		for ctx.Err() == nil && s.node.Leader().Here {
			time.Sleep(leaderCheck)
		}
		cancel()
	})
	return ctx, cancel
}

// Compact implements host.Maintainer. A pass may take longer than other changes, so only ctx limits it.
func (s replicatedStream) Compact(ctx context.Context) (stream.CompactReport, error) {
	reports, err := s.node.Compact(ctx, s.h.Name())
	if len(reports) == 0 {
		return stream.CompactReport{}, err
	}
	return reports[0], err
}

func valueOr[T any](p *T, otherwise T) T {
	if p != nil {
		return *p
	}
	return otherwise
}

// checkReplicatedChange returns why a cluster's stream cannot get the settings in c.
func checkReplicatedChange(info stream.Info, c stream.Change) error {
	if c.Evidence && !info.Evidence {
		return fmt.Errorf("%w: tamper evidence is enabled with audit.Enable or ledgerctl evidence init", stream.ErrOption)
	}
	if valueOr(c.Layout, info.Layout) != info.Layout {
		return fmt.Errorf("%w: a cluster does not support changing --layout: it is fixed at creation", stream.ErrOption)
	}
	policy := valueOr(c.Retention, retention.Policy{})
	return cmp.Or(refuseInCluster(store.Config{
		Durability: valueOr(c.Durability, stream.Commit), SyncEvery: valueOr(c.SyncEvery, 0),
		Backlog: valueOr(c.Backlog, stream.Backlog{}), Journals: valueOr(c.Journals, 0), Retention: policy,
	}), info.Compaction.CheckSettings(policy, ""))
}

// Alter implements host.Maintainer. It checks all settings first, so that a refusal changes nothing.
func (s replicatedStream) Alter(c stream.Change) (stream.Info, error) {
	info := s.h.Settings()
	info.Capacity, info.Retention = valueOr(c.Capacity, info.Capacity), valueOr(c.Retention, info.Retention)
	err := checkReplicatedChange(info, c)
	if err == nil && (c.Schema != nil || c.Meanings != nil) {
		err = alterReplicatedSchema(s.ctx, s.node.Pin(s.h.Name(), s.h.entry.id), c, s.principal)
		now := s.h.Settings()
		info.Schema, info.History, info.Meanings = now.Schema, now.History, now.Meanings
		return info, err
	}
	if err == nil && c.NoState {
		err = s.node.EraseState(s.ctx, s.h.Name(), s.principal)
	}
	if err == nil && c.Capacity != nil {
		err = s.node.Alter(s.ctx, s.h.Name(), *c.Capacity, s.principal)
	}
	if err == nil && c.Retention != nil {
		err = s.node.SetRetention(s.ctx, s.h.Name(), *c.Retention, s.principal)
	}
	return info, err
}
