package host

import (
	"context"
	"errors"
	"iter"

	"example.com/ledger/internal/access"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var inMemory = segment.Internal(access.Key{}).InMemory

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
		for batch, err := range v.(resumer).Resume(ctx, from) {
			if errors.Is(err, stream.ErrPoisoned) { // no view shows this one
				yield(batch, err)
			}
			if err != nil || !inMemory(batch.Segment()) || !yield(batch, nil) {
				return
			}
		}
	}
}
