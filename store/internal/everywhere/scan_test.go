package everywhere

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// randomRequest returns a request and the records that it must yield.
func randomRequest(random *rand.Rand, model []tick, set bool) (r store.ScanRequest, want []tick) {
	want = slices.Clone(model)
	narrow := func(apply func(n int) func(tick) bool) {
		if random.IntN(3) == 0 {
			want = slices.DeleteFunc(want, apply(random.IntN(330)))
		}
	}
	narrow(func(n int) func(tick) bool {
		r.Since = new(int64(n))
		return func(x tick) bool { return x.TS < *r.Since }
	})
	narrow(func(n int) func(tick) bool {
		r.Until = new(int64(n))
		return func(x tick) bool { return x.TS >= *r.Until }
	})
	narrow(func(n int) func(tick) bool {
		r.Where = fmt.Sprint("key < ", n%25)
		return func(x tick) bool { return int(x.Key) >= n%25 }
	})
	if !set {
		narrow(func(n int) func(tick) bool {
			r.From = new(stream.Seq(n))
			return func(x tick) bool { return int(x.Seq) < n }
		})
		narrow(func(n int) func(tick) bool {
			r.To = new(stream.Seq(n))
			return func(x tick) bool { return int(x.Seq) >= n }
		})
	}
	if n := random.IntN(400); n < 150 {
		r.Last, want = new(uint64(n)), want[max(0, len(want)-n):]
	}
	if r.Reverse = random.IntN(2) == 0; r.Reverse {
		slices.Reverse(want)
	}
	return r, want
}

// Any request, read in pages of any size, equals the slice model. The data has an interior gap, and
// the plain stream has unordered times.
func TestScanMatchesModel(t *testing.T) {
	everywhere(t, 16, []int{0, 3}, func(t *testing.T, f *fixture) {
		random := rand.New(rand.NewPCG(7, 9))
		var model []tick
		for n := range 300 {
			x := tick{TS: int64(n), Key: random.Uint32N(23), N: uint32(n)}
			if n/100 == 1 {
				x.TS = -1
			} else if f.Partitions() == 0 {
				x.TS += random.Int64N(30)
			}
			if x.Seq = uint64(must(f.ticks.Append(f.ctx, []tick{x}))[0].First); x.TS >= 0 {
				model = append(model, x)
			}
			if n == 99 || n == 199 {
				must(f.Seal(f.ctx))
			}
		}
		must(f.Retain(f.ctx, retention.Policy{BeforeTime: new(int64)}, false))
		for range longtest.Short(30, 150) {
			r, want := randomRequest(random, model, f.Partitions() > 0)
			r.Limit, r.Checkpoints = 10+random.Uint64N(100), true
			text, whole := must(json.Marshal(r)), len(want) == len(model) && r.Last == nil
			got, missing := readPages(t, f, r)
			if !slices.Equal(got, want) || whole && missing != 100 {
				t.Fatalf("%s: %d records missing\n got %v\nwant %v", text, missing, got, want)
			}
		}
	})
}

func readPages(t *testing.T, f *fixture, r store.ScanRequest) (all []tick, missing stream.Seq) {
	for range 100 {
		before := len(all)
		for step, err := range f.Scan(f.ctx, r) {
			if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
				missing, err = missing+gap.To-gap.From, nil
			}
			check(t, err)
			all = append(all, must(f.ticks.Decode(step))...)
			r.Resume, r.From, r.To, r.Last = slices.Clone(step.Cursor), nil, nil, nil
		}
		if len(all)-before > int(r.Limit) {
			t.Fatalf("a page has %d records, over its limit of %d", len(all)-before, r.Limit)
		}
		if r.Resume.Remaining() == 0 {
			break
		}
	}
	return all, missing
}

// A server sends this in several pages.
func TestLongScan(t *testing.T) {
	longtest.Slow(t)
	everywhere(t, 8192, []int{0, 2}, func(t *testing.T, f *fixture) {
		const records = 100_000
		f.fill(0, records)
		for _, reverse := range []bool{false, true} {
			got, _ := readPages(t, f, store.ScanRequest{Reverse: reverse, Limit: records})
			if reverse {
				slices.Reverse(got)
			}
			for n := range records {
				if len(got) != records || int(got[n].N) != n {
					t.Fatalf("reverse %v: record %d of %d is wrong", reverse, n, len(got))
				}
			}
		}
	})
}

func TestScanSkipsSegments(t *testing.T) {
	f := newFixture(t, false, 0, 16)
	f.fill(0, 160)
	must(f.Seal(f.ctx))
	source := &countingSource{Source: f.Source()}
	var examined int64
	r := store.ScanRequest{Where: "n in [0, 159]", Progress: func(done, _ int64) { examined = done }}
	for _, err := range store.Scan(f.ctx, source, r, nil) {
		check(t, err)
	}
	if got := source.last.Snapshots[0].Stats(); got.SegmentsRead != 2 || got.SegmentsSkipped != 8 || examined != 160 {
		t.Errorf("%+v, and %d records examined", got, examined)
	}
}

type countingSource struct {
	report.Source
	last *report.View
	open int
}

func (s *countingSource) View(ctx context.Context) (*report.View, error) {
	s.last = must(s.Source.View(ctx))
	s.open++
	s.last.OnClose = func() { s.open-- }
	return s.last, nil
}

// A slow client must not hold a server's snapshot or scan slot.
func TestCheckpointsHoldNothing(t *testing.T) {
	f := newFixture(t, false, 0, 65536)
	f.fill(0, 100_000)
	source, checkpoints := &countingSource{Source: f.Source()}, 0
	admit := func(ctx context.Context) (context.Context, int, func(), error) {
		source.open++
		return ctx, 1, func() { source.open-- }, nil
	}
	for step, err := range store.Scan(f.ctx, source, store.ScanRequest{Checkpoints: true}, admit) {
		if check(t, err); step.Len() == 0 {
			checkpoints++
		}
		if (step.Len() == 0) != (source.open == 0) {
			t.Fatalf("%d records with %d resources held", step.Len(), source.open)
		}
	}
	if checkpoints < 4 {
		t.Errorf("%d checkpoints for 2.4 MB", checkpoints)
	}
}

// Segments that another writer drops during a scan are reported as one gap.
func TestRetentionOvertakesScan(t *testing.T) {
	f := newFixture(t, false, 0, 16)
	f.fill(0, 80)
	must(f.Seal(f.ctx))
	other := must(connect.Open(f.ctx, f.root, connect.Options{}))
	defer func() { check(t, other.Close()) }()
	var got []string
	for step, err := range must(other.Open(f.ctx, "s", store.OpenOptions{})).Scan(f.ctx, store.ScanRequest{}) {
		must(f.Retain(f.ctx, retention.Policy{BeforeSeq: 64}, false))
		got = append(got, fmt.Sprint(step.Len(), " ", err))
	}
	want := []string{"16 <nil>", "0 ledger: records [16, 64) are gone: retention: before-seq", "16 <nil>"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestFollowAwaitsNewString(t *testing.T) {
	everywhere(t, 16, []int{0, 2}, func(t *testing.T, f *fixture) {
		publish := sync.OnceFunc(func() {
			must(f.Intern(f.ctx, "key", "A", "B"))
			f.fill(0, 5)
		})
		got := []tick{}
		r := store.ScanRequest{Where: `key == "B"`, Follow: true, Limit: 1, Checkpoints: true}
		for ticks, err := range f.ticks.Scan(f.ctx, r) {
			check(t, err)
			got = append(got, ticks...)
			publish()
		}
		if len(got) != 1 || got[0].N != 2 {
			t.Errorf("got %v", got)
		}
	})
}
