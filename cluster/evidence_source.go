package cluster

import (
	"fmt"

	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/partition"
	"example.com/ledger/stream"
)

// This file gives an evidence.Log a replica's records, and their meaning from the replicated state.

var dictionaryList = dictionary.Internal(access.Key{}).List

func (k *keeper) host() evidence.Host {
	return evidence.Host{FS: k.owner.fsys, Dictionary: k.dictionary, Partition: k.partition}
}

// Info implements evidence.Source. On a full disk, stream.json may lag behind the state.
func (k *keeper) Info() stream.Info {
	st := k.e.store.Stream(k.number)
	if st == nil {
		return k.st.Info()
	}
	info := st.Info()
	if l := k.e.catalog.find(k.name); l != nil && l.number == k.number {
		info.Retention, info.Tier, info.Evidence = l.policy, l.tier.Settings, len(l.evidence.Logs) > 0
	}
	return info
}

// Cursors implements evidence.Source. A replica has only committed records, and those cannot be rewound.
func (k *keeper) Cursors() stream.Cursors {
	c := k.st.Cursors()
	c.Durable = c.Appended
	return c
}

// Snapshot implements evidence.Source.
func (k *keeper) Snapshot() (*stream.Snapshot, error) {
	if err := k.e.health.diverged(k.number); err != nil {
		return nil, fmt.Errorf("%s: %w", k.name, err)
	}
	st := k.e.store.Stream(k.number)
	if st == nil {
		return nil, k.gone()
	}
	return st.SnapshotWith(k.owner.readOptions(st))
}

func (k *keeper) dictionary() (*dictfile.Table, error) {
	table := dictfile.New("")
	return table, k.look(k.ctx, func(st *state.Stream) error {
		d, err := st.Dictionary()
		if err != nil {
			return err
		}
		for field := range d.Lens() {
			table.Fields[field] = dictionaryList(d, field).Clone()
		}
		return nil
	})
}

// expired is evidence.Host.Expired. Once the floor is committed, this or a later leader deletes the records.
func (k *keeper) expired() uint64 {
	if l := k.e.catalog.find(k.name); l != nil && l.number == k.number {
		return l.tier.Floor
	}
	return 0
}

func (k *keeper) partition() (p *evidence.Partition, err error) {
	_, index, member := partition.SplitName(k.name)
	if !member {
		return nil, nil
	}
	err = k.look(k.ctx, func(st *state.Stream) error {
		p = &evidence.Partition{Set: st.Set().ID, Index: index, Count: st.Set().Partitions, Key: st.Set().Key}
		return nil
	})
	return p, err
}
