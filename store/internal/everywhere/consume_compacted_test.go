package everywhere

import (
	"context"
	"errors"
	"iter"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/compacttest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/partition"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

// An update is a record of a table. The value 0 deletes the key.
type update struct {
	Seq        uint64
	TS         int64
	Key, Value uint64
}

// A table is a compacted stream whose tombstones expire in the next pass, and the state that it holds.
type table struct {
	*testing.T
	dir   string
	s     *store.Stream
	rng   *rand.Rand
	keys  uint64
	state map[uint64]uint64
	count int64 // of updates; each has its index as its time
}

func newTable(t *testing.T, keys uint64, partitions int) *table {
	root := t.TempDir()
	db := must(connect.Open(t.Context(), root, connect.Options{}))
	t.Cleanup(func() { compacttest.Check(t, db.Close()) })
	fields := must(schema.New(0, schema.Field{Name: "key", Kind: schema.U64},
		schema.Field{Name: "value", Kind: schema.U64}))
	c := store.Config{Schema: fields, Capacity: int(keys / 3), Durability: stream.Os, Partitions: partitions,
		Compaction: stream.Compaction{Key: "key", Tombstone: "value == 0", TombstoneLifetime: 1, Manual: true}}
	if partitions > 0 {
		c.Key = "key"
	}
	compacttest.Check(t, db.Create(t.Context(), "t", c))
	return &table{T: t, dir: filepath.Join(root, "t"), s: must(db.Open(t.Context(), "t", store.OpenOptions{Write: true})),
		rng: rand.New(rand.NewPCG(46, keys)), keys: keys, state: map[uint64]uint64{}}
}

// churn appends three segments of updates. The keys drift, so that later updates do not hide a missed deletion.
// The last update has a value that no other has.
func (x *table) churn(deletions bool) (last update) {
	typed := must(store.Bind[update](x.s))
	for range 3 {
		batch := make([]update, x.keys/3)
		for i := range batch {
			x.count++
			last = update{TS: x.count, Key: uint64(x.count)/4 + x.rng.Uint64N(x.keys), Value: uint64(x.count)}
			if deletions && i < len(batch)-1 && x.rng.IntN(4) == 0 {
				last.Value = 0
			}
			batch[i] = last
			applyUpdate(x.state, last.Key, last.Value)
		}
		must(typed.Append(x.Context(), batch))
	}
	return last
}

// compact runs a pass, and returns the sum of the purge points.
func (x *table) compact() (purge stream.Seq) {
	for _, pass := range must(x.s.Compact(x.Context())) {
		purge += pass.Base.Purge
	}
	return purge
}

// A mirror continues where its last loop stopped, or with restart at the beginning.
type mirror func(ctx context.Context, restart bool) iter.Seq2[[]update, error]

func storeConsumer(start store.Start) func(*table) mirror {
	return func(x *table) mirror {
		return func(ctx context.Context, restart bool) iter.Seq2[[]update, error] {
			for _, part := range must(x.s.Parts(ctx)) {
				if restart {
					compacttest.Check(x, must(part.Consumer(ctx, "m")).Remove(ctx))
				}
			}
			return must(store.Bind[update](x.s)).Consume(ctx, "m", store.ConsumeOptions{Start: start})
		}
	}
}

// savedCursor restarts a consumer from the cursor of the last step that it has applied.
func savedCursor(x *table) mirror {
	typed := must(store.Bind[update](x.s))
	var saved store.Cursor
	return func(ctx context.Context, restart bool) iter.Seq2[[]update, error] {
		if restart {
			saved = nil
		}
		return func(yield func([]update, error) bool) {
			o := store.ConsumeOptions{Start: store.FromCursor(saved), Restart: true}
			for records, err := range x.s.Consume(ctx, "m", o) {
				if err != nil {
					yield(nil, err)
					return
				}
				saved = slices.Clone(records.Cursor)
				if !yield(must(typed.Decode(records)), nil) {
					return
				}
			}
		}
	}
}

func decoded(batches iter.Seq2[stream.Batch, error], after func(stream.Batch)) iter.Seq2[[]update, error] {
	return func(yield func([]update, error) bool) {
		for b, err := range batches {
			if err == nil {
				after(b)
			}
			if !yield(must(stream.Records[update](nil, b)), err) {
				return
			}
		}
	}
}

func streamConsumer(start stream.Start) func(*table) mirror {
	return func(x *table) mirror {
		return func(ctx context.Context, restart bool) iter.Seq2[[]update, error] {
			o := stream.ConsumeOptions{Start: start, Restart: restart}
			return decoded(stream.Consume(ctx, x.dir, "m", o), func(stream.Batch) {})
		}
	}
}

func savedPosition(x *table) mirror {
	r := must(stream.OpenReader(x.dir))
	x.Cleanup(func() { compacttest.Check(x, r.Close()) })
	var saved stream.Position
	return func(ctx context.Context, restart bool) iter.Seq2[[]update, error] {
		batches := r.Resume(ctx, saved)
		if restart || saved.Seq == 0 {
			batches = r.Tail(ctx, 0)
		}
		return decoded(batches, func(b stream.Batch) { saved = b.Next() })
	}
}

func savedPositionsOfSet(x *table) mirror {
	r := must(partition.OpenReader(x.dir))
	x.Cleanup(func() { compacttest.Check(x, r.Close()) })
	var saved partition.Positions
	return func(ctx context.Context, restart bool) iter.Seq2[[]update, error] {
		if restart {
			saved = nil
		}
		return func(yield func([]update, error) bool) {
			for e, err := range r.Tail(ctx, partition.TailOptions{From: slices.Clone(saved), Start: stream.FromTime(0)}) {
				if err != nil {
					yield(nil, err)
					return
				}
				saved = saved.After(e)
				if !yield([]update{must(stream.RecordOf[update](r.Schema(), e.Record))}, nil) {
					return
				}
			}
		}
	}
}

// A reader that stops at random must end up with the table's state, or get ErrCompacted. It must not get that
// unless a tombstone has expired since its first record.
func TestRestartsAgainstAMap(t *testing.T) {
	longtest.Slow(t)
	for name, test := range map[string]struct {
		keys       uint64
		partitions int
		open       func(*table) mirror
	}{
		"store":             {30, 0, storeConsumer(store.Start{})},
		"store, large base": {1500, 0, storeConsumer(store.Start{})},
		"store, from time":  {30, 0, storeConsumer(store.Start{Since: new(int64)})},
		"store, set":        {30, 2, storeConsumer(store.Start{})},
		"cursor":            {30, 0, savedCursor},
		"cursor, large":     {1500, 0, savedCursor},
		"cursor of set":     {30, 2, savedCursor},
		"stream":            {30, 0, streamConsumer(stream.FromOldest())},
		"stream, from time": {30, 0, streamConsumer(stream.FromTime(0))},
		"position":          {30, 0, savedPosition},
		"positions of set":  {30, 2, savedPositionsOfSet},
	} {
		t.Run(name, func(t *testing.T) {
			if test.keys > 30 {
				longtest.SlowSequential(t)
			}
			t.Parallel()
			x := newTable(t, test.keys, test.partitions)
			restartAtRandom(x, test.open(x))
		})
	}
}

func restartAtRandom(x *table, read mirror) {
	ctx, cancel := context.WithTimeout(x.Context(), time.Minute)
	defer cancel()
	var purge, purgeAtStart stream.Seq
	got, restart, fresh := map[uint64]uint64{}, false, true
	refused, compared := 0, 0
	for round := range 60 {
		if testing.Short() && refused > 0 && compared > 0 {
			break
		}
		for range x.rng.IntN(3) {
			x.churn(x.rng.IntN(2) == 0)
			purge = x.compact()
		}
		last, steps := x.churn(false), []int{1, 1, 2, -1}[x.rng.IntN(4)]
		if !fresh && x.rng.IntN(4) == 0 { // most of the risk is in a reader's first steps
			clear(got)
			restart, fresh = true, true
		}
		if fresh {
			purgeAtStart = purge
		}
		var err error
		var updates []update
		for updates, err = range read(ctx, restart) {
			for _, u := range updates {
				applyUpdate(got, u.Key, u.Value)
			}
			steps--
			if err != nil || steps == 0 || got[last.Key] == last.Value {
				break
			}
		}
		restart = errors.Is(err, stream.ErrCompacted)
		fresh = restart
		switch {
		case restart && purge > purgeAtStart:
			refused++
			clear(got)
		case err != nil:
			x.Fatalf("round %d: the purge point went from %d to %d: %v", round, purgeAtStart, purge, err)
		case got[last.Key] == last.Value:
			compared++
			if !maps.Equal(got, x.state) {
				x.Fatalf("round %d: the reader has %d keys, want %d", round, len(got), len(x.state))
			}
		}
	}
	if refused == 0 || compared == 0 {
		x.Errorf("%d refusals and %d comparisons", refused, compared)
	}
}

// A consumer that has committed nothing still has the records of its first step.
func TestUncommittedRecords(t *testing.T) {
	for name, open := range map[string]func(*table) mirror{
		"store": storeConsumer(store.Start{}), "stream": streamConsumer(stream.FromOldest()),
	} {
		for _, fromBase := range []bool{false, true} {
			x := newTable(t, 30, 0)
			read := open(x)
			firstStep := func() error {
				for _, err := range read(t.Context(), false) {
					return err
				}
				return nil
			}
			x.churn(fromBase)
			x.churn(false)
			if fromBase {
				x.compact()
				x.compact()
			}
			compacttest.Check(t, firstStep())
			x.churn(true)
			x.churn(false)
			x.compact() // the new tombstones are still there
			compacttest.Check(t, firstStep())
			x.compact()
			if err := firstStep(); !errors.Is(err, stream.ErrCompacted) {
				t.Errorf("%s, from a base %t: got %v, want ErrCompacted", name, fromBase, err)
			}
		}
	}
}

// A cursor from a node with a newer base must not excuse the tombstones of an older one.
func TestCursorFromANewerBase(t *testing.T) {
	x := newTable(t, 30, 0)
	x.churn(true)
	x.churn(true)
	page := func(cursor store.Cursor) (store.Cursor, error) {
		for step, err := range x.s.Scan(x.Context(), store.ScanRequest{Resume: cursor, Limit: 5}) {
			return slices.Clone(step.Cursor), err
		}
		return nil, errors.New("no records")
	}
	cursor := must(page(nil))
	cursor[0].Horizon = 50
	cursor = must(page(cursor))
	x.compact()
	if purge := x.compact(); purge <= cursor[0].Next.Seq || purge > 50 {
		t.Fatalf("the purge point is %d", purge)
	}
	if _, err := page(cursor); !errors.Is(err, stream.ErrCompacted) {
		t.Errorf("got %v, want ErrCompacted", err)
	}
}
