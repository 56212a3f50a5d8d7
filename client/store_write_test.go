package client

import (
	"errors"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func TestStoreAppendsOnce(t *testing.T) {
	eachKind(t, func(t *testing.T, f *fixture) {
		f.budget.Store(2000)
		var all sync.WaitGroup
		for i := range 4 {
			all.Go(func() {
				for k := range 30 {
					must(f.Append(f.ctx, rows(f.Schema(), 30*i+k, 1)))
				}
			})
		}
		all.Wait()
		got, _ := f.scan(f.direct, store.ScanRequest{})
		if slices.Sort(got); !slices.Equal(got, times(f.Schema(), rows(f.Schema(), 0, 120))) || f.dials.Load() < 2 {
			t.Errorf("got %v over %d connections", got, f.dials.Load())
		}
	})
}

func TestExplicitProducers(t *testing.T) {
	f := newFixture(t, 0)
	for i, first := range []int{0, 1, 2, 3, 0, 3, 2} {
		o := stream.AppendOptions{Producer: stream.ProducerID{1, byte(first / 2)}, Number: uint64(1 + first%2),
			At: new(stream.Seq(first))}
		done := must(f.AppendWith(f.ctx, rows(f.Schema(), first, 1), o))[0]
		if int(done.First) != first || done.Repeated != (i > 3) {
			t.Errorf("append %d: %+v", i, done)
		}
	}
	o := stream.AppendOptions{Producer: stream.ProducerID{1}, Number: 2}
	wantError(t, failure(f.AppendWith(f.ctx, rows(f.Schema(), 9, 1), o)), stream.ErrProducer)
	if newest := must(f.Producer(f.ctx, o.Producer)); newest != 2 {
		t.Errorf("newest batch %d, want 2", newest)
	}
	wantError(t, f.Sync(f.ctx), nil)
}

func TestClosedStreamsReleaseHandles(t *testing.T) {
	longtest.Slow(t)
	f := newFixture(t, 0)
	for i := range 520 { // with two handles each
		s := must(f.db.Open(f.ctx, "s", store.OpenOptions{}))
		must(s.Append(f.ctx, rows(f.Schema(), i, 1)))
		_, _, err := must(s.Consumer(f.ctx, "c")).Position(f.ctx)
		wantError(t, errors.Join(err, s.Close()), nil)
	}
	if f.dials.Load() != 1 {
		t.Errorf("%d connections, want 1", f.dials.Load())
	}
}
