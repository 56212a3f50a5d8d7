package stream

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// TestAppendOnce: the same number again returns the first answer, and a number that
// is not the next one is refused with the numbers.
func TestAppendOnce(t *testing.T) {
	sch := small(t)
	for _, mode := range modes {
		t.Run(mode.String(), func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "s")
			s := must[*Stream](t)(Create(dir, Options{Schema: sch, Capacity: 200, Durability: mode}))
			a, b := ProducerID{1}, ProducerID{2}
			once := func(id ProducerID, number uint64, content, n int, want Seq) {
				t.Helper()
				first, end, err := s.AppendOnce(id, number, recs(sch, content, n))
				if err != nil || first != want || end != want+Seq(n) {
					t.Fatalf("AppendOnce(%v, %d) = [%d, %d), %v; want %d records at %d", id[0],
						number, first, end, err, n, want)
				}
			}
			refused := func(id ProducerID, number uint64, n int, why error, newest uint64) {
				t.Helper()
				before := s.Cursors().Appended
				_, _, err := s.AppendOnce(id, number, recs(sch, 99, n))
				e, ok := errors.AsType[*ProducerError](err)
				if !errors.Is(err, why) || !ok || e.Number != number || e.Newest != newest ||
					e.Producer != id || s.Cursors().Appended != before {
					t.Fatalf("AppendOnce(%v, %d) = %v, want %v with %d as the newest", id[0],
						number, err, why, newest)
				}
			}
			once(a, 1, 1, 3, 0)
			once(b, 1, 2, 2, 3)
			once(a, 1, 1, 3, 0)
			refused(a, 3, 1, ErrProducerGap, 1)
			once(a, 2, 5, 250, 5) // crosses a roll
			once(a, 2, 5, 250, 5)
			refused(a, 2, 250, ErrProducer, 2)
			refused(a, 1, 2, ErrProducer, 2)
			refused(ProducerID{3}, 2, 1, ErrProducerUnknown, 0)
			for round := range 3 { // over Close and Open, with and without something in memory
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s = must[*Stream](t)(Open(dir, OpenOptions{}))
				once(a, 2, 5, 250, 5)
				once(b, 1, 2, 2, 3)
				refused(b, 3, 1, ErrProducerGap, 1)
				if got, err := s.Producer(a); err != nil ||
					got != (ProducerInfo{Newest: 2, First: 5, End: 255}) {
					t.Fatalf("Producer = %+v, %v", got, err)
				}
				if round == 1 {
					if err := s.Seal(); err != nil {
						t.Fatal(err)
					}
				}
			}
			must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 255}, false))
			once(a, 2, 5, 250, 5) // its records are gone, and still it isn't appended again
			once(b, 2, 9, 1, 255)
			if _, err := s.Producer(ProducerID{3}); !errors.Is(err, ErrProducerUnknown) {
				t.Fatalf("Producer of an unknown one: %v", err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// TestAppendWith: conditions go together, and a batch that was appended before is
// answered before the wanted number is compared.
func TestAppendWith(t *testing.T) {
	sch := small(t)
	s := must[*Stream](t)(Create(filepath.Join(t.TempDir(), "s"), Options{Schema: sch, Capacity: 50}))
	defer s.Close()
	id := ProducerID{4}
	for i := range uint64(40) {
		for again := range 2 {
			o := AppendOptions{Producer: id, Number: i + 1, At: new(Seq(3 * i)), Async: true}
			first, end, err := s.AppendWith(recs(sch, int(i), 3), o)
			if err != nil || first != Seq(3*i) || end != first+3 {
				t.Fatalf("batch %d, time %d: [%d, %d), %v", i, again, first, end, err)
			}
		}
	}
	_, _, err := s.AppendWith(recs(sch, 0, 1), AppendOptions{Producer: id, Number: 41, At: new(Seq(7))})
	if !errors.Is(err, ErrSeqMismatch) {
		t.Fatalf("a new batch at a wrong place: %v", err)
	}
	if _, _, err := s.AppendOnce(id, 41, recs(sch, 0, 1)); err != nil {
		t.Fatalf("a batch that was refused left a hole: %v", err)
	}
	if _, _, err := s.AppendOnce(id, 42, nil); !errors.Is(err, ErrBatchSize) {
		t.Fatalf("an empty batch: %v", err)
	}
	if _, _, err := s.AppendOnce(id, 0, recs(sch, 0, 1)); !errors.Is(err, ErrOption) {
		t.Fatalf("number 0: %v", err)
	}
	if err := s.WaitDurable(t.Context(), 121); err != nil {
		t.Fatal(err)
	}
}

// TestAppendOnceWindow: answers beyond the window are forgotten, the numbers are not:
// no batch is appended twice, at any capacity.
func TestAppendOnceWindow(t *testing.T) {
	sch := small(t)
	for _, capacity := range []int{capacityForNumbers(sch.Width()), 30, 1000} {
		d := sim.New()
		s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: capacity, Durability: Os}))
		id := ProducerID{7}
		const total = ProducerWindow + 100
		var answers [total]Seq
		for i := range total {
			first, _, err := s.AppendOnce(id, uint64(i+1), recs(sch, i, 1+i%3))
			if err != nil {
				t.Fatalf("capacity %d, batch %d: %v", capacity, i, err)
			}
			answers[i] = first
		}
		if n := must[Stats](t)(s.Stats()).Syncs; n != 0 && capacity >= 30 {
			t.Errorf("capacity %d: %d syncs of journals; a batch that fits into a segment needs none", capacity, n)
		}
		end := s.Cursors().Appended
		for range 2 {
			for i := range total {
				first, end, err := s.AppendOnce(id, uint64(i+1), recs(sch, i, 1+i%3))
				if old := i < total-ProducerWindow; old != errors.Is(err, ErrProducerWindow) ||
					!old && (err != nil || first != answers[i] || end != first+Seq(1+i%3)) {
					t.Fatalf("capacity %d: batch %d of %d again: [%d, %d), %v; at first it was told %d",
						capacity, i, total, first, end, err, answers[i])
				}
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
		}
		if got := s.Cursors().Appended; got != end {
			t.Fatalf("capacity %d: the end moved from %d to %d", capacity, end, got)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestAppendOnceForgotten: a producer beyond those that a stream remembers is an
// error, also its first batch, and stays one.
func TestAppendOnceForgotten(t *testing.T) {
	sch := small(t)
	dir := filepath.Join(t.TempDir(), "s")
	s := must[*Stream](t)(Create(dir, Options{Schema: sch, Capacity: 1000, Durability: Os}))
	id := func(i int) ProducerID { return ProducerID{byte(i), byte(i >> 8), 1} }
	for i := range ProducersMax + 3 {
		if _, _, err := s.AppendOnce(id(i), 1, recs(sch, i, 1)); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 {
		for i := range 6 {
			_, _, err := s.AppendOnce(id(i), 1, recs(sch, i, 1))
			if forgotten := i < 3; forgotten != errors.Is(err, ErrProducerUnknown) || !forgotten && err != nil {
				t.Fatalf("producer %d again: %v", i, err)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		s = must[*Stream](t)(Open(dir, OpenOptions{}))
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	// A damaged file of producers is not taken for an empty one.
	path := filepath.Join(dir, metafile.ProducersFile)
	if err := os.WriteFile(path, []byte("nothing of ours"), 0o640); err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		s = must[*Stream](t)(Open(dir, OpenOptions{}))
		if _, _, err := s.AppendOnce(id(5), 1, recs(sch, 5, 1)); !errors.Is(err, ErrProducerUnknown) {
			t.Fatalf("open %d after the file was damaged: %v, want ErrProducerUnknown", i, err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
	kept, err := os.ReadFile(filepath.Join(dir, metafile.Quarantine, metafile.ProducersFile))
	if err != nil || string(kept) != "nothing of ours" {
		t.Errorf("quarantine has %q, %v", kept, err)
	}
}

// TestProducersGone: a copy that was made by hand and lacks the file of producers takes nobody for
// a new one, but who says that he is.
func TestProducersGone(t *testing.T) {
	sch := small(t)
	for _, mode := range modes {
		dir := filepath.Join(t.TempDir(), "s")
		s := must[*Stream](t)(Create(dir, Options{Schema: sch, Capacity: 10, Durability: mode}))
		for number := uint64(1); number <= 5; number++ {
			if _, _, err := s.AppendOnce(ProducerID{1}, number, recs(sch, int(number), 4)); err != nil {
				t.Fatal(err)
			}
		}
		if err := errors.Join(s.Seal(), s.Close()); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(filepath.Join(dir, metafile.ProducersFile)); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			s = must[*Stream](t)(Open(dir, OpenOptions{}))
			var refused *ProducerError // the journals may know the newest batch
			if _, _, err := s.AppendOnce(ProducerID{1}, 1, recs(sch, 1, 4)); !errors.As(err, &refused) {
				t.Fatalf("%v: the first batch again: %v, want a ProducerError", mode, err)
			}
			if _, _, err := s.AppendOnce(ProducerID{2}, 1, recs(sch, 1, 4)); !errors.Is(err, ErrProducerUnknown) {
				t.Fatalf("%v: another producer: %v, want ErrProducerUnknown", mode, err)
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
		s = must[*Stream](t)(Open(dir, OpenOptions{}))
		for number := uint64(1); number <= 4; number++ {
			if s.BeginProducer(ProducerID{3}); number == 3 {
				s = reopen(t, s, dir)
			}
			first, _, err := s.AppendOnce(ProducerID{3}, number, recs(sch, int(number), 1))
			if err != nil || first != Seq(19+number) {
				t.Fatalf("%v: a new producer's batch %d: at %d, %v", mode, number, first, err)
			}
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func reopen(t *testing.T, s *Stream, dir string) *Stream {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return must[*Stream](t)(Open(dir, OpenOptions{}))
}

// TestNumberedKeepsOrigin: noting that there are producers leaves what the stream was migrated from.
func TestNumberedKeepsOrigin(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s := must[*Stream](t)(Create(dir, Options{Schema: small(t), Capacity: 10}))
	path := filepath.Join(dir, metafile.StreamFile)
	m := must[metafile.Stream](t)(metafile.DecodeStream(path, must[[]byte](t)(os.ReadFile(path))))
	m.Origin = &metafile.Origin{ID: "before"}
	if err := os.WriteFile(path, must[[]byte](t)(m.Encode()), 0o640); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.AppendOnce(ProducerID{1}, 1, recs(small(t), 0, 1)); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Seal(), s.Close()); err != nil {
		t.Fatal(err)
	}
	m = must[metafile.Stream](t)(metafile.DecodeStream(path, must[[]byte](t)(os.ReadFile(path))))
	if !m.Numbered || m.Origin == nil || m.Origin.ID != "before" {
		t.Errorf("stream.json has %+v", m)
	}
}

// TestAppendOnceBusy: a batch that failed busy has not used its number.
func TestAppendOnceBusy(t *testing.T) {
	sch := small(t)
	d := sim.New()
	s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: 10, Durability: Os,
		WriteStallTimeout: -1}))
	defer s.Close()
	if _, _, err := s.AppendOnce(ProducerID{1}, 1, recs(sch, 0, 1)); err != nil {
		t.Fatal(err)
	}
	number, busy := uint64(1), 0
	poll.Until(t, "an append to be refused busy, and the batch to go in later", func() bool {
		_, _, err := s.AppendOnce(ProducerID{1}, number+1, recs(sch, int(number), 12))
		switch {
		case errors.Is(err, ErrBusy):
			busy++
			if _, _, err := s.AppendOnce(ProducerID{1}, number+2, recs(sch, 0, 1)); !errors.Is(err,
				ErrProducerGap) {
				t.Fatalf("the number after one that failed: %v, want ErrProducerGap", err)
			}
		case err != nil:
			t.Fatal(err)
		default:
			number++
		}
		return busy > 0 && err == nil
	})
	if got := s.Cursors().Appended; got != Seq(12*number-11) {
		t.Fatalf("%d records after %d batches, all but one of 12", got, number)
	}
}

// TestProducersOfOlderRelease: a journal that begins with the table of producers, as
// an older release wrote it, is read.
func TestProducersOfOlderRelease(t *testing.T) {
	sch := stampSchema
	dir := filepath.Join(t.TempDir(), "s")
	s := must[*Stream](t)(Create(dir, Options{Schema: sch, Capacity: 200}))
	h := s.header(9, 0, 0)
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	rows := stamped(0, 8)
	j := must[*journal.Journal](t)(journal.Open(disk.OS(), dir, 0, sch.Width(), journal.Pwrite))
	var table []byte
	for i, number := range []uint64{3, 8} { // numbers had holes
		table = producer.Entry{ID: producer.ID{5}, Batch: producer.Batch{Number: number,
			First: uint64(4 * i), Count: 4,
			Sum: producer.Sum(rows[4*i*sch.Width():][:4*sch.Width()], sch.Width(), 8)}}.Append(table)
	}
	for _, err := range []error{j.Start(h), j.Extension(table, 0), j.Records(rows, false, 0),
		j.Sync(), j.Close()} {
		if err != nil {
			t.Fatal(err)
		}
	}
	s = must[*Stream](t)(Open(dir, OpenOptions{}))
	defer s.Close()
	if got, err := s.Producer(ProducerID{5}); err != nil || got != (ProducerInfo{Newest: 8, First: 4, End: 8}) {
		t.Fatalf("Producer = %+v, %v", got, err)
	}
	if first, _, err := s.AppendOnce(ProducerID{5}, 3,
		slices.Clone(rows[:4*sch.Width()])); err != nil || first != 0 {
		t.Fatalf("an old batch again: %d, %v", first, err)
	}
	if first, _, err := s.AppendOnce(ProducerID{5}, 9, stamped(8, 4)); err != nil || first != 8 {
		t.Fatalf("the next batch: %d, %v", first, err)
	}
}

// TestProducersInBackup: a producer goes on with a copy where it was with the stream.
func TestProducersInBackup(t *testing.T) {
	sch := small(t)
	for _, mode := range modes {
		d := sim.New()
		s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: 50, Durability: mode}))
		number := uint64(0)
		for round := range 4 {
			for range 20 * round {
				number++
				if _, _, err := s.AppendOnce(ProducerID{2}, number, recs(sch, int(number), 3)); err != nil {
					t.Fatal(err)
				}
			}
			must[BackupReport](t)(BackupOn(t.Context(), d.FS(), "/s", "/copy", BackupOptions{}))
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		c := must[*Stream](t)(OpenOn(d.FS(), "/copy", OpenOptions{}))
		for again := uint64(1); again <= number+1; again++ {
			first, _, err := c.AppendOnce(ProducerID{2}, again, recs(sch, int(again), 3))
			if err != nil || first != Seq(3*(again-1)) {
				t.Fatalf("%v: batch %d again, to the copy: %d, %v", mode, again, first, err)
			}
		}
		if got := c.Cursors().Appended; got != Seq(3*(number+1)) {
			t.Fatalf("%v: the copy ends at %d", mode, got)
		}
		if err := c.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestAppendOnceRace: callers that send the same batch at the same time get the
// same answer, and it is appended once, however far one of them lags behind.
func TestAppendOnceRace(t *testing.T) {
	const producers, numbers, n = 2, 60, 50
	sch := small(t)
	s := must[*Stream](t)(Create(filepath.Join(t.TempDir(), "s"), Options{Schema: sch, Capacity: 1300}))
	defer s.Close()
	var answers [2 * producers][numbers]Seq
	var wg sync.WaitGroup
	for g := range answers {
		wg.Go(func() {
			for i := range numbers {
				first, end, err := s.AppendOnce(ProducerID{byte(g % producers)}, uint64(i+1), recs(sch, i+1, n))
				if err != nil || end != first+Seq(n) {
					t.Errorf("number %d: [%d, %d), %v", i+1, first, end, err)
				}
				answers[g][i] = first
			}
		})
	}
	wg.Wait()
	for g := range producers {
		if answers[g] != answers[g+producers] {
			t.Errorf("producer %d: one caller was told %v, the other %v", g, answers[g], answers[g+producers])
		}
	}
	if got := s.Cursors().Appended; got != producers*numbers*n {
		t.Fatalf("%d records were appended, want %d", got, producers*numbers*n)
	}
	if st := must[Stats](t)(s.Stats()); st.Rolls < 4 {
		t.Errorf("%d rolls: too few", st.Rolls)
	}
	snap := must[*Snapshot](t)(s.Snapshot())
	defer snap.Close()
	width := sch.Width()
	for g := range producers {
		for i, first := range answers[g] {
			want := recs(sch, i+1, n)
			for k := range n {
				rec, err := snap.Get(nil, first+Seq(k))
				if err != nil || !bytes.Equal(rec[8:21], want[k*width+8:k*width+21]) { // padding follows
					t.Fatalf("producer %d, number %d: record %d is %x, %v", g, i+1, first+Seq(k), rec, err)
				}
			}
		}
	}
}

// TestAppendOnceCrash: after a kill or a power cut a producer sends its last
// batches again: what was acknowledged is not appended twice, and what wasn't is
// there once.
func TestAppendOnceCrash(t *testing.T) {
	sch := small(t)
	images := 0
	for _, mode := range modes {
		for seed := range uint64(4) {
			rng := rand.New(rand.NewPCG(seed, 5))
			d := sim.New()
			s := must[*Stream](t)(CreateOn(d.FS(), "/s", Options{Schema: sch, Capacity: 160, Durability: mode}))
			number := uint64(0)
			for round := range 12 {
				for range rng.IntN(20) {
					number++
					if _, _, err := s.AppendOnce(ProducerID{9}, number,
						recs(sch, int(number), 1+int(number)%40)); err != nil {
						t.Fatal(err)
					}
				}
				power := mode == Commit && round%2 == 0
				d.Crash()
				_ = s.Close() // of a dead process
				if power {
					d = d.CutRandom(rng, rng.Float64())
				} else {
					d = d.Kill()
				}
				images++
				s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
				before := s.Cursors().Appended
				if got, err := s.Producer(ProducerID{9}); number > 0 &&
					(err != nil || got.Newest != number || got.End != before) {
					t.Fatalf("%v seed %d round %d: Producer = %+v, %v; want number %d, to %d", mode,
						seed, round, got, err, number, before)
				}
				for again := number - min(number, 5) + 1; again <= number; again++ {
					first, end, err := s.AppendOnce(ProducerID{9}, again,
						recs(sch, int(again), 1+int(again)%40))
					if err != nil || end != first+Seq(1+again%40) || first >= before {
						t.Fatalf("%v seed %d round %d: batch %d again: [%d, %d), %v; the stream ended at %d; %+v", mode, seed, round, again, first, end, err, before, s.Report())
					}
					v := must[*Snapshot](t)(s.Snapshot())
					got, err := v.Get(nil, first)
					want := recs(sch, int(again), 1)
					if v.Close(); err != nil || !bytes.Equal(got[8:21], want[8:21]) {
						t.Fatalf("%v seed %d: batch %d is said to begin at %d, where %x stands (%v)", mode, seed, again, first, got, err)
					}
				}
				if after := s.Cursors().Appended; after != before {
					t.Fatalf("%v seed %d round %d: sending again appended [%d, %d)", mode,
						seed, round, before, after)
				}
			}
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
		}
	}
	if images == 0 {
		t.Fatal(fmt.Errorf("no images"))
	}
}
