package everywhere

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/client"
	"example.com/ledger/internal/engine/follow"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/replay"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type replayRecord struct {
	Seq     uint64
	TS      int64
	Sum     int64
	Account string `ledger:"account,dict=u32"`
	Ref     string `ledger:"ref,char16"`
}

// replaySums makes no, one or two records of each input, with the running sum of its account.
type replaySums struct {
	Sums   map[string]int64
	ref    string
	before func(*replayRecord)
}

func newReplaySums() *replaySums { return &replaySums{Sums: map[string]int64{}, ref: "r"} }

func (s *replaySums) Apply(in *replayRecord, out []replayRecord) []replayRecord {
	if s.before != nil {
		s.before(in)
	}
	s.Sums[in.Account] += in.Sum
	for range in.Sum % 3 {
		out = append(out, replayRecord{TS: in.TS, Sum: s.Sums[in.Account], Account: in.Account, Ref: s.ref})
	}
	return out
}

func (s *replaySums) MarshalBinary() ([]byte, error) { return json.Marshal(s) }
func (s *replaySums) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, s) }

// A replayJob has its own connection, and the model of its streams.
type replayJob struct {
	*consumerSite
	feed, in, out store.Typed[replayRecord]
	model         *replaySums
	inputs        int
	want          []replayRecord
}

func newReplayJob(s *consumerSite) *replayJob {
	db, config := s.db, store.Config{Capacity: 64}
	if len(s.nodes) > 0 {
		db = s.connect(client.Options{})
	}
	return &replayJob{consumerSite: s, model: newReplaySums(),
		feed: must(store.Ensure[replayRecord](s.ctx, s.db, "in", config)),
		in:   must(store.Ensure[replayRecord](s.ctx, db, "in", config)),
		out:  must(store.Ensure[replayRecord](s.ctx, db, "out", config))}
}

// add appends inputs, some with accounts that are new.
func (j *replayJob) add(n int) {
	batch := make([]replayRecord, n)
	for i := range batch {
		j.inputs++
		batch[i] = replayRecord{TS: int64(j.inputs), Sum: int64(j.inputs), Account: fmt.Sprint("a", j.inputs/7)}
		j.want = j.model.Apply(&batch[i], j.want)
	}
	must(j.feed.Append(follow.Patient(j.ctx), batch))
}

func (j *replayJob) verify(state *replaySums) {
	j.t.Helper()
	var got []replayRecord
	for records, err := range j.out.Scan(follow.Patient(j.ctx), store.ScanRequest{}) {
		got = append(got, must(records, err)...)
	}
	for i := range j.want {
		j.want[i].Seq = uint64(i)
	}
	if !slices.Equal(got, j.want) || fmt.Sprint(state.Sums) != fmt.Sprint(j.model.Sums) {
		j.t.Fatalf("%d outputs and %v, want %d and %v", len(got), state.Sums, len(j.want), j.model.Sums)
	}
}

func TestReplayAtEachLocation(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	consumerSites(t, "directory server cluster", 0, func(t *testing.T, s *consumerSite) {
		j, o := newReplayJob(s), replay.Options{Dir: t.TempDir(), Every: 50}
		j.add(120)
		check(t, replay.Run(s.ctx, j.in, j.out, newReplaySums(), o))
		check(t, replay.Run(s.ctx, j.in, j.out, newReplaySums(), replay.Options{}))
		changed := newReplaySums()
		changed.ref = "other"
		err := replay.Run(s.ctx, j.in, j.out, changed, replay.Options{})
		wantError(t, err, replay.ErrDiverged)

		// A second instance overtakes the first.
		j.add(30)
		first := newReplaySums()
		overtake := sync.OnceFunc(func() {
			check(t, replay.Run(s.ctx, j.in, j.out, newReplaySums(), replay.Options{}))
		})
		first.before = func(*replayRecord) { overtake() }
		wantError(t, replay.Run(s.ctx, j.in, j.out, first, o), stream.ErrSeqMismatch)

		j.add(100)
		must(j.in.Stream().Seal(s.ctx))
		must(j.in.Stream().Retain(s.ctx, retention.Policy{KeepRecords: 1}, false))
		if first := must(j.in.Stream().Locate(s.ctx, store.Start{})); first > 100 {
			t.Fatalf("retention kept the inputs from %d, and the older snapshot is at 100", first)
		}
		state := newReplaySums()
		check(t, replay.Run(s.ctx, j.in, j.out, state, o))
		j.verify(state)
	})
}

// One following run survives the loss of the leader, or a restart of the server, wherever that strikes it.
func TestReplaySurvivesFailover(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	for _, moment := range longtest.Short([]string{"any"}, []string{"start", "append", "snapshot", "any"}) {
		t.Run(moment, func(t *testing.T) {
			t.Parallel()
			consumerSites(t, "server cluster", 0, func(_ *testing.T, s *consumerSite) {
				replayThroughFailover(newReplayJob(s), moment)
			})
		})
	}
}

func replayThroughFailover(j *replayJob, moment string) {
	ctx, cancel := context.WithCancel(j.ctx)
	defer cancel()
	var failing sync.WaitGroup
	state := newReplaySums()
	state.before = func(in *replayRecord) {
		switch {
		case in.Seq != 50:
		case moment == "append":
			j.failOver()
		case moment == "any":
			failing.Go(j.failOver)
		}
	}
	o := replay.Options{Dir: j.t.TempDir(), Every: 5, Follow: true, OnStep: func(p replay.Progress) error {
		if moment == "snapshot" && p.Input == 50 {
			j.failOver()
		}
		if p.CaughtUp && p.Input == 120 {
			failing.Wait()
			j.add(20)
		} else if p.Input == 140 {
			cancel()
		}
		return nil
	}}
	j.add(120)
	if moment == "start" {
		j.failOver()
	}
	err := replay.Run(ctx, j.in, j.out, state, o)
	failing.Wait()
	wantError(j.t, err, context.Canceled)
	j.verify(state)

	state, o.Follow, o.OnStep = newReplaySums(), false, nil
	state.before = func(in *replayRecord) { j.t.Errorf("record %d was applied after the last snapshot", in.Seq) }
	check(j.t, replay.Run(j.ctx, j.in, j.out, state, o))
	j.verify(state)
}
