package stream

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"example.com/ledger/retention"
)

func TestCompactionRefusals(t *testing.T) {
	keep := retention.Policy{KeepRecords: 10}
	for name, change := range map[string]func(*Options){
		"no key":            func(o *Options) { o.Compaction.Key = "" },
		"unknown key":       func(o *Options) { o.Compaction.Key = "id" },
		"bad filter":        func(o *Options) { o.Compaction.Tombstone = "qty * 2 == 0" },
		"negative lifetime": func(o *Options) { o.Compaction.TombstoneLifetime = -1 },
		"only a lifetime":   func(o *Options) { o.Compaction.Tombstone = "" },
		"retention":         func(o *Options) { o.Retention = keep },
	} {
		o := keyedOptions(t)
		change(&o)
		if _, err := Create(t.TempDir(), o); !errors.Is(err, ErrOption) {
			t.Errorf("%s: %v", name, err)
		}
	}
	s := newKeyedRig(t, keyedOptions(t)).s
	_, retained := s.Retain(keep, false)
	_, tiered := s.Alter(Change{Tier: new(`{"url":"file:///b"}`)})
	_, plain := newKeyedRig(t, Options{Schema: s.Schema(), Capacity: 8}).s.Compact(t.Context())
	for i, err := range []error{retained, tiered, s.SetRetention(keep), plain} {
		if !errors.Is(err, ErrOption) {
			t.Errorf("call %d: %v", i, err)
		}
	}
}

func TestReadsOfTheBase(t *testing.T) {
	o, rng := keyedOptions(t), rand.New(rand.NewPCG(4, 34))
	o.Capacity, o.Durability = 512, Os
	r := newKeyedRig(t, o)
	for range 4000 {
		r.put(rng.Uint64N(3000), 1)
	}
	base := r.compact().Base
	snap, err := r.s.SnapshotWith(ReadOptions{Recheck: true})
	noError(t, err)
	defer func() { noError(t, snap.Close()) }()
	all := readUpdates(t, snap)
	for range 20 {
		from := rng.Uint64N(4000)
		to := from + rng.Uint64N(2000)
		var backward, timed []update
		for b, err := range snap.Backward(Seq(from), Seq(to)) {
			noError(t, err)
			run, err := Records[update](nil, b)
			noError(t, err)
			backward = append(run, backward...)
		}
		for b, err := range snap.TimeRange(int64(from), int64(to)) {
			noError(t, err)
			timed, err = Records(timed, b)
			noError(t, err)
		}
		want := slices.DeleteFunc(slices.Clone(all), func(u update) bool { return u.Seq < from || u.Seq >= to })
		if !slices.Equal(backward, want) || !slices.Equal(timed, want) {
			t.Fatalf("[%d, %d): %d and %d records, want %d", from, to, len(backward), len(timed), len(want))
		}
	}
	for seq, u := range r.log {
		row, err := snap.Get(nil, Seq(seq))
		gap, dropped := errors.AsType[*DroppedError](err)
		if kept := slices.Contains(all, u); kept && !slices.Equal(row, bytesOf([]update{u})) ||
			!kept && (!dropped || gap.Reason != "compacted") {
			t.Fatalf("record %d: %x, %v", seq, row, err)
		}
	}
	st, err := r.s.Stats()
	noError(t, errors.Join(err, st.FilesErr))
	if st.Records != uint64(len(all)) || st.Dropped != base.Removed() || st.Base != base || st.MinTime != all[0].Ts {
		t.Errorf("%d records and %+v: %+v", len(all), base, st)
	}
}

func TestSnapshotsOutliveAPass(t *testing.T) {
	r, rng := newKeyedRig(t, keyedOptions(t)), rand.New(rand.NewPCG(5, 34))
	r.churn(rng, 40)
	r.compact()
	r.churn(rng, 40)
	noError(t, r.s.awaitSealer())
	reader, err := openReaderOn(r.disk.FS(), keyedDir)
	noError(t, err)
	outside, err := reader.Snapshot()
	noError(t, err)
	r.compact()
	r.verify(outside, nil)
	r.churn(rng, 40)
	inside, err := r.s.Snapshot()
	noError(t, err)
	r.compact()
	r.verify(reader.Snapshot())
	noError(t, errors.Join(reader.Close(), r.s.Close()))
	r.verify(inside, nil)
	if bases := baseFiles(t, r.disk.FS(), keyedDir); len(bases) != 1 {
		t.Errorf("base files after the last snapshot: %v", bases)
	}
}

func TestConsumersOfACompactedStream(t *testing.T) {
	r, rng := newKeyedRig(t, keyedOptions(t)), rand.New(rand.NewPCG(6, 34))
	consumer := func(name string) *Consumer {
		c, err := openConsumerOn(r.disk.FS(), keyedDir, name)
		noError(t, err)
		return c
	}
	r.churn(rng, 80)
	noError(t, errors.Join(consumer("slow").Commit(20), consumer("slow").Hold(1000)))
	if report := r.compact(); report.Base.Horizon != 16 || report.HeldBy != "slow" {
		t.Errorf("with a hold: %+v", report)
	}
	noError(t, consumer("slow").Hold(0))
	r.compact()
	r.clock.Add(int64(keyedLifetime))
	base := r.compact().Base
	for _, err := range r.s.Consume(t.Context(), "slow", ConsumeOptions{}) {
		if !errors.Is(err, ErrCompacted) {
			t.Fatalf("below the purge point %d: %v", base.Purge, err)
		}
	}
	for b, err := range r.s.Consume(t.Context(), "slow", ConsumeOptions{Restart: true}) {
		noError(t, err)
		if at := consumer("slow").Position().Seq; at != 0 && at < base.Horizon {
			t.Fatalf("committed %d, below the horizon %d", at, base.Horizon)
		}
		if b.End() == 80 {
			break
		}
	}
}

func TestCompactionRunsInTheBackground(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	o := keyedOptions(t)
	o.Compaction.Manual = false
	o.OnEvent = func(e Event) {
		if e.Kind == EventCompacted && e.Err == nil {
			cancel()
		}
	}
	r := newKeyedRig(t, o)
	r.churn(rand.New(rand.NewPCG(7, 34)), 40)
	if <-ctx.Done(); !errors.Is(ctx.Err(), context.Canceled) {
		t.Fatal("no pass ran")
	}
	r.verify(r.s.Snapshot())
}

func TestBackupOfACompactedStream(t *testing.T) {
	r, rng := newKeyedRig(t, keyedOptions(t)), rand.New(rand.NewPCG(8, 34))
	fsys := r.disk.FS()
	for round := range 5 {
		if r.churn(rng, 35); round > 0 {
			r.compact()
		}
		r.clock.Add(int64(keyedLifetime))
		_, err := backupOn(t.Context(), fsys, keyedDir, "/r/copy", BackupOptions{})
		noError(t, err)
		reader, err := openReaderOn(fsys, "/r/copy")
		noError(t, err)
		r.verify(reader.Snapshot())
		noError(t, reader.Close())
		if got, want := baseFiles(t, fsys, "/r/copy"), baseFiles(t, fsys, keyedDir); !slices.Equal(got, want) {
			t.Fatalf("the copy has %v, want %v", got, want)
		}
	}
	restored, err := openOn(fsys, "/r/copy", OpenOptions{})
	noError(t, err)
	r.verify(restored.Snapshot())
	noError(t, errors.Join(restored.Close(), removeOn(fsys, "/r/copy", false)))
	if _, err := fsys.Stat("/r/copy"); err == nil {
		t.Error("Remove left files behind")
	}
}

func TestMissingBaseIsCorruption(t *testing.T) {
	r := newKeyedRig(t, keyedOptions(t))
	r.churn(rand.New(rand.NewPCG(9, 34)), 40)
	r.compact()
	fsys := r.disk.FS()
	noError(t, errors.Join(r.s.Close(), fsys.Remove(keyedDir+"/"+baseFiles(t, fsys, keyedDir)[0])))
	if _, err := openOn(fsys, keyedDir, OpenOptions{}); !errors.Is(err, ErrCorrupt) {
		t.Errorf("Open: %v", err)
	}
	reader, err := openReaderOn(fsys, keyedDir)
	noError(t, err)
	for _, err := range reader.Tail(t.Context(), 0) {
		if !errors.Is(err, ErrCorrupt) {
			t.Fatalf("Tail: %v", err)
		}
	}
	noError(t, reader.Close())
}

// A consumer with a Reader of its own shares nothing with the writer, like one in another process.
func TestOutsideConsumerDuringPasses(t *testing.T) {
	o, dir := keyedOptions(t), t.TempDir()
	o.Capacity, o.Durability, o.Compaction.Manual = 32, Os, false
	s, err := Create(dir, o)
	noError(t, err)
	const total = 3000
	want, rng, written := map[uint64]update{}, rand.New(rand.NewPCG(10, 34)), make(chan error, 1)
	go func() {
		var err error
		for seq := uint64(0); seq < total && err == nil; seq++ {
			u := update{Seq: seq, Key: rng.Uint64N(50), Qty: rng.Int64N(4)}
			applyUpdates(want, u)
			if _, _, err = s.Append(bytesOf([]update{u})); err == nil && seq%100 == 0 {
				_, err = s.Compact(t.Context())
			}
		}
		written <- errors.Join(err, s.Close())
	}()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	got := map[uint64]update{}
	for b, err := range Consume(ctx, dir, "outside", ConsumeOptions{}) {
		noError(t, err)
		updates, err := Records[update](nil, b)
		noError(t, err)
		if applyUpdates(got, updates...); b.End() == total {
			break
		}
	}
	if noError(t, <-written); !maps.Equal(got, want) {
		t.Errorf("the consumer has %v, want %v", got, want)
	}
}
