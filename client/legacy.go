package client

// A legacy server does not announce protocol.Call. The legacy files implement as much of package store
// as the other messages allow. Newer servers accept those too, so a failover in between is harmless.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/partition"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

func (b *backend) legacyOpen(ctx context.Context, name string, o store.OpenOptions) (wirecall.Opened, error) {
	s, err := b.client.open(ctx, name, StreamOptions{MaxStaleness: o.MaxStaleness}, false)
	if err != nil {
		return wirecall.Opened{}, err
	}
	defer s.release()
	if o.Write && s.ReadOnly() {
		err = fmt.Errorf("%w: the credential may not append to %s", wire.ErrAccess, name)
		if l, _ := b.client.live(ctx); l != nil && l.welcome.ReadOnly {
			err = wire.ErrReadOnly
		}
	}
	return wirecall.Opened{Schema: s.schema, Layout: partition.Layout{ID: s.ID()}, IDs: s.opened.ID[:],
		BatchMax: []int{s.BatchMax()}}, err
}

func (b *backend) legacyManage(ctx context.Context, change protocol.Change) error {
	if b.client.ClusterID() == "" {
		return fmt.Errorf("managing streams outside a cluster is %w", errLegacy)
	}
	_, err := b.client.Manage(ctx, change)
	return err
}

func (b *backend) legacyCreate(ctx context.Context, name string, c store.Config) error {
	if c.Partitions != 0 || c.AppendTime || c.SyncEvery != 0 || c.Backlog != (stream.Backlog{}) ||
		!c.Compaction.IsZero() || c.Journals != 0 && c.Journals != stream.JournalsMin ||
		c.Durability != stream.Commit && c.Durability != stream.Replicated {
		return fmt.Errorf("%w: settings other than capacity, layout, retention and the first sequence number are %w",
			stream.ErrOption, errLegacy)
	}
	n := &protocol.NewStream{Name: name, Schema: c.Schema, Capacity: c.Capacity, Layout: c.Layout.String(),
		FirstSeq: uint64(c.FirstSeq)}
	if !c.Retention.IsZero() {
		n.Retention = &c.Retention
	}
	return b.legacyManage(ctx, protocol.Change{Create: n})
}

// legacyChange checks the stream's ID, makes a change, and returns the settings from before it.
func (p *part) legacyChange(ctx context.Context, change protocol.Change) (store.Config, error) {
	d, err := p.legacyDescribe(ctx)
	if err != nil {
		return d.Config, err
	}
	return d.Config, p.d.legacyManage(ctx, change)
}

func (p *part) legacyAlter(ctx context.Context, c stream.Change) (store.Config, error) {
	if c != (stream.Change{Capacity: c.Capacity, Retention: c.Retention}) {
		return store.Config{}, fmt.Errorf("%w: changes other than capacity and retention are %w",
			stream.ErrOption, errLegacy)
	}
	altered := &protocol.AlteredStream{Name: p.name, Capacity: *cmp.Or(c.Capacity, new(0)), Retention: c.Retention}
	config, err := p.legacyChange(ctx, protocol.Change{Alter: altered})
	config.Capacity = cmp.Or(altered.Capacity, config.Capacity)
	config.Retention = *cmp.Or(c.Retention, &config.Retention)
	return config, err
}

// legacyStats is the whole response to Stats.
type legacyStats struct {
	Figures
	Texts        map[string][]dictionary.Entry `json:"texts"`
	ConsumersErr string                        `json:"consumers_error"`
}

func (s *Stream) legacyStats(ctx context.Context) (f legacyStats, err error) {
	var m protocol.Stats
	if err = s.call(ctx, &m, func(handle uint32) protocol.Message { return &protocol.Stats{Handle: handle} }); err == nil {
		err = json.Unmarshal(m.JSON, &f)
	}
	return f, err
}

func (p *part) legacyDescribe(ctx context.Context) (d store.Description, err error) {
	s, err := p.openHandle(ctx)
	if err != nil {
		return d, err
	}
	defer s.release()
	f, err := s.legacyStats(ctx)
	if err != nil {
		return d, err
	}
	d = store.Description{ID: p.id, Stats: f.Stats, Counters: true, Config: store.Config{
		Schema: s.schema, Capacity: f.Capacity, Durability: s.Durability(), SyncEvery: f.SyncEvery,
		Retention: f.Retention, AppendTime: f.AppendTime, FirstSeq: f.Stats.StartSeq}}
	if f.ConsumersErr != "" {
		d.Stats.ConsumersErr = errors.New(f.ConsumersErr)
	}
	if d.Config.Layout, err = segment.ParseLayout(f.Layout); err != nil || d.Stats.Tier == nil {
		return d, err
	}
	first, err := s.oldest(ctx)
	if first < d.Stats.FirstSeq {
		d.TieredRecords, d.TierError = uint64(d.Stats.FirstSeq-first), errLegacy.Error()
		d.Stats.FirstSeq, d.Stats.Records = first, d.Stats.Records+d.TieredRecords
		d.Stats.Dropped -= min(d.Stats.Dropped, d.TieredRecords)
	}
	return d, err
}

func (p *part) legacyDictionary(ctx context.Context) (wirecall.Dictionary, error) {
	s, err := p.handle(ctx)
	if err != nil {
		return wirecall.Dictionary{}, err
	}
	f, err := s.legacyStats(ctx)
	return wirecall.Dictionary{Fields: f.Texts}, err
}

// legacyIntern stores only the strings. Decimals and ticks affect printing, not values.
func (p *part) legacyIntern(ctx context.Context, field string, entries []dictionary.Entry) ([]uint64, error) {
	texts, size := make([]string, len(entries)), 0
	for i, e := range entries {
		quoted, _ := json.Marshal(e.Text) // a string always has a JSON form
		if texts[i], size = e.Text, size+len(quoted)+1; size+len(field) > rowsMax {
			return nil, errTooLarge
		}
		if e.Tick != "" {
			p.d.note("storing the tick of %s is %v", e.Text, errLegacy)
		}
	}
	s, err := p.handle(ctx)
	if err != nil {
		return nil, err
	}
	return s.Learn(ctx, field, texts...)
}
