package host

import (
	"context"

	"example.com/ledger/dictionary"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Source reads a driver's stream, or only one of its partitions.
type Source struct {
	d    *Driver
	only int // a partition, or wholeSet
}

const wholeSet = -1

var (
	_ report.KeyedSource   = Source{}
	_ store.OnDemandSource = Source{}
)

// log returns the partition at an index of the source's views.
func (s Source) log(index int) log {
	if s.only != wholeSet {
		index = s.only
	}
	return log{d: s.d, index: index}
}

// Schema returns the version in which the source reads.
func (s Source) Schema() *schema.Schema { return s.d.schema }

// View implements report.Source.
func (s Source) View(ctx context.Context) (*report.View, error) {
	if err := s.d.Refresh(ctx); err != nil {
		return nil, err
	}
	layout := s.d.Layout()
	v := &report.View{ID: layout.ID, Partitioned: layout.Partitions > 0}
	parts := max(1, layout.Partitions)
	if s.only != wholeSet {
		v.ID, v.Partitioned, parts = s.d.ID(s.only), false, 1
	}
	for i := range parts {
		_, err := read(ctx, s.log(i), func(part View) (any, error) {
			snap, err := part.Snapshot()
			if err == nil {
				v.Snapshots = append(v.Snapshots, snap)
			}
			return nil, err
		})
		if err != nil {
			v.Close()
			return nil, err
		}
		if embedded, ok := s.d.Holder.(*held); ok {
			embedded.noteRead(s.log(i).index)
		}
	}
	return v, nil
}

// Dictionary implements report.Source.
func (s Source) Dictionary(ctx context.Context) (*dictionary.Dictionary, error) {
	return s.d.Dictionary(ctx, (*Dictionaries).Load)
}

// DictionaryOnDemand implements store.OnDemandSource.
func (s Source) DictionaryOnDemand(ctx context.Context) (*dictionary.Dictionary, error) {
	return s.d.Dictionary(ctx, (*Dictionaries).OnDemand)
}

// CodesEpoch implements codeguard.Source.
func (s Source) CodesEpoch() (epoch uint64, locked bool) { return s.d.CodesEpoch() }

// Wait implements report.Source.
func (s Source) Wait(ctx context.Context, index int, next stream.Seq) error {
	_, err := with(ctx, s.log(index), NeedRead, func(p Part) (any, error) { return nil, p.Await(ctx, next) })
	return err
}

// PartitionKey implements report.KeyedSource.
func (s Source) PartitionKey() string { return store.KeyIn(s.d.Layout(), s.d.history, s.d.schema) }
