package host

import (
	"context"
	"errors"
	"iter"

	"example.com/ledger/dictionary"
	"example.com/ledger/report"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// A Source reads a driver's stream, or only one of its partitions.
type Source struct {
	d    *Driver
	only int  // a partition, or wholeSet
	spin bool // see Spinning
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
	_, err := with(ctx, s.log(index), NeedRead, func(p Part) (any, error) { return nil, p.Await(ctx, next, s.spin) })
	return err
}

// Spinning returns a source whose Wait and Recent wait in a busy loop.
func (s Source) Spinning() report.Source {
	s.spin = true
	return s
}

// PartitionKey implements report.KeyedSource.
func (s Source) PartitionKey() string {
	return s.d.Layout().KeyIn(s.d.history, s.d.schema)
}

// A resumer is the view of an embedded program: a *stream.Stream or a *stream.Reader.
type resumer interface {
	Resume(ctx context.Context, p stream.Position) iter.Seq2[stream.Batch, error]
}

// Recent yields the batches of the first partition after a position, until ctx ends or one is not in memory. Such
// records stay readable when ctx ends during the loop's body; those of a bucket would not.
//
// It returns nil on a server, which checks roles and staleness at each step.
func (s Source) Recent(ctx context.Context, from stream.Position) iter.Seq2[stream.Batch, error] {
	if _, embedded := s.d.Holder.(*held); !embedded {
		return nil
	}
	return func(yield func(stream.Batch, error) bool) {
		v, err := read(ctx, s.log(0), func(v View) (View, error) { return v, nil }) // a held needs no loan to read
		if err != nil {
			return // the next view shows the problem
		}
		if s.spin {
			v = spinning(v)
		}
		for batch, err := range v.(resumer).Resume(ctx, from) {
			if errors.Is(err, stream.ErrPoisoned) { // no view shows this one
				yield(batch, err)
			}
			if err != nil || batch.Segment().File() != nil || !yield(batch, nil) {
				return
			}
		}
	}
}
