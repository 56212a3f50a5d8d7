package everywhere

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/partition"
	"example.com/ledger/replay"
	"example.com/ledger/retention"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

func TestReplayPartitionIntoItsNamesake(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumerSites(t, "directory server cluster", 0, func(t *testing.T, s *consumerSite) {
		config := store.Config{Capacity: 64, Partitions: 3, Key: "account"}
		in := must(store.Ensure[replayRecord](s.ctx, s.db, "in", config))
		out := must(store.Ensure[replayRecord](s.ctx, s.db, "out", config))
		run := func(out store.Typed[replayRecord], i int) error {
			return replay.Run(s.ctx, must(in.Partition(i)), must(out.Partition(i)), newReplaySums(), replay.Options{})
		}
		model, want := newReplaySums(), 0
		for round := range 2 {
			batch := make([]replayRecord, 30)
			for i := range batch {
				batch[i] = replayRecord{TS: 1, Sum: int64(i), Account: fmt.Sprint("a", 20*round+i)}
				want += len(model.Apply(&batch[i], nil))
			}
			must(in.Append(s.ctx, batch))
			var running sync.WaitGroup
			for i := range 3 {
				running.Go(func() { wantError(t, run(out, i), nil) })
			}
			running.Wait()
		}
		if got := len(scanAll(t, out)); got != want {
			t.Errorf("%d outputs, want %d", got, want)
		}

		// A set with codes of its own keeps them.
		other := must(store.Ensure[replayRecord](s.ctx, s.db, "other", config))
		must(other.Stream().Intern(s.ctx, "account", "house"))
		wantText(t, run(other, 0), partition.ErrKey, "replay into a new set")
	})
}

// The first instance is stuck in a step while it loses its lock, and the second takes over.
func TestReplacedInstanceActsNoMore(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumerSites(t, "server cluster", 0, func(t *testing.T, s *consumerSite) {
		j := newReplayJob(s)
		j.add(5)
		var numbers []uint64
		o := replay.Options{Standby: true, Logger: slog.New(slog.DiscardHandler)}
		o.OnStep = func(p replay.Progress) error {
			numbers = append(numbers, p.Takeover)
			return nil
		}
		first := newReplaySums()
		first.before = func(in *replayRecord) {
			if in.Seq != 0 {
				return
			}
			// The count of a successor that has come and gone, which the lock alone would not show.
			check(t, must(j.feed.Stream().Consumer(s.ctx, "replay-out.progress")).Reset(s.ctx, 0))
			s.failOver()
		}
		err := replay.Run(s.ctx, j.in, j.out, first, o)
		wantError(t, err, replay.ErrReplaced)
		wantError(t, err, stream.ErrSeqMismatch)
		next := newReplaySums()
		check(t, replay.Run(s.ctx, j.in, j.out, next, o))
		j.verify(next)
		if got := fmt.Sprint(numbers); got != "[1 3 3]" {
			t.Errorf("OnStep was called in the takeovers %s", got)
		}
	})
}

func TestOnlyInstanceKeepsItsTurnThroughAFailover(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumerSites(t, "server cluster", 0, func(t *testing.T, s *consumerSite) {
		j, state := newReplayJob(s), newReplaySums()
		ctx, cancel := context.WithCancel(s.ctx)
		defer cancel()
		o := replay.Options{Standby: true, Follow: true, OnStep: func(p replay.Progress) error {
			if p.Takeover != 1 {
				t.Errorf("got %+v", p)
			}
			switch p.Input {
			case 0:
				s.failOver()
				j.add(5)
			case 5:
				cancel()
			}
			return nil
		}}
		wantError(t, replay.Run(ctx, j.in, j.out, state, o), context.Canceled)
		j.verify(state)
	})
}

// A paddedSums fills a segment of its stream with each snapshot.
type paddedSums struct{ *replaySums }

func (s paddedSums) MarshalBinary() ([]byte, error) {
	b, err := s.replaySums.MarshalBinary()
	return append(b, bytes.Repeat([]byte(" "), 1<<20)...), err
}

func TestSnapshotsNeedOnlyTheirOwnAdmin(t *testing.T) {
	t.Parallel()
	ctx, root, rules := t.Context(), t.TempDir(), filepath.Join(t.TempDir(), "access")
	open := func(db *store.Store) (in, out store.Typed[replayRecord], saved *store.Stream) {
		return must(store.Ensure[replayRecord](ctx, db, "in", store.Config{})),
			must(store.Ensure[replayRecord](ctx, db, "out", store.Config{})), must(replay.EnsureSnapshots(ctx, db, "saved"))
	}
	direct := must(connect.Open(ctx, root, connect.Options{}))
	in, _, _ := open(direct)
	must(in.Append(ctx, make([]replayRecord, 5)))
	check(t, direct.Close())

	rule := fmt.Appendf(nil, "service sha256:%x admin in out saved\n", sha256.Sum256([]byte("secret")))
	check(t, os.WriteFile(rules, rule, 0o600))
	registry := must(server.OpenRegistry(root, server.RegistryOptions{Stream: patientWrites}))
	s := server.New(registry, server.Options{Access: must(server.OpenAccess(rules))})
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() { _ = s.Serve(l) }() // a failure shows in the requests
	db := must(connect.Open(ctx, "ledger://"+l.Addr().String(),
		connect.Options{Client: client.Options{Token: "secret", DeadTimeout: poll.Patience}}))

	in, out, saved := open(db)
	o := replay.Options{Snapshots: saved, Every: 1}
	check(t, replay.Run(ctx, in, out, paddedSums{newReplaySums()}, o))
	if must(saved.Locate(ctx, store.Start{})) == 0 {
		t.Error("no old snapshot was removed")
	}
	must(saved.Retain(ctx, retention.Policy{MaxBytes: 1}, false))
	if list := must(replay.ListSnapshots(ctx, o)); len(list) != 2 || list[0].Status != replay.SnapshotOlder {
		t.Errorf("the snapshots are %+v", list)
	}
	wantError(t, failure(in.Stream().Retain(ctx, retention.Policy{MaxBytes: 1}, false)), wire.ErrAccess)
	wantError(t, failure(saved.Seal(ctx)), wire.ErrAccess)
	check(t, db.Close())
	check(t, s.Shutdown(ctx))
	check(t, registry.Close())
}
