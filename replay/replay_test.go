package replay

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// finished returns a world of 35 applied orders, with snapshots at 30 and 35.
func finished(t *testing.T, out store.Config) *world {
	w := newWorld(t, store.Config{}, out)
	for range 7 {
		w.add(2, 0, 1, 3, 1)
		must(w.in.Stream().Seal(t.Context()))
	}
	w.finish(w.options())
	return w
}

func (w *world) wantApplied(o Options, n int) {
	w.t.Helper()
	if m := w.finish(o); m.applied != n {
		w.t.Fatalf("%d inputs were applied, want %d", m.applied, n)
	}
}

func TestCorruptSnapshotsAreSkippedAndReported(t *testing.T) {
	w := finished(t, store.Config{})
	files := w.snapshots()
	check(os.Truncate(files[1], 100))
	w.wantApplied(w.options(), 5)
	w.logged(filepath.Base(files[1]), "wrong checksum")

	check(os.Rename(files[1], files[0]))
	check(os.WriteFile(files[1], nil, 0o640))
	w.wantApplied(w.options(), 35)
	w.logged(filepath.Base(files[0]), "not its name", filepath.Base(files[1]))

	w.add(1, 1)
	must(w.in.Stream().Seal(t.Context()))
	w.wantApplied(w.options(), 2)
	files = w.snapshots()
	w.add(1, 1) // so that retention could take the segment that ends at the newer snapshot
	dropAll(t.Context(), w.in.Stream())
	if first := must(w.in.Stream().Locate(t.Context(), store.Start{})); first != 35 {
		t.Fatalf("retention kept the inputs from %d, and the older snapshot is at 35", first)
	}
	for _, file := range files {
		check(os.Truncate(file, 100))
	}
	wantError(t, failure(w.run(w.options())), stream.ErrDropped, "orders at record 0")
}

func TestLaterSnapshotFormatIsRefused(t *testing.T) {
	w := finished(t, store.Config{})
	newest := w.snapshots()[1]
	b := must(os.ReadFile(newest))
	b[offFormat]++
	check(os.WriteFile(newest, resealed(b), 0o640))
	err := failure(w.run(w.options()))
	wantError(t, err, stream.ErrVersion, newest)
	if errors.Is(err, stream.ErrCorrupt) || !slices.Equal(must(os.ReadFile(newest)), resealed(b)) {
		t.Fatalf("it was treated as corrupt: %v", err)
	}
}

func TestSnapshotOfOtherStreamsIsRefused(t *testing.T) {
	w, other := finished(t, store.Config{}), finished(t, store.Config{})
	wantError(t, Run(t.Context(), other.in, w.out, new(mixer), w.options()), stream.ErrStreamChanged, "input")
	wantError(t, Run(t.Context(), w.in, other.out, new(mixer), w.options()), stream.ErrStreamChanged, "output")
	wantError(t, Run(t.Context(), w.in, store.Typed[shapes.Fill]{}, new(mixer), w.options()), stream.ErrStreamChanged)
	w.wantApplied(w.options(), 0)
}

func TestNewStateVersionReplaysAll(t *testing.T) {
	w := finished(t, store.Config{})
	o := w.options()
	o.Version = 2
	w.wantApplied(o, 35)
	w.logged("another version: 0, not 2")
	w.wantApplied(o, 0)
}

func TestDivergenceNamesRecordAndField(t *testing.T) {
	w := finished(t, store.Config{})
	stored := w.fills()
	for want, change := range map[string]func([]shapes.Fill) []shapes.Fill{
		"record 48 of fills has qty 0, and the replay makes 9": func(f []shapes.Fill) []shapes.Fill {
			f[len(f)-1].Qty = 9
			return f
		},
		"record 48 of fills has ts 35, and the replay makes 9": func(f []shapes.Fill) []shapes.Fill {
			f[len(f)-1].TS = 9
			return f
		},
		"no input makes records 48 to 48 of fills": func(f []shapes.Fill) []shapes.Fill { return f[:len(f)-1] },
	} {
		for _, follow := range []bool{false, true} {
			m := &mixer{tamper: func(o *shapes.Order, fills []shapes.Fill) []shapes.Fill {
				if o.Seq == 34 {
					return change(fills)
				}
				return fills
			}}
			wantError(t, Run(t.Context(), w.in, w.out, m, Options{Follow: follow}), ErrDiverged, want)
		}
	}
	if !slices.Equal(w.fills(), stored) {
		t.Fatal("a run that diverged has appended")
	}
}

type forgetful struct{ mixer }

func (*forgetful) UnmarshalBinary([]byte) error { return nil }

func TestIncompleteSnapshotDiverges(t *testing.T) {
	w := finished(t, store.Config{})
	check(os.Remove(w.snapshots()[1]))
	wantError(t, Run(t.Context(), w.in, w.out, new(forgetful), w.options()), ErrDiverged, "maker", "records 30 to 34")
}

func TestForeignOutputIsRefused(t *testing.T) {
	w := finished(t, store.Config{})
	must(w.out.Append(t.Context(), make([]shapes.Fill, 2)))
	wantError(t, failure(w.run(w.options())), ErrDiverged, "records 49 to 50")
}

func TestRestoredOutputIsFilledAgain(t *testing.T) {
	w := finished(t, store.Config{})
	backup := w.backup("fills")
	w.add(1, 2, 3)
	w.finish(w.options())
	w.restore("fills", backup)
	w.wantApplied(w.options(), 3)
	w.logged("skipping a snapshot", "fills")
}

func TestRewoundInput(t *testing.T) {
	for _, refill := range []int{0, 2, 5} {
		for _, lostQty := range []int32{0, 1} {
			w := finished(t, store.Config{})
			backup := w.backup("orders")
			w.add(lostQty, lostQty, lostQty)
			w.finish(w.options())
			w.restore("orders", backup)
			w.orders = w.orders[:35]
			w.addRandom(refill)
			if lostQty == 0 {
				w.wantApplied(w.options(), refill)
			} else { // outputs of the lost inputs are stored, and cannot be taken back
				wantError(t, failure(w.run(w.options())), ErrDiverged)
			}
			w.logged("skipping a snapshot", "orders")
		}
	}
}

func TestOutputSettings(t *testing.T) {
	t.Run("append time", func(t *testing.T) {
		w := newWorld(t, store.Config{}, store.Config{AppendTime: true})
		w.add(1, 2, 3)
		for range 2 {
			must(w.run(Options{}))
		}
		if fills := w.fills(); len(fills) != 6 || fills[0].TS == 1 {
			t.Fatal(fills)
		}
	})
	t.Run("compacted", func(t *testing.T) {
		w := finished(t, store.Config{Compaction: stream.Compaction{Key: "qty", Manual: true}})
		for range 2 { // compaction leaves the newest sealed segment
			must(w.out.Stream().Seal(t.Context()))
			must(w.out.Stream().Compact(t.Context()))
			w.add(1)
			must(w.run(Options{}))
		}
		_, want := w.model()
		if got := w.fills(); !slices.Equal(got, want[46:]) {
			t.Fatalf("%v, want %v", got, want[46:])
		}
		m := &mixer{Hash: 1}
		wantError(t, Run(t.Context(), w.in, w.out, m, Options{}), ErrDiverged, "record 46")
	})
	t.Run("retention", func(t *testing.T) {
		w := newWorld(t, store.Config{}, store.Config{})
		w.add(100, 100)
		w.finish(Options{})
		dropAll(t.Context(), w.out.Stream())
		w.add(1)
		w.wantApplied(w.options(), 3)
		w.logged("not compared")
	})
	t.Run("more than a batch", func(t *testing.T) {
		w := newWorld(t, store.Config{}, store.Config{})
		w.add(1, int32(3*w.out.Stream().BatchMax()), 1)
		w.finish(Options{})
		w.finish(Options{})
	})
}

// A power loss can leave a hole in a Sealed or Os stream. Unlike retention, it must not pass as delivered.
func TestHoleInOutputIsAnError(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{Durability: stream.Sealed})
	w.add(200)
	w.finish(Options{})
	hole := metafile.Drop{From: 64, To: 128, Reason: metafile.ReasonLoss}
	drops := metafile.Drops{ID: metafile.FormatID(w.out.Stream().ID())}.Add(hole)
	check(w.db.Close())
	check(os.Remove(filepath.Join(w.root, "fills", "00000000000000000064.seg")))
	check(os.WriteFile(filepath.Join(w.root, "fills", metafile.DropsFile), must(drops.Encode()), 0o640))
	w.open()
	wantError(t, failure(w.run(Options{})), stream.ErrDropped, "fills", "loss")
}

func TestRefusals(t *testing.T) {
	ctx := t.Context()
	w := newWorld(t, store.Config{}, store.Config{})
	sets := newWorld(t, store.Config{Partitions: 2, Key: "sym"}, store.Config{Partitions: 2, Key: "sym"})
	compacted := newWorld(t, store.Config{Compaction: stream.Compaction{Key: "sym"}}, store.Config{})
	wantError(t, Run(ctx, sets.in, w.out, new(mixer), Options{}), stream.ErrOption, "as in orders@0")
	wantError(t, Run(ctx, w.in, sets.out, new(mixer), Options{}), stream.ErrOption, "as in fills@0")
	wantError(t, failure(compacted.run(Options{})), stream.ErrOption, "compacted")
	wantError(t, Run(ctx, store.Typed[shapes.Order]{}, w.out, new(mixer), Options{}), stream.ErrOption)
	wantError(t, failure(w.run(Options{Every: -1})), stream.ErrOption)
	wantError(t, Run(ctx, w.in, w.in, new(echo), Options{}), stream.ErrOption, "both")
	w.add(1)
	wantError(t, Run(ctx, w.in, store.Typed[shapes.Fill]{}, new(mixer), Options{}), stream.ErrOption, "no output")
}

type echo struct{ mixer }

func (*echo) Apply(o *shapes.Order, out []shapes.Order) []shapes.Order { return append(out, *o) }

func TestPartitionsReplayOneByOne(t *testing.T) {
	w := newWorld(t, store.Config{Partitions: 2, Key: "sym"}, store.Config{Partitions: 2, Key: "sym"})
	w.add(1, 2, 3)
	for i := range 2 {
		in := must(w.in.Partition(i))
		out := must(w.out.Partition(i))
		check(Run(t.Context(), in, out, new(mixer), Options{Dir: t.TempDir()}))
	}
	if _, want := w.model(); !slices.Equal(w.fills(), want) {
		t.Fatal(w.fills())
	}
}

func TestApplyMayIgnoreItsSlice(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	w.add(2, 0, 1)
	m := &mixer{tamper: func(o *shapes.Order, fills []shapes.Fill) []shapes.Fill {
		if o.Qty == 0 {
			return nil
		}
		return fills
	}}
	check(Run(t.Context(), w.in, w.out, m, Options{}))
	w.verify(m)
}

func TestStateWithoutOutputs(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	for range 3 {
		w.add(make([]int32, 14)...)
		m := new(mixer)
		check(Run(t.Context(), w.in, store.Typed[shapes.Fill]{}, m, w.options()))
		w.verify(m)
		if m.applied != 14 {
			t.Fatalf("%d inputs were applied", m.applied)
		}
	}
	c := must(w.in.Stream().Describe(t.Context()))[0].Stats.Consumers
	if len(c) != 1 || c[0].Name != "replay-snapshots" {
		t.Fatalf("consumers: %+v", c)
	}
}

func TestPanicInApplyLeavesNoSnapshot(t *testing.T) {
	w := finished(t, store.Config{})
	before := w.snapshots()
	w.add(1, 1, 1)
	m := &mixer{tamper: func(o *shapes.Order, fills []shapes.Fill) []shapes.Fill {
		if o.Seq == 36 {
			panic("poison")
		}
		return fills
	}}
	wantError(t, Run(t.Context(), w.in, w.out, m, w.options()), nil, "record 36 of orders", "poison")
	if !slices.Equal(w.snapshots(), before) {
		t.Fatal(w.snapshots())
	}
	w.wantApplied(w.options(), 3)
}

func TestTwoInstances(t *testing.T) {
	w := finished(t, store.Config{})
	first, second := w.options(), w.options()
	second.Dir = t.TempDir()
	w.add(1, 2)
	first.OnStep = func(Progress) error {
		wantError(t, failure(w.run(w.options())), stream.ErrLocked)
		w.finish(second)
		return nil
	}
	wantError(t, failure(w.run(first)), stream.ErrSeqMismatch, "another instance")
	w.wantApplied(w.options(), 2)
}

func TestUnknownFate(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	w.addRandom(30)
	appends := 0
	w.spy(func(operation string, do func() error) error {
		if operation != "append" {
			return do()
		}
		switch appends++; appends {
		case 1:
			return store.ErrFateUnknown
		case 3:
			return errors.Join(do(), store.ErrFateUnknown)
		}
		return do()
	})
	w.finish(w.options())

	// What took the place of an uncertain batch is not assumed to be that batch.
	w.add(1)
	appends = 0
	w.spy(func(operation string, do func() error) error {
		if operation != "append" || appends > 0 {
			return do()
		}
		appends++
		return errors.Join(failure(w.out.Append(t.Context(), make([]shapes.Fill, 1))), store.ErrFateUnknown)
	})
	wantError(t, failure(w.run(w.options())), ErrDiverged)
}

// OnStep sees a state whose outputs are stored, and a cancellation leaves a snapshot of it.
func TestFollowUntilCancelled(t *testing.T) {
	w := finished(t, store.Config{})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m, o := new(mixer), w.options()
	o.Follow = true
	o.OnStep = func(p Progress) error {
		if int(p.Input) != m.Orders || int(p.Output) != len(w.fills()) || p.CaughtUp != (m.Orders == len(w.orders)) {
			t.Errorf("%+v with %d of %d orders and %d fills", p, m.Orders, len(w.orders), len(w.fills()))
		}
		if p.CaughtUp && p.Input >= 60 {
			cancel()
		} else if p.CaughtUp {
			w.addRandom(7)
		}
		return nil
	}
	wantError(t, Run(ctx, w.in, w.out, m, o), context.Canceled)
	w.verify(m)
	w.wantApplied(w.options(), 0)
}

func TestCancellationFinishesTheStep(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	w.addRandom(25)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m := &mixer{tamper: func(_ *shapes.Order, fills []shapes.Fill) []shapes.Fill {
		cancel()
		return fills
	}}
	wantError(t, Run(ctx, w.in, w.out, m, w.options()), context.Canceled)
	w.wantApplied(w.options(), 15)
}
