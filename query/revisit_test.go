package query

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/ledger/retention"
	"example.com/ledger/stream"
)

// A hookedContext calls a function whenever a query checks for cancellation.
type hookedContext struct {
	context.Context
	hook func()
}

func (c hookedContext) Err() error {
	c.hook()
	return nil
}

func TestPassesReleaseMemory(t *testing.T) {
	v := numbered(t, fillLike, 4, []int64{0, 1}, []int64{1, 2})
	var used [2]int64
	for i, n := range []int{2, 20} {
		b := NewBudget(nil, 1<<20)
		q := From(slices.Repeat([]*stream.Snapshot{v}, n)...).Within(b)
		if _, err := q.Run(t.Context(), TWAP("px")); err != nil {
			t.Fatal(err)
		}
		used[i] = b.Used()
	}
	if used[0] != used[1] {
		t.Errorf("the result holds %d bytes for 2 partitions, but %d for 20", used[0], used[1])
	}
}

func TestJoinFixesRelativeTimes(t *testing.T) {
	var records [][]int64
	for i := range int64(101) {
		records = append(records, []int64{(centuryBegin + i) * fillLike.Unit().PerSecond(), 0, i})
	}
	v := numbered(t, fillLike, 200, records...)
	synctest.Test(t, func(t *testing.T) { // its clock starts at centuryBegin
		p, err := ParseWhere(fillLike, "ts <= now")
		time.Sleep(10 * time.Second)                                          // sleeping advances the simulated clock
		ctx := hookedContext{t.Context(), func() { time.Sleep(time.Second) }} // also during the query
		q := From(v).AsOf(Join{Name: "q", Right: From(v).Where(p)})
		if got := resultText(q.Run(ctx, Max("q.qty"), Median("q.qty"))); err != nil || got != "10,10.0000" {
			t.Errorf("got %s, %v", got, err)
		}
	})
}

// aroundRetention returns two snapshots of 300 records. Reading the second finds the first 100 dropped.
func aroundRetention(t *testing.T) [2]*stream.Snapshot {
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	s, err := stream.Create(dir, stream.Options{Schema: allKinds, Capacity: 100, Durability: stream.Os})
	check(err)
	t.Cleanup(func() { check(s.Close()) })
	records := makeRows(allKinds, 0, 300, "small", "sorted", 1)
	for batch := range slices.Chunk(records, 100*allKinds.Width()) {
		_, _, err = s.Append(batch)
		check(errors.Join(err, s.Seal()))
	}
	r, err := stream.OpenReader(dir)
	check(err)
	dropped, err := r.Snapshot()
	check(err)
	t.Cleanup(func() { check(errors.Join(dropped.Close(), r.Close())) })
	_, err = s.Retain(retention.Policy{BeforeSeq: 100}, false)
	check(err)
	awaitFiles(t, dir, 2)
	whole, done := snapshot(t, allKinds, records, stream.Options{Capacity: 100}, false)
	t.Cleanup(done)
	return [2]*stream.Snapshot{whole, dropped}
}

// A mapped segment outlives its file, so the test swaps snapshots to drop it at every possible moment.
func TestRetentionBetweenPasses(t *testing.T) {
	v, ancient := aroundRetention(t), numbered(t, allKinds, 2, []int64{0})
	for _, field := range []string{"seq", "q.seq"} {
		run := func(dropAt int) (text string, checks int) {
			gaps := 0
			shrinking := From(v[0], v[0]).OnMissing(func(*stream.DroppedError) { gaps++ })
			q, snapshots := shrinking, shrinking.several
			if field == "q.seq" { // after the drop, records still have a match, but an older one
				snapshots[0] = ancient
				q = From(v[0], v[0]).AsOf(Join{Name: "q", Right: shrinking})
			}
			ctx := hookedContext{t.Context(), func() {
				if checks++; checks > dropAt {
					snapshots[1] = v[1]
				}
			}}
			text = resultText(q.Run(ctx, Sum(field), Median(field), Distinct(field), TWAP(field)))
			return fmt.Sprint(text, " with gaps: ", gaps), checks
		}
		before, checks := run(math.MaxInt)
		after, _ := run(0)
		if before == after || !strings.Contains(after, ErrOvertaken.Error()) {
			t.Fatalf("%s: %s before the drop, %s after it", field, before, after)
		}
		for at := 1; at < checks; at += 3 {
			if got, _ := run(at); got != before && !strings.Contains(got, ErrOvertaken.Error()) {
				t.Fatalf("%s, dropped at check %d: got %s, want %s or %s", field, at, got, before, after)
			}
		}
	}
	_, err := From(v[0]).AsOf(Join{Name: "q", Right: From(v[1])}).Run(t.Context(), Sum("q.px"))
	if !errors.Is(err, ErrIncomplete) {
		t.Errorf("a gap in the joined stream: %v", err)
	}
}

func TestJoinRefusesRepeatedKey(t *testing.T) {
	v := numbered(t, fillLike, 2)
	_, err := From(v).AsOf(Join{Name: "q", Right: From(v), On: []string{"sym", "sym=q.sym"}}).Run(t.Context(), Count())
	if !isInvalid(err) {
		t.Errorf("got %v", err)
	}
}
