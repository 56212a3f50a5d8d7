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
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/stream"
)

func firstError[B any](batches iter.Seq2[B, error]) error {
	for _, err := range batches {
		return err
	}
	return nil
}

func errorOf[T any](_ T, err error) error { return err }

// everyOperation tries all that a client's handle can do.
func everyOperation(ctx context.Context, s *client.Stream) map[string]error {
	c := s.Consumer("risk") //nolint:staticcheck // a released API
	_, _, span := s.Span(ctx, 0, 3, 0, 3)
	return map[string]error{
		//nolint:staticcheck // a released API
		"span": span, "learn": errorOf(s.Learn(ctx, "sym", "AAPL")), "append": appendRecord(ctx, s),
		"range": firstError(s.Range(ctx, 0, 3)), "tail": firstError(s.Tail(ctx, 0)), "wait": s.WaitDurable(ctx, 1),
		"stats": errorOf(s.Stats(ctx)), "cursors": errorOf(s.Cursors(ctx)), "position": errorOf(c.Position(ctx)),
		"remove": c.Remove(ctx), "commit": c.Commit(ctx, 1), "reset": c.Reset(ctx, 1), "hold": c.Hold(ctx, 1),
	}
}

func wantUntouched(t *testing.T, s *client.Stream) {
	t.Helper()
	f, err := s.Stats(bounded(t))
	check(t, err)
	if f.Stats.NextSeq != 3 || len(f.Texts) > 0 || len(f.Stats.Consumers) > 0 {
		t.Errorf("the other stream was changed: %+v", f)
	}
}

func TestHandleOfRecreatedStream(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows cannot replace a directory that is in use")
	}
	atEachSite(t, func(t *testing.T, s *site) {
		ctx, as := bounded(t), client.StreamOptions{Producer: gatewayID}
		old := s.open("ops", "a", as)
		s.recreate("a")
		//nolint:staticcheck // a released API
		wantError(t, "learn, first of all", errorOf(old.Learn(ctx, "sym", "AAPL")), stream.ErrStreamChanged)
		successor := s.open("ops", "a", as) // the old handle does not occupy its producer
		for _, when := range []string{"same connection", "after a reconnect"} {
			for name, err := range everyOperation(ctx, old) {
				wantError(t, name+", "+when, err, stream.ErrStreamChanged)
			}
			wantUntouched(t, successor)
			s.disconnect()
		}
		check(t, appendRecord(ctx, successor))
		wantError(t, "open by ID", errorOf(s.dial("ops").OpenWith(ctx, "a", client.StreamOptions{ID: old.ID()})),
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
	wantUntouched(t, s.open("ops", "a", client.StreamOptions{}))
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
			s, err := c.Open(ctx, "a")
			check(t, err)
			original.stop()
			for name, err := range everyOperation(ctx, s) {
				if !errors.Is(err, stream.ErrStreamChanged) || errors.Is(err, client.ErrOtherCluster) != clustered[0] {
					t.Errorf("%s: %v", name, err)
				}
			}
			wantUntouched(t, other.open("ops", "a", client.StreamOptions{ID: s.ID()}))
			if clustered[0] {
				_, err = client.Dial(ctx, other.address, client.Options{Token: "ops", Cluster: c.ClusterID()})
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
	for name, operation := range map[string]func(context.Context, *client.Stream) error{
		"append": appendRecord,
		"range":  func(ctx context.Context, s *client.Stream) error { return firstError(s.Range(ctx, 0, 3)) },
	} {
		s, ctx := startSite(t, newRoot(t, "a"), false), bounded(t)
		old, h := s.open("ops", "a", client.StreamOptions{}), acquire(t, s.server.registry, "a")
		check(t, operation(ctx, old))
		s.recreate("a")
		_, _, err := h.Append(ctx, rows(h.Schema(), 0, 1), stream.AppendOptions{})
		wantError(t, "Handle.Append", err, stream.ErrStreamChanged)
		time.Sleep(identityPeriod) // any longer delay gives the same result
		wantError(t, name, operation(ctx, old), stream.ErrStreamChanged)
		wantUntouched(t, s.open("ops", "a", client.StreamOptions{}))
	}
}
