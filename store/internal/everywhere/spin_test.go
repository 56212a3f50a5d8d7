package everywhere

import (
	"context"
	"errors"
	"iter"
	"net"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/report"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// followsEachAppend appends a record whenever the loop has received the one before.
func followsEachAppend(t *testing.T, writer *fixture, loop iter.Seq2[store.Records, error]) {
	t.Helper()
	const total = 40
	writer.fill(0, 1)
	var appending sync.WaitGroup
	defer appending.Wait()
	next := 0
	for step, err := range loop {
		check(t, err)
		for _, at := range step.At {
			if seq := step.Segment.SeqAt(int(at)); seq != uint64(next) {
				t.Fatalf("record %d came in place of %d", seq, next)
			}
			next++
		}
		if next == total {
			return
		}
		n := next
		appending.Go(func() { writer.fill(n, n+1) }) // the loop may be waiting by then
	}
	t.Fatalf("the loop ended at %d", next)
}

func TestSpinningFollowsADirectory(t *testing.T) {
	loops := map[string]func(context.Context, *store.Stream) iter.Seq2[store.Records, error]{
		"scan": func(ctx context.Context, s *store.Stream) iter.Seq2[store.Records, error] {
			return s.Scan(ctx, store.ScanRequest{Follow: true, Spin: true})
		},
		"consumer": func(ctx context.Context, s *store.Stream) iter.Seq2[store.Records, error] {
			return s.Consume(ctx, "risk", store.ConsumeOptions{Spin: true})
		},
	}
	for name, loop := range loops {
		t.Run(name+" in the writer's store", func(t *testing.T) {
			f := newFixture(t, false, 0, 16)
			followsEachAppend(t, f, loop(f.ctx, f.Stream))
		})
		t.Run(name+" in another store", func(t *testing.T) {
			f := newFixture(t, false, 0, 16)
			other := must(connect.Open(f.ctx, f.root, connect.Options{}))
			t.Cleanup(func() { check(t, other.Close()) })
			followsEachAppend(t, f, loop(f.ctx, must(other.Open(f.ctx, "s", store.OpenOptions{}))))
		})
	}
}

func TestSpinningIsRefusedElsewhere(t *testing.T) {
	for _, f := range []*fixture{newFixture(t, true, 0, 16), newFixture(t, false, 2, 16)} {
		for _, err := range f.Scan(f.ctx, store.ScanRequest{Follow: true, Spin: true}) {
			wantError(t, err, stream.ErrOption)
		}
		for _, err := range f.Consume(f.ctx, "risk", store.ConsumeOptions{Spin: true}) {
			wantError(t, err, stream.ErrOption)
		}
	}
	f := newFixture(t, false, 0, 16)
	var last error
	for _, last = range f.Scan(f.ctx, store.ScanRequest{Spin: true}) {
	}
	if _, ok := errors.AsType[*report.ArgumentError](last); !ok {
		t.Errorf("without Follow: %v", last)
	}
	wantError(t, failure(server.OpenRegistry(f.root, server.RegistryOptions{Spin: true})), stream.ErrOption)
}

func TestSpinningReadOnlyServer(t *testing.T) {
	f := newFixture(t, false, 0, 16)
	registry := must(server.OpenRegistry(f.root, server.RegistryOptions{ReadOnly: true, Spin: true}))
	s := server.New(registry, server.Options{Access: server.TokenAccess("secret")})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	t.Cleanup(func() { check(t, errors.Join(s.Shutdown(f.ctx), registry.Close())) })
	o := connect.Options{Client: client.Options{Token: "secret"}}
	remote := must(connect.Open(f.ctx, "ledger://"+l.Addr().String(), o))
	t.Cleanup(func() { check(t, remote.Close()) })
	fills := must(remote.Open(f.ctx, "s", store.OpenOptions{}))
	followsEachAppend(t, f, fills.Scan(f.ctx, store.ScanRequest{Follow: true}))
}
