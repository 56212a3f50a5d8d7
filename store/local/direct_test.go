package local_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/host"
	"example.com/ledger/stream"
)

// An import has the stream alone, although a handle has kept its writer.
func TestKeptWriterWaitsForAnImport(t *testing.T) {
	fills := costFills(t)
	one := []costFill{{TS: time.Unix(1, 0), ID: "ORDER-0001", Sym: "ACME"}}
	next := stream.Seq(0)
	appendOne := func() {
		if done, err := fills.Append(t.Context(), one); err != nil || done[0].First != next {
			t.Errorf("got %v, %v; want record %d", done, err, next)
		}
		next++
	}
	for range 3 {
		appendOne()
		appendOne()
		var gateway sync.WaitGroup
		err := host.Exclusively(fills.Stream(), func(s *stream.Stream) error {
			at := next
			next++
			gateway.Go(appendOne)
			time.Sleep(10 * time.Millisecond) // an append that does not wait gets ahead
			_, _, err := s.AppendAt(at, make([]byte, s.Schema().Width()))
			return err
		})
		gateway.Wait()
		if err != nil {
			t.Fatal(err)
		}
	}
	ended, end := context.WithCancel(t.Context())
	end()
	if _, err := fills.Append(ended, one); !errors.Is(err, context.Canceled) {
		t.Errorf("after the context has ended: %v", err)
	}
	if err := fills.Stream().Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := fills.Append(t.Context(), one); !errors.Is(err, stream.ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
}
