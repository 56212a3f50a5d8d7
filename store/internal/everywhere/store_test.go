package everywhere

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// Writers with an outdated layout and a running consumer lose and repeat nothing while a set grows.
func TestGrowUnderLoad(t *testing.T) {
	everywhere(t, 64, []int{2}, func(t *testing.T, f *fixture) {
		const writers, each = 3, 200
		var writing sync.WaitGroup
		defer writing.Wait()
		for w := range writers {
			own := *f
			own.Stream = f.open("s")
			own.ticks = must(store.Bind[tick](own.Stream))
			writing.Go(func() {
				for n := 0; n < each; n += 10 {
					if own.fill(w*each+n, w*each+n+10); w == 0 && n == 50 {
						must(0, f.Grow(f.ctx, 5))
					}
				}
			})
		}
		seen, partitions := map[uint32]bool{}, map[int]bool{}
		for step, err := range f.open("s").Consume(f.ctx, "risk", store.ConsumeOptions{}) {
			check(t, err)
			for i, x := range must(f.ticks.Decode(step)) {
				if seen[x.N] {
					t.Errorf("record %d came twice", x.N)
				}
				seen[x.N], partitions[step.Partitions[i]] = true, true
			}
			if len(seen) == writers*each {
				break
			}
		}
		if len(partitions) != 5 {
			t.Errorf("records came from partitions %v", partitions)
		}
	})
}

func TestNumberedAppendSurvivesGrow(t *testing.T) {
	everywhere(t, 16, []int{1}, func(t *testing.T, f *fixture) {
		moving := tick{}
		for partition.Of(uint64(moving.Key), 2) == 0 {
			moving.Key++
		}
		first, o := f.open("s@0"), stream.AppendOptions{Producer: stream.ProducerID{1}, Number: 1}
		ticks := must(store.Bind[tick](first))
		wantError(t, failure(f.ticks.AppendWith(f.ctx, []tick{moving}, o)), stream.ErrOption)
		sent := must(ticks.AppendWith(f.ctx, []tick{moving}, o))[0]
		check(t, f.Grow(f.ctx, 2))
		again := must(ticks.AppendWith(f.ctx, []tick{moving}, o))[0]
		if sent.Repeated || !again.Repeated || again.End != 1 || must(first.Producer(f.ctx, o.Producer)) != 1 {
			t.Errorf("sent %+v, then %+v", sent, again)
		}
		o.Number++
		wantError(t, failure(ticks.AppendWith(f.ctx, []tick{moving}, o)), partition.ErrKey)
		wantError(t, failure(ticks.Append(f.ctx, []tick{moving})), partition.ErrKey)
	})
}

func TestErrorsAreAlike(t *testing.T) {
	everywhere(t, 16, []int{0, 2}, func(t *testing.T, f *fixture) {
		f.fill(0, 3)
		for name, want := range map[string]error{"none": stream.ErrNotFound, "s@2": stream.ErrNotFound,
			"../s": stream.ErrName, "s@01": stream.ErrName} {
			wantError(t, failure(f.db.Open(f.ctx, name, store.OpenOptions{})), want)
		}
		wrong := store.OpenOptions{Schema: shapes.FillSchema()}
		wantError(t, failure(f.db.Open(f.ctx, "s", wrong)), stream.ErrSchemaMismatch)
		wantError(t, f.db.Create(f.ctx, "s", store.Config{Schema: tickSchema}), stream.ErrExists)
		wantError(t, f.db.Create(f.ctx, "t", store.Config{Schema: tickSchema, Partitions: 2, Key: "x"}),
			partition.ErrKey)
		wantError(t, f.db.Remove(f.ctx, "none"), stream.ErrNotFound)
		wantError(t, f.db.Remove(f.ctx, "s@0"), stream.ErrOption)
		wantError(t, failure(f.Append(f.ctx, make([]byte, 5))), stream.ErrBatchSize)
		wantError(t, failure(f.ticks.Append(f.ctx, make([]tick, 33))), stream.ErrBatchTooLarge)
		wantError(t, failure(f.Intern(f.ctx, "key", "fine", "\xff")), stream.ErrOption)
		wantError(t, failure(f.Query(f.ctx, "query", report.Args{"select": "sum(x)"})), query.ErrInvalid)
		wantError(t, failure(f.Query(f.ctx, "query", report.Args{"selcet": "count()"})), query.ErrInvalid)
		if d, names := must(f.Dictionary(f.ctx)), must(f.db.List(f.ctx)); d.Has("key") || len(names) != 1 {
			t.Errorf("refused operations left %v and %v", d.Texts(), names)
		}
		check(t, f.Close())
		wantError(t, failure(f.Describe(f.ctx)), stream.ErrClosed)
	})
}

func TestHandleNeverReachesSuccessor(t *testing.T) {
	everywhere(t, 16, []int{0, 2}, func(t *testing.T, f *fixture) {
		f.fill(0, 3)
		config := must(f.Describe(f.ctx))[0].Config
		check(t, errors.Join(f.db.Remove(f.ctx, "s"), f.db.Create(f.ctx, "s", config)))
		must(f.open("s").Intern(f.ctx, "key", "TSLA"))
		for i, err := range []error{failure(f.ticks.Append(f.ctx, []tick{{}})), failure(f.Dictionary(f.ctx)),
			failure(f.Query(f.ctx, "query", nil)), failure(f.Seal(f.ctx)), failure(f.Verify(f.ctx, nil))} {
			if !errors.Is(err, stream.ErrNotFound) && !errors.Is(err, stream.ErrStreamChanged) {
				t.Errorf("operation %d on the removed stream: %v", i, err)
			}
		}
	})
}

// A crash can leave any partition with an older copy of the dictionary, or with none.
func TestSetHasOneDictionary(t *testing.T) {
	everywhere(t, 16, []int{3}, func(t *testing.T, f *fixture) {
		path := func(i int) string { return partition.Path(f.root, partition.Name("s", i)) }
		must(f.Intern(f.ctx, "key", "A"))
		old := must(os.ReadFile(filepath.Join(path(2), dictionary.File)))
		must(f.open("s@1").Intern(f.ctx, "key", "B"))
		check(t, os.Remove(filepath.Join(path(0), dictionary.File)))
		check(t, os.WriteFile(filepath.Join(path(2), dictionary.File), old, 0o600))
		if got := must(f.Dictionary(f.ctx)).Len("key"); got != 2 || must(f.Intern(f.ctx, "key", "B"))[0] != 2 {
			t.Errorf("the set has %d strings, or B has a new code", got)
		}
		for i := range 3 {
			if got := must(dictionarytest.Open(path(i))).Texts()["key"]; !slices.Equal(got, []string{"A", "B"}) {
				t.Errorf("partition %d has %v", i, got)
			}
		}
	})
}

func TestConsumerFollowsReset(t *testing.T) {
	everywhere(t, 16, []int{0}, func(t *testing.T, f *fixture) {
		f.fill(0, 10)
		var firsts []uint32
		o := store.ConsumeOptions{Start: store.Start{Since: new(int64(7))}}
		for ticks, err := range f.ticks.Consume(f.ctx, "c", o) {
			check(t, err)
			if firsts = append(firsts, ticks[0].N); len(firsts) == 2 {
				break
			}
			check(t, must(f.Consumer(f.ctx, "c")).Reset(f.ctx, 2))
		}
		if !slices.Equal(firsts, []uint32{7, 2}) {
			t.Errorf("the batches began at %v", firsts)
		}
	})
}

// A setting that is added to the engine must be added to Config and its conversions.
func TestConfigIsComplete(t *testing.T) {
	c := store.Config{Schema: tickSchema, Capacity: 1, Durability: stream.Os, Layout: segment.Rows, SyncEvery: 1,
		Retention: retention.Policy{MaxAge: 1}, Backlog: stream.Backlog{Records: 1}, Journals: 4, AppendTime: true,
		FirstSeq: 1, Tier: "{}", Compaction: stream.Compaction{Key: "sym"}, Meanings: sides("0", "1")}
	var info stream.Info
	config, options := reflect.ValueOf(c), reflect.ValueOf(c.StreamOptions())
	for _, field := range reflect.VisibleFields(reflect.TypeOf(info)) {
		// Evidence is in Description: it needs a key, so copying a Config must not copy it.
		if slices.Contains([]string{"Dir", "ID", "Numbered", "CreatedAt", "History", "Evidence"}, field.Name) {
			continue
		}
		value := config.FieldByName(field.Name)
		if !value.IsValid() || value.IsZero() || field.Name != "Tier" && options.FieldByName(field.Name).IsZero() {
			t.Fatalf("%s is missing from Config, from StreamOptions or from this test", field.Name)
		}
		reflect.ValueOf(&info).Elem().FieldByName(field.Name).Set(value)
	}
	if c.FirstSeq = 0; store.ConfigOf(info) != c {
		t.Errorf("ConfigOf returns %+v, want %+v", store.ConfigOf(info), c)
	}
}
