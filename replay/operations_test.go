package replay

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/format/snapshotlog"
	"example.com/ledger/internal/host/dirbackup"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
)

// inStream returns options with the snapshots in a stream. They are valid until the store is opened again.
func (w *world) inStream() Options {
	o := w.options()
	o.Dir, o.Snapshots = "", must(EnsureSnapshots(w.t.Context(), w.db, "saved"))
	return o
}

func onEachShelf(t *testing.T, test func(*testing.T, *world, Options)) {
	for name, options := range map[string]func(*world) Options{"dir": (*world).options, "stream": (*world).inStream} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, store.Config{}, store.Config{})
			test(t, w, options(w))
		})
	}
}

// advance adds orders, applies them, and lets retention drop all that it may. It returns the oldest input.
func (w *world) advance(o Options, n int) stream.Seq {
	w.t.Helper()
	w.addRandom(n)
	w.finish(o)
	dropAll(w.t.Context(), w.in.Stream())
	return must(w.in.Stream().Locate(w.t.Context(), store.Start{}))
}

func unchanged(_ uint32, state []byte) ([]byte, error) { return state, nil }

func TestUpgradesCanBeUndone(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, old Options) {
		w.addRandom(35)
		w.add(1)
		w.finish(old)
		next := old
		next.Version = 1
		late := func(o *shapes.Order, out []shapes.Fill) []shapes.Fill { return out[:len(out)-int(o.Seq/35)] }
		wantError(t, Run(t.Context(), w.in, w.out, &mixer{tamper: late}, next), ErrDiverged, "Options.Start")
		w.wantApplied(old, 0)

		next.Convert = unchanged
		w.wantApplied(next, 0)
		for range 3 {
			w.advance(next, 30)
		}
		w.wantApplied(old, 90)

		next.Rollback = time.Nanosecond
		w.advance(next, 30)
		if oldest := w.advance(next, 30); oldest != 156 {
			t.Errorf("after the time for a rollback, the inputs from %d are held", oldest)
		}
	})
}

func TestStartFromAGivenState(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		w.advance(Options{}, 20)
		state, fills := w.model()
		w.advance(Options{}, 5)
		wantError(t, failure(w.run(o)), stream.ErrDropped, "Options.Start")
		o.Start = &Start{State: must(state.MarshalBinary()), Input: 26}
		wantError(t, failure(w.run(o)), stream.ErrRange)
		o.Start.Input, o.Start.Output = 20, stream.Seq(len(fills))
		w.wantApplied(o, 5)
		w.wantApplied(o, 0)
	})
}

// The output is ahead of the input, as after a restore from a bucket, and the snapshot is at the input's end.
func TestStartOverridesASnapshotAtItsInput(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		w.add(1, 1)
		w.finish(o)
		must(w.out.Append(t.Context(), []shapes.Fill{{TS: 1}}))
		wantError(t, failure(w.run(o)), ErrDiverged, "Options.Start")
		given := o
		given.Start = &Start{State: must((&mixer{Orders: 77}).MarshalBinary()), Input: 2, Output: 3}
		for _, options := range []Options{given, given, o} {
			if state := must(w.run(options)); state.Orders != 77 {
				t.Errorf("the state is %+v", state)
			}
		}
	})
}

func TestVerifyChecksTheInputsBeforeTheSnapshots(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		ctx, right := t.Context(), func() *mixer { return new(mixer) }
		check(Verify(ctx, w.in, w.out, right, o))
		w.add(1, 1, 1, 1, 1, 1, 1)
		w.finish(o)
		forgetful := func() *mixer {
			armed := false // by one input, for the next
			return &mixer{tamper: func(order *shapes.Order, out []shapes.Fill) []shapes.Fill {
				if order.Seq == 5 && !armed {
					return nil
				}
				armed = order.Seq == 4
				return out
			}}
		}
		wantError(t, Verify(ctx, w.in, w.out, forgetful, o), ErrDiverged, "a snapshot omits")
		w.advance(o, 25)
		w.advance(o, 25)
		check(Verify(ctx, w.in, w.out, right, o))
		w.logged("only the inputs after a snapshot")
	})
}

func TestSnapshotsMoveFromADirectory(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	w.advance(w.options(), 25)
	w.advance(w.options(), 25)
	both := w.inStream()
	both.Dir = w.options().Dir
	w.wantApplied(both, 0)
	check(os.RemoveAll(both.Dir))
	w.wantApplied(w.inStream(), 0)
}

// A bulky state has snapshots of several batches.
type bulky struct{ mixer }

func (b *bulky) MarshalBinary() ([]byte, error) {
	return append(bytes.Repeat([]byte(" "), 2<<20), must(b.mixer.MarshalBinary())...), nil
}

func (b *bulky) UnmarshalBinary(data []byte) error { return b.mixer.UnmarshalBinary(data[2<<20:]) }

func TestStreamOfSnapshotsStaysShortAndSkipsTornOnes(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	o := w.inStream()
	w.advance(o, 5)
	next := o
	next.Version, next.Every = 1, 1
	w.addRandom(8)
	check(Run(t.Context(), w.in, w.out, new(bulky), next))
	must(o.Snapshots.Append(t.Context(), snapshotlog.AppendChunks(nil, 1, []byte(magic))))
	state := new(bulky)
	check(Run(t.Context(), w.in, w.out, state, next))
	w.verify(&state.mixer)
	if oldest := must(o.Snapshots.Locate(t.Context(), store.Start{})); state.applied != 0 || oldest == 0 {
		t.Errorf("%d inputs were applied again, and the oldest chunk is %d", state.applied, oldest)
	}
	w.wantApplied(o, 8)

	w.addRandom(1)
	o.OnStep = func(Progress) error { return failure(o.Snapshots.Append(t.Context(), make([]byte, snapshotlog.Width))) }
	wantError(t, failure(w.run(o)), stream.ErrSeqMismatch)
}

func TestVerifyWritesNothingAndFindsOmissions(t *testing.T) {
	onEachShelf(t, func(t *testing.T, w *world, o Options) {
		ctx := t.Context()
		w.addRandom(25)
		w.add(1, 1)
		w.finish(o)
		w.add(2)
		stored := len(w.fills())
		check(Verify(ctx, w.in, w.out, func() *mixer { return new(mixer) }, o))
		if len(w.fills()) != stored {
			t.Error("Verify has appended")
		}
		none := func(_ *shapes.Order, out []shapes.Fill) []shapes.Fill { return out[:0] }
		wantError(t, Verify(ctx, w.in, w.out, func() *mixer { return &mixer{tamper: none} }, o), ErrDiverged)
		for _, out := range []store.Typed[shapes.Fill]{w.out, {}} {
			newState := func() *amnesiac { return &amnesiac{silent: out.Stream() == nil} }
			wantError(t, Verify(ctx, w.in, out, newState, Options{}), ErrDiverged, "a snapshot omits")
		}
		w.wantApplied(o, 1)
	})
}

// An amnesiac state saves its hash, but continues from a copy that it does not save.
type amnesiac struct {
	mixer
	hash   uint32
	silent bool
}

func (a *amnesiac) Apply(o *shapes.Order, out []shapes.Fill) []shapes.Fill {
	a.Hash = a.hash
	out = a.mixer.Apply(o, out)
	a.hash = a.Hash
	if a.silent {
		return nil
	}
	return out
}

func TestOnOutputsGetsTheStoredRecords(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{FirstSeq: 7})
	w.addRandom(25)
	o := w.options()
	o.OnOutputs = func([]shapes.Fill) {}
	wantError(t, failure(w.run(o)), stream.ErrOption, "OnOutputs")
	var got []shapes.Fill
	o.OnOutputs = func(_ Progress, fills []shapes.Fill) error {
		got = append(got, fills...)
		return nil
	}
	w.finish(o)
	if !slices.Equal(got, w.fills()) {
		t.Errorf("got %v", got)
	}
}

// The service goes on, with retention, between any two copies.
func TestReplayContinuesFromALiveBackup(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	o := w.inStream()
	o.Consumer = "own"
	w.advance(o, 15)
	after := &world{t: t, root: t.TempDir(), random: w.random}
	var order []string
	copyOne := func(name string, _ stream.BackupOptions, _ bool) error {
		order = append(order, name)
		if len(order) <= 6 {
			w.advance(o, 15)
		} else {
			w.addRandom(15)
			w.finish(o)
		}
		return failure(stream.Backup(t.Context(), filepath.Join(w.root, name), filepath.Join(after.root, name)))
	}
	backup := dirbackup.Backup{Dir: w.root, Dest: after.root, Copy: copyOne, Note: func(s string) { t.Error(s) }}
	check(backup.Run(t.Context()))
	if want := slices.Repeat([]string{"saved", "fills", "orders"}, 3); !slices.Equal(order, want) {
		t.Errorf("copied %v", order)
	}
	check(restoring.InPlace(t.Context(), after.root))
	after.orders = w.orders
	after.open()
	defer func() { check(after.db.Close()) }()
	dropAll(t.Context(), after.in.Stream())
	after.wantApplied(after.inStream(), 30)
}

func TestBackupLeavesNothingOutSilently(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{})
	options := stream.Options{Schema: w.in.Stream().Schema(), Capacity: 64}
	for _, name := range []string{"my orders", "damaged", "eu/orders"} {
		check(must(stream.Create(filepath.Join(w.root, name), options)).Close())
	}
	check(os.Remove(filepath.Join(w.root, "damaged", "stream.json")))
	dest := t.TempDir()
	err := local.Backup(t.Context(), w.root, dest, local.BackupOptions{})
	if err == nil || !strings.Contains(err.Error(), "damaged") || !strings.Contains(err.Error(), "is not in the backup") {
		t.Errorf("the error is %v", err)
	}
	must(stream.ReadInfo(filepath.Join(dest, "my orders")))
}
