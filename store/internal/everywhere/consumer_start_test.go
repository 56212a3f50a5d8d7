package everywhere

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"

	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// consumerFirst returns the first step of a loop, which it leaves without a commit.
func consumerFirst(f *fixture, o store.ConsumeOptions) ([]tick, error) {
	for ticks, err := range f.ticks.Consume(f.ctx, "c", o) {
		return ticks, err
	}
	return nil, errors.New("the loop ended without a step")
}

func TestConsumeRestartsFromSeq(t *testing.T) {
	everywhere(t, 16, []int{0}, func(t *testing.T, f *fixture) {
		f.fill(0, 100)
		for _, c := range []struct {
			options store.ConsumeOptions
			want    uint64
		}{
			{store.ConsumeOptions{Start: store.FromSeq(40)}, 40},
			{store.ConsumeOptions{Start: store.FromSeq(7)}, 40},
			{store.ConsumeOptions{Start: store.FromSeq(7), Restart: true}, 7},
			{store.ConsumeOptions{Start: store.Start{Since: new(int64(90))}, Restart: true}, 90},
			{store.ConsumeOptions{Restart: true}, 0},
		} {
			if got := must(consumerFirst(f, c.options))[0].Seq; got != c.want {
				t.Errorf("%+v began at %d, want %d", c.options, got, c.want)
			}
		}
		if got := must(f.Locate(f.ctx, store.FromSeq(500))); got != 500 {
			t.Errorf("Locate returned %d, want 500", got)
		}

		must(f.Retain(f.ctx, retention.Policy{BeforeSeq: 32}, false))
		_, err := consumerFirst(f, store.ConsumeOptions{Start: store.FromSeq(7), Restart: true})
		if gap, ok := errors.AsType[*stream.DroppedError](err); !ok || gap.From != 7 {
			t.Errorf("a start in a dropped range: %v", err)
		}
	})
}

func TestConsumeWaitsForSeqBeyondEnd(t *testing.T) {
	everywhere(t, 16, []int{0}, func(t *testing.T, f *fixture) {
		f.fill(0, 10)
		first := make(chan []tick)
		go func() { first <- must(consumerFirst(f, store.ConsumeOptions{Start: store.FromSeq(25)})) }()
		for exists := false; !exists; {
			var err error
			_, exists, err = must(f.Consumer(f.ctx, "c")).Position(f.ctx)
			check(t, err)
		}
		f.fill(10, 30)
		if got := (<-first)[0].Seq; got != 25 {
			t.Errorf("began at %d, want 25", got)
		}
	})
}

func TestConsumeRestartsOnce(t *testing.T) {
	everywhere(t, 16, []int{0}, func(t *testing.T, f *fixture) {
		f.fill(0, 10)
		var firsts []uint64
		o := store.ConsumeOptions{Start: store.FromSeq(5), Restart: true}
		for ticks, err := range f.ticks.Consume(f.ctx, "c", o) {
			check(t, err)
			firsts = append(firsts, ticks[0].Seq)
			if len(firsts) == 2 {
				break
			}
			check(t, must(f.Consumer(f.ctx, "c")).Reset(f.ctx, 2))
		}
		if !slices.Equal(firsts, []uint64{5, 2}) {
			t.Errorf("steps began at %v, want 5 and 2", firsts)
		}
	})
}

func TestConsumeRefusesStart(t *testing.T) {
	everywhere(t, 16, []int{2}, func(t *testing.T, f *fixture) {
		wantError(t, failure(consumerFirst(f, store.ConsumeOptions{Start: store.FromSeq(1)})), stream.ErrOption)
		both := store.FromSeq(1)
		both.End = true
		wantError(t, failure(must(f.Partition(0)).Locate(f.ctx, both)), stream.ErrOption)
		foreign := store.FromCursor(make(store.Cursor, 2))
		wantError(t, failure(consumerFirst(f, store.ConsumeOptions{Start: foreign})), stream.ErrStreamChanged)
	})
}

// The results and the cursor are saved together, and the program dies after each step.
func TestConsumeRestartsFromCursor(t *testing.T) {
	everywhere(t, 16, []int{0, 2}, func(t *testing.T, f *fixture) {
		saved, seen := []byte("null"), map[uint32]int{}
		for end := 50; end <= 150; end += 50 {
			if end == 150 && f.Partitions() > 0 {
				check(t, f.Grow(f.ctx, 4))
			}
			f.fill(end-50, end)
			for len(seen) < end {
				var cursor store.Cursor
				check(t, json.Unmarshal(saved, &cursor))
				o := store.ConsumeOptions{Start: store.FromCursor(cursor), Restart: true}
				for records, err := range f.Consume(f.ctx, "c", o) {
					check(t, err)
					for _, tick := range must(f.ticks.Decode(records)) {
						seen[tick.N]++
					}
					saved = must(json.Marshal(records.Cursor))
					break
				}
			}
		}
		for n, times := range seen {
			if times != 1 {
				t.Fatalf("record %d was applied %d times", n, times)
			}
		}
	})
}

func TestConsumeReportsRewoundCursor(t *testing.T) {
	everywhere(t, 16, []int{0}, func(t *testing.T, f *fixture) {
		f.fill(0, 10)
		cursor := store.Cursor{{Next: stream.Position{Stream: f.ID(), Lineage: 99, Seq: 8}}}
		rewound := false
		for ticks, err := range f.ticks.Consume(f.ctx, "c", store.ConsumeOptions{Start: store.FromCursor(cursor)}) {
			if !rewound && errors.Is(err, stream.ErrRewound) {
				rewound = true
				continue
			}
			check(t, err)
			if !rewound || ticks[0].Seq != 0 {
				t.Errorf("began at %d; rewind reported: %v", ticks[0].Seq, rewound)
			}
			break
		}
	})
}

// A standby that holds the name for a moment restarts from the cursor that it read long ago. The first loop's
// program cannot notice that, because the saved cursor is still its own.
func TestConsumeFromCursorIgnoresOutdatedRestart(t *testing.T) {
	everywhere(t, 16, []int{0, 2}, func(t *testing.T, f *fixture) {
		f.fill(0, 10)
		seen, end := map[uint32]bool{}, 10
		o := store.ConsumeOptions{Start: store.FromCursor(nil), Restart: true}
		for ticks, err := range f.ticks.Consume(f.ctx, "c", o) {
			check(t, err)
			for _, tick := range ticks {
				if seen[tick.N] {
					t.Fatalf("record %d came twice", tick.N)
				}
				seen[tick.N] = true
			}
			for _, part := range must(f.Parts(f.ctx)) {
				check(t, must(part.Consumer(f.ctx, "c")).Reset(f.ctx, 0))
			}
			if len(seen) == 40 {
				break
			}
			if len(seen) == 20 && f.Partitions() == 2 {
				check(t, f.Grow(f.ctx, 4))
			}
			if len(seen) == end {
				f.fill(end, end+10)
				end += 10
			}
		}
	})
}
