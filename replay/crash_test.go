package replay

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// capture reads the files of a stream that is not sealing. Its writer may be preparing a journal.
func capture(dir string) map[string][]byte {
	files := map[string][]byte{}
	check(fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() && filepath.Ext(name) != disk.TempSuffix {
			files[name], err = os.ReadFile(filepath.Join(dir, name))
		}
		return err
	}))
	return files
}

func expand(dir string, files map[string][]byte) {
	for name, content := range files {
		check(os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o750))
		check(os.WriteFile(filepath.Join(dir, name), content, 0o640))
	}
}

// An image is what a power loss leaves.
type image struct {
	when          string
	orders, fills map[string][]byte
	snapshots     *sim.Disk
}

// TestReplayCrashImages cuts the power at every step. The snapshots are on the model disk, and the output keeps
// either all records or only the synced ones. Retention then drops all that the hold allows, and the next run must
// finish without skipping a snapshot.
func TestReplayCrashImages(t *testing.T) {
	w := newWorld(t, store.Config{}, store.Config{Durability: stream.Os, Capacity: 512})
	for range 4 {
		w.addRandom(10)
		must(w.in.Stream().Seal(t.Context()))
	}
	var images []image
	var synced map[string][]byte
	model := sim.New()
	cut := func(when string) {
		orders, fills := capture(filepath.Join(w.root, "orders")), capture(filepath.Join(w.root, "fills"))
		for snapshots := range model.AllCuts() {
			images = append(images, image{when + ", all fills", orders, fills, snapshots},
				image{when + ", synced fills", orders, synced, snapshots.Kill()})
		}
	}
	w.spy(func(operation string, do func() error) error {
		err := do()
		if operation == "sync" {
			synced = capture(filepath.Join(w.root, "fills"))
		}
		cut("after " + operation)
		return err
	})
	synced = capture(filepath.Join(w.root, "fills"))
	model.SetHook(func(op sim.Op) error {
		if op.Kind.Changes() {
			cut("before " + op.String())
		}
		return nil
	})
	o := w.options()
	o.Dir = "/state/snapshots"
	check(runOn(t.Context(), model.FS(), w.in, w.out, new(mixer), o))
	if len(images) < 100 {
		t.Fatalf("only %d images", len(images))
	}
	stride := longtest.Short(13, 1) // odd, because two kinds of image alternate
	for i := 0; i < len(images); i += stride {
		image := images[i]
		t.Run(image.when, func(t *testing.T) {
			after := &world{t: t, root: t.TempDir(), orders: w.orders}
			expand(filepath.Join(after.root, "orders"), image.orders)
			expand(filepath.Join(after.root, "fills"), image.fills)
			after.open()
			defer func() { check(after.db.Close()) }()
			if consumers := must(after.in.Stream().Describe(t.Context()))[0].Stats.Consumers; len(consumers) > 0 &&
				consumers[0].Hold > 0 {
				dropAll(t.Context(), after.in.Stream())
			}
			m := new(mixer)
			check(runOn(t.Context(), image.snapshots.FS(), after.in, after.out, m, o))
			after.verify(m)
			if w.log.Len() > 0 {
				t.Fatal(&w.log)
			}
		})
	}
}

// TestReplayErrorAtEveryCall: a run whose disk fails says so, and the next one finishes.
func TestReplayErrorAtEveryCall(t *testing.T) {
	for n := 1; n < 1000; n += longtest.Short(3, 1) {
		w := newWorld(t, store.Config{}, store.Config{})
		w.addRandom(25)
		model, o := sim.New(), w.options()
		o.Dir = "/snapshots"
		model.SetHook(sim.FailAt(n, syscall.EIO))
		err := runOn(t.Context(), model.FS(), w.in, w.out, new(mixer), o)
		if err != nil && !errors.Is(err, syscall.EIO) {
			t.Fatalf("operation %d: %v", n, err)
		}
		m := new(mixer)
		check(runOn(t.Context(), model.Kill().FS(), w.in, w.out, m, o))
		w.verify(m)
		check(w.db.Close())
		if n > model.Ops() {
			return
		}
	}
	t.Fatal("a run takes too many operations")
}

// A tickingFS calls tick around the operations that change names.
type tickingFS struct {
	disk.FS
	tick func()
}

func (f tickingFS) Create(path string) (disk.File, error) {
	defer f.tick()
	return f.FS.Create(path)
}

func (f tickingFS) Rename(from, to string) error {
	f.tick()
	defer f.tick()
	return f.FS.Rename(from, to)
}

func (f tickingFS) Remove(path string) error {
	defer f.tick()
	return f.FS.Remove(path)
}

const victimRoot, victimStep = "REPLAY_VICTIM_ROOT", "REPLAY_VICTIM_STEP"

// beVictim runs until the process kills itself at a step, or to the end.
func beVictim(t *testing.T, root string, step int) {
	tick := func() {
		if step--; step == 0 {
			check(must(os.FindProcess(os.Getpid())).Kill())
			select {}
		}
	}
	w := &world{t: t, root: root}
	w.open()
	w.spy(func(_ string, do func() error) error {
		tick()
		defer tick()
		return do()
	})
	check(runOn(t.Context(), tickingFS{disk.OS(), tick}, w.in, w.out, new(mixer), w.options()))
	check(w.db.Close())
	fmt.Println("survived")
}

// TestReplayKilledAtEveryStep kills a process at each step of a run, and its successor at a random one.
func TestReplayKilledAtEveryStep(t *testing.T) {
	if root := os.Getenv(victimRoot); root != "" {
		beVictim(t, root, must(strconv.Atoi(os.Getenv(victimStep))))
		return
	}
	survives := func(root string, step int) bool {
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), victimRoot+"="+root, fmt.Sprint(victimStep, "=", step))
		out, err := cmd.CombinedOutput()
		if err != nil && len(out) > 0 {
			t.Fatalf("step %d: %v\n%s", step, err, out)
		}
		return err == nil
	}
	random := rand.New(rand.NewPCG(1, 1))
	for step := 1; step < 1000; step += longtest.Short(11, 1) {
		w := newWorld(t, store.Config{}, store.Config{Durability: stream.Durability(step % 3)})
		w.addRandom(30)
		check(w.db.Close())
		ended := survives(w.root, step)
		survives(w.root, 1+random.IntN(20))
		w.open()
		w.finish(w.options())
		check(w.db.Close())
		if w.log.Len() > 0 || ended && step < 30 {
			t.Fatalf("step %d: ended: %v\n%s", step, ended, &w.log)
		}
		if ended {
			return
		}
	}
	t.Fatal("a run takes too many steps")
}
