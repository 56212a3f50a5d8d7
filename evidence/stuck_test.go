package evidence

import (
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

func TestRetentionEmptiesAFullDisk(t *testing.T) {
	longtest.Slow(t)
	for _, free := range longtest.Short([]int64{100}, []int64{0, 100}) { // none, or enough for a part of a frame
		r := newRig(t, stream.Options{Capacity: 100})
		r.learn(1000) // the log's file is larger than the reserve
		r.append(450)
		check(r.s.Seal())
		c := r.enable()
		engine.AwaitIdle(r.s) // or a new WAL file could take space that the filler expects
		const capacity = 1 << 24
		r.disk.SetCapacity(capacity)
		check(disk.Make(r.fs, "/filler", false, disk.Zeros(must(r.fs.Free(dir))-free)))
		if dropped, err := r.s.Retain(retention.Policy{BeforeSeq: 300}, false); len(dropped) != 3 {
			t.Fatalf("%d bytes free: dropped %v: %v", free, dropped, err)
		}
		must(verifyOn(r.fs, c, r.checkpoint()))
	}
}

func TestEnableIsAChangeOfItsOwn(t *testing.T) {
	r := newRig(t, stream.Options{})
	check(must(Open(r.s, r.o)).Start(t.Context(), Start{}))
	is(t, failure(r.s.Alter(stream.Change{Evidence: true, Capacity: new(50)})), stream.ErrOption, "of its own")
}

type counted struct {
	foreground
	running *atomic.Int32
}

func (c counted) Close() error {
	c.running.Add(-1)
	return nil
}

// closesSlowly holds Close at the point where it has stopped the evidence but not yet closed the stream.
type closesSlowly struct {
	stream.Tier
	during func()
}

func (c closesSlowly) Close() error {
	c.during()
	return nil
}

func TestEnableDuringCloseLeavesNoSigner(t *testing.T) {
	r := newRig(t, stream.Options{})
	check(must(Open(r.s, r.o)).Start(t.Context(), Start{}))
	must(r.s.Alter(stream.Change{Tier: new(`{"url":"none"}`)}))
	check(r.s.Close())
	var running atomic.Int32
	s := must(streamtest.Open(r.fs, dir, stream.OpenOptions{
		Evidence: func(*stream.Stream, func(), func(error)) (stream.Evidence, error) {
			running.Add(1)
			return counted{running: &running}, nil
		},
		Tier: func(s *stream.Stream, _ stream.Tier) (stream.Tier, error) {
			return closesSlowly{during: func() { must(s.Alter(stream.Change{Evidence: true})) }}, nil
		}}))
	check(s.Close())
	if running.Load() != 0 {
		t.Error("a signer outlives its stream")
	}
}

type countingFS struct {
	disk.FS
	reads *int
}

func (c countingFS) Open(path string) (disk.File, error) {
	if path == dir+"/"+metafile.DictionaryFile {
		*c.reads++
	}
	return c.FS.Open(path)
}

func (c countingFS) Stat(path string) (disk.Entry, error) {
	e, err := c.FS.Stat(path)
	e.ID = 1 // the simulated disk has none
	return e, err
}

func TestBacklogOfStringsIsReadOnce(t *testing.T) {
	r, reads := newRig(t, stream.Options{}), 0
	r.enable()
	r.learn(frameEntries + 1)
	l := must(open(r.s, r.o, Host{FS: countingFS{r.fs, &reads}}))
	if c := must(l.Checkpoint(t.Context())); reads != 1 || c.AuditSize != frameEntries+3 {
		t.Errorf("%d reads for %d entries", reads, c.AuditSize)
	}
}

func TestBackupWithoutRecords(t *testing.T) {
	path, o := filepath.Join(t.TempDir(), "fills"), Options{Keys: []Key{venue}}
	s := must(stream.Create(path, stream.Options{Schema: fills, Capacity: 10, FirstSeq: 1000, Evidence: Serve(o)}))
	defer s.Close()
	for range 2 { // empty from the start, then emptied by retention
		c, copied := must(Enable(t.Context(), s, o)), filepath.Join(t.TempDir(), "copy")
		must(stream.Backup(t.Context(), path, copied))
		reader := must(stream.OpenReader(copied))
		_, err := must(Open(reader, o)).Verify(t.Context(), VerifyOptions{Against: []Checkpoint{c}, Keys: trusted})
		if err := errors.Join(err, reader.Close()); err != nil {
			t.Errorf("after %d records: %v", c.Size, err)
		}
		_, _, err = s.Append(make([]byte, 10*fills.Width()))
		check(errors.Join(err, s.Seal()))
		must(s.Retain(retention.Policy{BeforeSeq: 2000}, false))
	}
}

// Every call returns, whatever its error, and what remains verifies.
func TestCloseRacesWithEverything(t *testing.T) {
	o := Options{Keys: []Key{venue}, Interval: IntervalMin}
	for i := range longtest.Pick(6, 10, 300) {
		path := filepath.Join(t.TempDir(), "fills")
		s := must(stream.Create(path, stream.Options{Schema: fills, Capacity: 50, Evidence: Serve(o),
			Retention: retention.Policy{KeepRecords: 100}}))
		if i%2 == 0 {
			must(Enable(t.Context(), s, o))
		}
		var work sync.WaitGroup
		repeat := func(n int, f func()) {
			work.Go(func() {
				for range n {
					f()
				}
			})
		}
		repeat(1, func() { _, _ = Enable(t.Context(), s, o) })
		repeat(20, func() { _, _, _ = s.Append(make([]byte, 40*fills.Width())) })
		repeat(5, func() { _, _ = s.Retain(retention.Policy{KeepRecords: 60}, false) })
		repeat(1, func() {
			_, _ = s.Alter(stream.Change{Capacity: new(60)})
			_, _ = s.Alter(stream.Change{Schema: &addFee})
		})
		time.Sleep(time.Duration(i%30) * time.Millisecond)
		check(s.Close())
		work.Wait()
		s = must(stream.Open(path, stream.OpenOptions{Evidence: Serve(o)}))
		against := []Checkpoint{must(Enable(t.Context(), s, o))}
		_, err := Of(s).Verify(t.Context(), VerifyOptions{Against: against, Keys: trusted})
		check(errors.Join(err, s.Close()))
	}
}
