package replay

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

func forget(uint32, []byte) ([]byte, error) { return []byte("{}"), nil }

func inVersion(o Options, version uint32, convert func(uint32, []byte) ([]byte, error)) Options {
	o.Version, o.Convert = version, convert
	return o
}

// listed returns the snapshots as "version@input status".
func (w *world) listed(o Options) (all []string) {
	for _, s := range must(ListSnapshots(w.t.Context(), o)) {
		all = append(all, fmt.Sprintf("%d@%d %s", s.Version, s.Input, s.Status))
	}
	return all
}

func (w *world) wantCurrent(o Options, want string) {
	w.t.Helper()
	if all := w.listed(o); all[len(all)-1] != want {
		w.t.Fatalf("the snapshots are %q, and the last should be %q", all, want)
	}
}

func (w *world) consumers() string {
	var all []string
	for _, c := range must(w.in.Stream().Describe(w.t.Context()))[0].Stats.Consumers {
		all = append(all, fmt.Sprint(c.Name, " ", c.Position.Seq))
	}
	return fmt.Sprint(all)
}

func TestRollbackAbandonsTheNewerState(t *testing.T) {
	for name, c := range map[string]struct {
		version uint32
		convert func(uint32, []byte) ([]byte, error)
		applied int
	}{"next version": {2, unchanged, 0}, "same version": {1, unchanged, 0}, "without Convert": {1, nil, 28}} {
		t.Run(name, func(t *testing.T) {
			onEachShelf(t, func(t *testing.T, w *world, old Options) {
				w.addRandom(25)
				w.finish(old)
				must(w.run(inVersion(old, 1, forget)))
				w.wantApplied(old, 0)
				must(w.run(inVersion(old, 1, forget)))
				w.add(0, 0, 0)
				must(w.run(inVersion(old, 1, forget)))
				w.wantApplied(old, 3)
				if got := w.consumers(); got != "[replay-fills 25]" {
					t.Errorf("after the rollback, the consumers are %s", got)
				}
				w.wantApplied(inVersion(old, c.version, c.convert), c.applied)
				w.wantCurrent(old, fmt.Sprint(c.version, "@28 current"))
			})
		})
	}
}

// A service that follows its input has recorded the rollback before it is killed.
func TestStartIsRecordedWithoutACleanEnd(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, old Options) {
		w.addRandom(25)
		w.finish(old)
		must(w.run(inVersion(old, 1, forget)))
		killed := errors.New("killed")
		back := old
		back.Follow = true
		back.OnStep = func(p Progress) error {
			if p.Input > 25 {
				return killed
			}
			w.add(0)
			return nil
		}
		wantError(t, failure(w.run(back)), killed)
		w.wantApplied(inVersion(old, 2, unchanged), 1)
	})
}

func TestFailedStartChangesNothing(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		ctx := t.Context()
		w.addRandom(34)
		w.add(1)
		w.finish(Options{})
		at := func(seq uint64, change func([]shapes.Fill) []shapes.Fill) *mixer {
			return &mixer{tamper: func(o *shapes.Order, out []shapes.Fill) []shapes.Fill {
				if o.Seq == seq {
					return change(out)
				}
				return out
			}}
		}
		fails := func(m *mixer, o Options, want error) {
			t.Helper()
			before := fmt.Sprint(w.listed(o), w.consumers(), len(w.fills()))
			wantError(t, Run(ctx, w.in, w.out, m, o), want)
			if after := fmt.Sprint(w.listed(o), w.consumers(), len(w.fills())); after != before {
				t.Fatalf("%s has become %s", before, after)
			}
		}
		none := func([]shapes.Fill) []shapes.Fill { return nil }
		fails(at(34, none), o, ErrDiverged)

		w.add(0)
		w.advance(o, 0)
		w.add(0, 0)
		w.advance(o, 0)
		fails(new(mixer), inVersion(o, 1, nil), stream.ErrDropped)
		w.add(1)
		fails(at(38, func([]shapes.Fill) []shapes.Fill { panic("wrong") }), inVersion(o, 1, forget), errPanicked)
		refusing := inVersion(o, 1, forget)
		refusing.OnStep = func(Progress) error { return os.ErrInvalid }
		fails(new(mixer), refusing, os.ErrInvalid)
		w.wantApplied(o, 1)
	})
}

func TestUpgradeAppendsNoOutputsForOldInputs(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		w.add(1, 0, 0)
		w.finish(o)
		always := &mixer{tamper: func(order *shapes.Order, out []shapes.Fill) []shapes.Fill {
			return append(out, make([]shapes.Fill, 1-order.Qty)...)
		}}
		wantError(t, Run(t.Context(), w.in, w.out, always, inVersion(o, 1, nil)), ErrDiverged, "end at record 1")
		w.wantApplied(o, 0)
	})
}

// writeUnordered stores a snapshot at the end of the streams, as a writer does that records no order.
func (w *world) writeUnordered(o Options, version uint32, m mixer, name string) {
	ctx := w.t.Context()
	in, out := must(firstSpan(ctx, w.in.Stream(), store.ScanRequest{})), must(openOutput(ctx, w.out.Stream(), nil, true))
	in.Next.Seq = in.End
	data := snapshot{version, in.Next, must(out.durable(ctx)), must(m.MarshalBinary())}.encode()
	if o.Snapshots == nil {
		check(os.MkdirAll(o.Dir, 0o750))
		check(os.WriteFile(filepath.Join(o.Dir, fmt.Sprintf(name, in.End)), data, 0o600))
		return
	}
	c := snapshotlog.Commit{First: uint64(must(o.Snapshots.Locate(ctx, store.Start{End: true}))), Size: uint64(len(data)),
		Version: uint64(version), Next: uint64(in.End), Input: w.in.Stream().ID(), Output: out.ID()}
	must(o.Snapshots.Append(ctx, c.Append(snapshotlog.AppendChunks(nil, 1, data), 1)))
}

func TestTieWithoutAnOrderIsShownOnce(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		w.addRandom(5)
		right := *w.finish(Options{})
		w.writeUnordered(o, 4, mixer{Orders: -1}, "%020d.snapshot")
		w.writeUnordered(o, 3, right, "%020d-3.snapshot")
		w.wantCurrent(o, "3@5 guessed")
		w.wantApplied(inVersion(o, 4, unchanged), 0)
		w.logged("guessing the current state", "version=3", "other_version=4")
		w.wantApplied(inVersion(o, 4, unchanged), 0)
		w.wantCurrent(o, "4@5 current")
		if w.log.Len() > 0 {
			t.Errorf("the second start logs %s", &w.log)
		}
	})
}

func TestSnapshotsAreListedReadAndDiscarded(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		ctx := t.Context()
		w.add(1, 2, 3)
		right := w.finish(o)
		must(w.run(inVersion(o, 1, forget)))
		list := must(ListSnapshots(ctx, o))
		good, bad := list[len(list)-2], list[len(list)-1]
		state := must(right.MarshalBinary())
		if want := (Snapshot{good.ID, 0, SnapshotOlder, 3, 6, len(state)}); good != want {
			t.Errorf("got %+v, want %+v", good, want)
		}
		start := must(ReadSnapshot(ctx, o, good.ID))
		if !slices.Equal(start.State, state) {
			t.Errorf("read %s", start.State)
		}
		w.wantApplied(Options{Start: &start}, 0)

		check(DiscardSnapshot(ctx, o, bad.ID))
		wantError(t, DiscardSnapshot(ctx, o, bad.ID), stream.ErrNotFound)
		wantError(t, failure(ReadSnapshot(ctx, o, bad.ID)), stream.ErrNotFound)
		wantError(t, DiscardSnapshot(ctx, o, good.ID), stream.ErrOption, "last usable")
		w.wantCurrent(o, "0@3 current")
		w.wantApplied(inVersion(o, 1, unchanged), 0)
		wantError(t, failure(ListSnapshots(ctx, Options{})), stream.ErrOption)
		wantError(t, failure(ListSnapshots(ctx, Options{Snapshots: w.in.Stream()})), stream.ErrSchemaMismatch)
	})
}

func TestDiscardBesideTheService(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, old Options) {
		w.addRandom(3)
		w.finish(old)
		o := inVersion(old, 1, unchanged)
		w.finish(o)
		w.addRandom(3)
		id := must(ListSnapshots(t.Context(), o))[0].ID
		var discarded error
		o.OnStep = func(p Progress) error {
			if p.Input == 6 {
				discarded = DiscardSnapshot(t.Context(), o, id)
			}
			return nil
		}
		w.finish(o)
		if o.Snapshots == nil {
			wantError(t, discarded, stream.ErrLocked)
		} else if all := w.listed(o); discarded != nil || !slices.Equal(all, []string{"1@3 older", "1@6 current"}) {
			t.Errorf("the error is %v, and the snapshots are %q", discarded, all)
		}
	})
}

func TestRetentionKeepsTheNewestSnapshots(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	o, ctx := w.inStream(), t.Context()
	for _, version := range []uint32{0, 0, 0, 1, 1, 1} {
		w.advance(inVersion(o, version, unchanged), 5)
		must(o.Snapshots.Seal(ctx))
	}
	must(o.Snapshots.Append(ctx, snapshotlog.AppendChunks(nil, 1, []byte(magic)))) // a torn one
	must(o.Snapshots.Seal(ctx))
	before := w.listed(o)
	planned := must(o.Snapshots.Retain(ctx, retention.Policy{MaxBytes: 1}, true))[0]
	dropped := must(o.Snapshots.Retain(ctx, retention.Policy{MaxBytes: 1}, false))[0]
	if len(dropped) != 2 || len(planned) != 2 || !slices.Equal(w.listed(o), before) {
		t.Fatalf("planned %v and dropped %v; the snapshots %q have become %q", planned, dropped, before, w.listed(o))
	}
	w.wantApplied(inVersion(o, 1, nil), 0)
	w.wantApplied(o, 15)
}

// migrateStream replaces a stream by a migrated copy. between runs after the copy is made.
func (w *world) migrateStream(name string, between func()) {
	dir, copied := filepath.Join(w.root, name), filepath.Join(w.t.TempDir(), name)
	for range 2 { // the second run continues the first
		must(migrate.Run(w.t.Context(), dir, copied, migrate.Options{Capacity: 128}))
	}
	between()
	check(w.db.Close())
	check(os.Rename(dir, filepath.Join(w.t.TempDir(), name)))
	check(os.Rename(copied, dir))
	w.open()
}

func TestSnapshotsSurviveMigrations(t *testing.T) {
	for name, options := range map[string]func(*world) Options{"dir": (*world).options, "stream": (*world).inStream} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, store.Config{}, store.Config{})
			w.advance(options(w), 25)
			w.advance(options(w), 25)
			_, err := migrate.Run(t.Context(), filepath.Join(w.root, "orders"), filepath.Join(t.TempDir(), "orders"),
				migrate.Options{Capacity: 128})
			wantError(t, err, stream.ErrOption, "--no-state") // the replay has made retention keep the open orders
			must(w.in.Stream().Alter(t.Context(), stream.Change{NoState: true}))
			for _, name := range []string{"orders", "fills", "orders"} {
				w.migrateStream(name, func() {})
			}
			must(w.in.Stream().Alter(t.Context(), stream.Change{Retention: &retention.Policy{KeepRecords: 1000}}))
			w.add(1)
			w.wantApplied(options(w), 1)
			w.wantApplied(options(w), 0)

			// The service went on after the copy was made, and the copy gives those numbers to other orders.
			w.migrateStream("orders", func() {
				w.add(0, 0)
				w.finish(options(w))
				w.orders = w.orders[:51]
			})
			w.add(0, 0, 0)
			w.wantApplied(options(w), 3)
			w.logged("skipping a snapshot")
		})
	}
}

func TestMigratedEmptyOutputContinuesFromItsSnapshot(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	w.add(0, 0)
	w.finish(w.options())
	w.migrateStream("fills", func() {})
	o := w.options()
	wantError(t, Run(t.Context(), w.in, w.out, new(mixer), o), stream.ErrStreamChanged, "ReadSnapshot")
	list := must(ListSnapshots(t.Context(), o))
	o.Start = new(must(ReadSnapshot(t.Context(), o, list[len(list)-1].ID)))
	w.add(1)
	w.wantApplied(o, 1)
	w.wantApplied(w.options(), 0)
}

func TestPositionZeroBelongsToItsStream(t *testing.T) {
	w, other := newWorld(t, store.Config{}, store.Config{}), newWorld(t, store.Config{}, store.Config{})
	w.add(0, 0)
	w.finish(w.options())
	wantError(t, Run(t.Context(), w.in, other.out, new(mixer), w.options()), stream.ErrStreamChanged, "output")
	w.add(1)
	w.finish(Options{})
	w.migrateStream("fills", func() {})
	w.wantApplied(w.options(), 1)

	// A service that has never had an input may get other streams.
	unused := other.inStream()
	other.finish(unused)
	w.wantApplied(unused, 3)
}
