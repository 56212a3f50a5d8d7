package everywhere

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// inBothStores runs a test with a reader that shares the writer's store, and with one that only shares its files.
func inBothStores(t *testing.T, capacity int, test func(t *testing.T, writer *fixture, reader *store.Stream)) {
	t.Run("the writer's store", func(t *testing.T) {
		f := newFixture(t, false, 0, capacity)
		test(t, f, f.Stream)
	})
	t.Run("another store", func(t *testing.T) {
		f := newFixture(t, false, 0, capacity)
		other := must(connect.Open(f.ctx, f.root, connect.Options{}))
		t.Cleanup(func() { check(t, other.Close()) })
		test(t, f, must(other.Open(f.ctx, "s", store.OpenOptions{})))
	})
}

func sequenceNumbers(step store.Records) (all []uint64) {
	for _, at := range step.At {
		all = append(all, step.Segment.SeqAt(int(at)))
	}
	return all
}

// The loop appends whenever it has caught up, so it reads memory, sealed files and both, as the sizes decide.
func TestFollowingCloselyMatchesAModel(t *testing.T) {
	const limit = 150
	conditions := map[string]func(n uint64) bool{
		"":        func(uint64) bool { return true },
		"key < 5": func(n uint64) bool { return n%23 < 5 },
	}
	for where, matches := range conditions {
		var want []uint64
		for n := uint64(0); len(want) < limit; n++ {
			if matches(n) {
				want = append(want, n)
			}
		}
		inBothStores(t, 16, func(t *testing.T, writer *fixture, reader *store.Stream) {
			random, end := rand.New(rand.NewPCG(1, 2)), 0
			var got []uint64
			var cursors []store.Cursor
			var counts []int
			r := store.ScanRequest{Follow: true, Checkpoints: true, Where: where, Limit: limit}
			for step, err := range reader.Scan(writer.ctx, r) {
				check(t, err)
				got = append(got, sequenceNumbers(step)...)
				cursors, counts = append(cursors, slices.Clone(step.Cursor)), append(counts, len(got))
				if step.Len() == 0 && step.Cursor[0].Next.Seq == stream.Seq(end) {
					n := []int{1, 1, 2, 5, 40}[random.IntN(5)]
					writer.fill(end, end+n)
					end += n
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("where %q: got %v, want %v", where, got, want)
			}
			for i, cursor := range cursors {
				if counts[i] < limit {
					wantNext(writer.ctx, t, reader, store.ScanRequest{Resume: cursor, Where: where}, want[counts[i]])
				}
			}
		})
	}
}

// wantNext checks the first record of a following scan.
func wantNext(ctx context.Context, t *testing.T, s *store.Stream, r store.ScanRequest, want uint64) {
	t.Helper()
	r.Follow, r.Limit = true, 1
	var got []uint64
	for step, err := range s.Scan(ctx, r) {
		check(t, err)
		got = append(got, sequenceNumbers(step)...)
	}
	if !slices.Equal(got, []uint64{want}) {
		t.Fatalf("%v continues with %v, want %d", r.Resume, got, want)
	}
}

func TestFollowingCloselyReportsAGap(t *testing.T) {
	inBothStores(t, 16, func(t *testing.T, writer *fixture, reader *store.Stream) {
		var gaps []stream.DroppedError
		var got []uint64
		for step, err := range reader.Scan(writer.ctx, store.ScanRequest{Follow: true, Checkpoints: true}) {
			if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
				gaps = append(gaps, *gap)
				continue
			}
			check(t, err)
			got = append(got, sequenceNumbers(step)...)
			switch next := step.Cursor[0].Next.Seq; {
			case next == 0:
				writer.fill(0, 1)
			case next == 1 && step.Len() > 0:
				writer.fill(1, 48)
				dropTwoSegments(t, writer)
				writer.fill(48, 49)
			}
			if slices.Contains(got, 48) {
				break
			}
		}
		if len(gaps) != 1 || gaps[0].From != 1 || gaps[0].To != 32 || len(got) != 18 {
			t.Errorf("gaps %v, records %v", gaps, got)
		}
	})
}

func dropTwoSegments(t *testing.T, f *fixture) {
	t.Helper()
	must(f.Seal(f.ctx))
	must(f.Retain(f.ctx, retention.Policy{BeforeSeq: 32}, false))
}

// The restored stream has more records than the scan has read, so only its history shows the rewind.
func TestFollowingCloselyReportsARestore(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("a directory in use cannot be renamed")
	}
	f := newFixture(t, false, 0, 64)
	dir, backup := filepath.Join(f.root, "s"), filepath.Join(f.root, "backup")
	w := must(stream.Open(dir, stream.OpenOptions{}))
	appendTicks := func(n int) {
		_, _, err := must(stream.Bind[tick](w)).Append(make([]tick, n))
		check(t, err)
	}
	appendTicks(3)
	check(t, w.Sync())
	must(restoring.Copy(f.ctx, dir, backup))
	var got []uint64
	var rewinds []stream.RewoundError
	for step, err := range f.Scan(f.ctx, store.ScanRequest{Follow: true}) {
		if rewound, ok := errors.AsType[*stream.RewoundError](err); ok {
			rewinds = append(rewinds, *rewound)
			continue
		}
		check(t, err)
		got = append(got, sequenceNumbers(step)...)
		if len(got) == 3 {
			appendTicks(2)
		} else if len(got) == 5 {
			check(t, errors.Join(w.Close(), os.Rename(dir, dir+".old"), os.Rename(backup, dir)))
			w = must(stream.Open(dir, stream.OpenOptions{}))
			appendTicks(4)
		} else if slices.Contains(got, 6) {
			break
		}
	}
	check(t, w.Close())
	if want := []uint64{0, 1, 2, 3, 4, 3, 4, 5, 6}; !slices.Equal(got, want) || len(rewinds) != 1 || rewinds[0].To != 3 {
		t.Errorf("got %v with the rewinds %v, want %v with one", got, rewinds, want)
	}
}

func TestFollowingCloselyAllocatesLittle(t *testing.T) {
	inBothStores(t, 4096, func(t *testing.T, writer *fixture, reader *store.Stream) {
		const records = 1000
		one := []tick{{}}
		appendOne := func() { must(writer.ticks.Append(writer.ctx, one)) }
		appendOne()
		appending := testing.AllocsPerRun(100, appendOne)
		perRun := testing.AllocsPerRun(1, func() {
			n := 0
			for _, err := range reader.Scan(writer.ctx, store.ScanRequest{Follow: true}) {
				check(t, err)
				if n++; n == records {
					break
				}
				appendOne()
			}
		})
		if perRecord := perRun/records - appending; perRecord > 2 {
			t.Errorf("%.1f allocations for each record", perRecord)
		}
	})
}
