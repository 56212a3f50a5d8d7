package server

import (
	"context"
	"errors"
	"iter"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func firstError[B any](batches iter.Seq2[B, error]) error {
	for _, err := range batches {
		return err
	}
	return nil
}

func errorOf[T any](_ T, err error) error { return err }

// everyOperation tries all that a client's stream can do.
func everyOperation(t *testing.T, s *store.Stream) map[string]error {
	ctx := bounded(t)
	c, err := s.Consumer(ctx, "risk")
	check(t, err)
	_, _, position := c.Position(ctx)
	return map[string]error{
		"intern": errorOf(s.Intern(ctx, "sym", "AAPL")), "append": appendRecord(ctx, s), "sync": s.Sync(ctx),
		"scan": firstError(s.Scan(ctx, store.ScanRequest{})), "tail": firstError(s.Scan(ctx, store.ScanRequest{Follow: true})),
		"query": sumOf(ctx, s), "describe": errorOf(s.Describe(ctx)), "position": position, "remove": c.Remove(ctx),
		"commit": c.Commit(ctx, stream.Position{Stream: s.ID(), Seq: 1}), "reset": c.Reset(ctx, 1), "hold": c.Hold(ctx, 1),
	}
}

func wantUntouched(t *testing.T, s *store.Stream) {
	t.Helper()
	d, err := s.Dictionary(bounded(t))
	check(t, err)
	if stats := statsOf(t, s); stats.NextSeq != 3 || len(d.Texts()) > 0 || len(stats.Consumers) > 0 {
		t.Errorf("the other stream was changed: %+v, %v", stats, d.Texts())
	}
}

func TestHandleOfRecreatedStream(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot replace a directory that is in use")
	}
	atEachSite(t, func(t *testing.T, s *site) {
		ctx, old := bounded(t), s.open("ops", "a")
		oldGateway := openProducer(t, old, gatewayID, store.ProducerOptions{})
		s.recreate("a")
		wantError(t, "intern, first of all", errorOf(old.Intern(ctx, "sym", "AAPL")), stream.ErrStreamChanged)
		successor := s.open("ops", "a")
		gateway := openProducer(t, successor, gatewayID, store.ProducerOptions{}) // the old handle does not occupy it
		wantError(t, "the old producer", appendRecord(ctx, oldGateway), stream.ErrStreamChanged)
		for _, when := range []string{"same connection", "after a reconnect"} {
			for name, err := range everyOperation(t, old) {
				wantError(t, name+", "+when, err, stream.ErrStreamChanged)
			}
			wantUntouched(t, successor)
			s.disconnect()
		}
		check(t, appendRecord(ctx, gateway))
		c := s.raw("ops")
		wantError(t, "open by ID", c.want(c.ask(&protocol.Open{Name: "a", Stream: old.ID()}), &protocol.Opened{}),
			stream.ErrStreamChanged)
	})
}

func TestNodeHandlesOfRecreatedStream(t *testing.T) {
	s, ctx := startSite(t, newRoot(t, "a"), true), bounded(t)
	consumer, h := s.node.Consumer("a", "risk"), acquire(t, s.server.registry, "a")
	check(t, errorOf(consumer.Position(ctx)))
	next, stop := iter.Pull2(s.node.Tail(ctx, "a", 0))
	defer stop()
	_, err, _ := next()
	check(t, err)
	s.recreate("a")
	_, err, _ = next()
	wantError(t, "tail", err, stream.ErrStreamChanged)
	wantError(t, "commit", consumer.Commit(ctx, 1), stream.ErrStreamChanged)
	wantError(t, "position", errorOf(consumer.Position(ctx)), stream.ErrStreamChanged)
	_, _, err = h.Append(ctx, rows(h.Schema(), 0, 1), stream.AppendOptions{})
	wantError(t, "append", err, stream.ErrStreamChanged)
	wantUntouched(t, s.open("ops", "a"))
}

// TestNoFailoverToCopy: a server or cluster made from a backup has the same stream IDs.
func TestNoFailoverToCopy(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for name, clustered := range map[string][2]bool{"servers": {}, "clusters": {true, true}, "mixed": {true, false}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx, root, backup := bounded(t), newRoot(t, "a"), t.TempDir()
			check(t, errorOf(restoring.Copy(ctx, filepath.Join(root, "a"), filepath.Join(backup, "a"))))
			original, other := startSite(t, root, clustered[0]), startSite(t, backup, clustered[1])
			c := original.dial("ops", other.address)
			s := openStream(t, c, "a")
			p := openProducer(t, s, gatewayID, store.ProducerOptions{})
			original.stop()
			results := everyOperation(t, s)
			results["producer"] = appendRecord(ctx, p)
			for name, err := range results {
				if !errors.Is(err, stream.ErrStreamChanged) || !errors.Is(err, client.ErrOtherCluster) {
					t.Errorf("%s: %v", name, err)
				}
			}
			wantUntouched(t, other.open("ops", "a"))
			if clustered[0] {
				_, err := client.Dial(ctx, other.address, client.Options{Token: "ops", Cluster: c.ClusterID()})
				wantError(t, "dial by cluster ID", err, client.ErrOtherCluster)
			}
		})
	}
}

// TestMovedDirectory: a handle notices the replacement although nobody has opened the new stream.
func TestMovedDirectory(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot replace a directory that is in use")
	}
	for name, operation := range map[string]func(context.Context, *store.Stream) error{
		"append": func(ctx context.Context, s *store.Stream) error { return appendRecord(ctx, s) },
		"scan": func(ctx context.Context, s *store.Stream) error {
			return firstError(s.Scan(ctx, store.ScanRequest{}))
		},
	} {
		s, ctx := startSite(t, newRoot(t, "a"), false), bounded(t)
		old, h := s.open("ops", "a"), acquire(t, s.server.registry, "a")
		check(t, operation(ctx, old))
		s.recreate("a")
		_, _, err := h.Append(ctx, rows(h.Schema(), 0, 1), stream.AppendOptions{})
		wantError(t, "Handle.Append", err, stream.ErrStreamChanged)
		time.Sleep(identityPeriod) // any longer delay gives the same result
		wantError(t, name, operation(ctx, old), stream.ErrStreamChanged)
		wantUntouched(t, s.open("ops", "a"))
	}
}
