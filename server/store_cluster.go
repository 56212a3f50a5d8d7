package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/cluster"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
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

func createReplicated(ctx context.Context, node *cluster.Node, name string, c store.Config) error {
	err := refuseInCluster(c)
	o := cluster.StreamOptions{Schema: c.Schema, Capacity: c.Capacity, Layout: c.Layout, FirstSeq: c.FirstSeq,
		Compaction: c.Compaction}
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
		err = node.SetRetention(ctx, member, c.Retention)
	}
	return err
}

// A replicatedStream is the maintainer of a cluster's stream, for one request.
type replicatedStream struct {
	ctx  context.Context
	node *cluster.Node
	h    *Handle
}

// Seal implements maintainer. Records that are appended during the call may be sealed, too.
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

// Retain implements maintainer.
func (s replicatedStream) Retain(p retention.Policy, dryRun bool) ([]retention.Dropped, error) {
	return s.node.Retain(s.ctx, s.h.Name(), p, dryRun)
}

func valueOr[T any](p *T, otherwise T) T {
	if p != nil {
		return *p
	}
	return otherwise
}

// checkReplicatedChange returns why a cluster's stream cannot get the settings in c.
func checkReplicatedChange(info stream.Info, c stream.Change) error {
	if c.Tier != nil {
		return errClientTier
	}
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

// Alter implements maintainer. It checks all settings first, so that a refusal changes nothing.
func (s replicatedStream) Alter(c stream.Change) (stream.Info, error) {
	info := s.h.Settings()
	info.Capacity, info.Retention = valueOr(c.Capacity, info.Capacity), valueOr(c.Retention, info.Retention)
	err := checkReplicatedChange(info, c)
	if err == nil && c.Schema != nil {
		err = alterReplicatedSchema(s.ctx, s.h.pinned(), c)
		now := s.h.Settings()
		info.Schema, info.History = now.Schema, now.History
		return info, err
	}
	if err == nil && c.Capacity != nil {
		err = s.node.Alter(s.ctx, s.h.Name(), *c.Capacity)
	}
	if err == nil && c.Retention != nil {
		err = s.node.SetRetention(s.ctx, s.h.Name(), *c.Retention)
	}
	return info, err
}

// Settings is Info with the settings in force. A cluster keeps the retention policy in its own state.
// Schema is the newest version.
func (h *Handle) Settings() stream.Info {
	info := h.Info()
	if _, writes := h.View.(*stream.Stream); !writes { // a reader has the settings of its last snapshot
		if now, err := stream.ReadInfo(h.Dir()); err == nil && now.ID == info.ID {
			info = now
		}
	}
	if info.History != nil {
		info.Schema = info.History.Newest().Schema
	}
	if node := h.registry.o.Node; node != nil {
		if p, err := node.Retention(h.Name()); err == nil {
			info.Retention = p
		}
	}
	return info
}
