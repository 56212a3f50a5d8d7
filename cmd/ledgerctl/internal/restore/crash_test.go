package restore

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/partition"
	"example.com/ledger/retention"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// modelDest is the destination on the model disk. The host has no such path, so I/O that bypasses disk.FS fails or is
// missed.
const modelDest = "/model-disk/data"

// A mount has the destination on a model disk, and the sources on the host's.
type mount struct{ model disk.FS }

func (m mount) at(path string) disk.FS {
	if path = filepath.ToSlash(path); path == "/" || strings.HasPrefix(path, "/model-disk") {
		return m.model
	}
	return disk.OS()
}

func (m mount) Open(path string) (disk.File, error)       { return m.at(path).Open(path) }
func (m mount) OpenRW(path string) (disk.File, error)     { return m.at(path).OpenRW(path) }
func (m mount) Create(path string) (disk.File, error)     { return m.at(path).Create(path) }
func (m mount) Mkdir(path string) error                   { return m.at(path).Mkdir(path) }
func (m mount) Rename(from, to string) error              { return m.at(from).Rename(from, to) }
func (m mount) Remove(path string) error                  { return m.at(path).Remove(path) }
func (m mount) ReadDir(path string) ([]disk.Entry, error) { return m.at(path).ReadDir(path) }
func (m mount) Stat(path string) (disk.Entry, error)      { return m.at(path).Stat(path) }
func (m mount) SyncDir(path string) error                 { return m.at(path).SyncDir(path) }
func (m mount) Lock(path string) (io.Closer, error)       { return m.at(path).Lock(path) }
func (m mount) Free(path string) (int64, error)           { return m.at(path).Free(path) }

// TestPowerCutInARestore cuts the power before each operation that changes the destination. A stream that has its
// name is whole, a destination that lacks one is marked as unfinished, and a further run finishes it.
func TestPowerCutInARestore(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	dirs := fillForPowerCut(s)
	o := Options{Backups: []string{s.backup}, Buckets: []tier.Settings{s.bucket}}
	want := s.restore(o).times
	o.Dest, o.Warn = modelDest, func(string) {}
	run := func(d *sim.Disk) {
		o.fsys = mount{d.FS()}
		result, err := must(NewPlan(t.Context(), o)).Run(t.Context(), noProgress)
		check(errors.Join(append(result.Problems, err)...))
	}
	// read returns the records of the streams that have their names, and whether a service may start.
	read := func(d *sim.Disk) (times map[string][]int64, finished bool) {
		if _, err := d.FS().Stat(modelDest); err != nil {
			return nil, false
		}
		image := t.TempDir()
		defer func() { check(os.RemoveAll(image)) }()
		check(sim.Copy(disk.OS(), image, d.FS(), modelDest))
		placed := must(filepath.Glob(filepath.Join(image, "[a-z]*")))
		_, err := os.Stat(filepath.Join(image, backup.Restoring))
		return timesIn(placed), err != nil && len(placed) > 0
	}

	d, random := sim.New(), rand.New(rand.NewPCG(1, 0))
	var mu sync.Mutex // segments are fetched concurrently
	var images []*sim.Disk
	d.SetHook(func(op sim.Op) error {
		if op.Kind.Changes() {
			mu.Lock()
			defer mu.Unlock()
			images = append(images, d.CutRandom(random, []float64{0, 0.5, 0.9}[len(images)%3]))
		}
		return nil
	})
	run(d)
	d.SetHook(nil)
	if got, finished := read(d.CutRandom(random, 0)); !finished || !reflect.DeepEqual(got, want) || len(want) != dirs {
		t.Fatalf("a finished restore has left %v, want %v", got, want)
	}
	for i := 0; i < len(images); i += longtest.Pick(5, 1, 1) {
		got, finished := read(images[i])
		for id, times := range got {
			if !reflect.DeepEqual(times, want[id]) {
				t.Fatalf("cut %d: a stream has %v, want %v", i, times, want[id])
			}
		}
		if finished && len(got) != len(want) {
			t.Fatalf("cut %d: a service can start on %v", i, got)
		}
		run(images[i])
		if got, finished := read(images[i].CutRandom(random, 0)); !finished || !reflect.DeepEqual(got, want) {
			t.Fatalf("cut %d: the second run has left %v, want %v", i, got, want)
		}
	}
}

// fillForPowerCut saves a set, a removed stream, and a stream that needs both sources. It returns how many streams and
// partitions a restore has.
func fillForPowerCut(s *scene) int {
	set, both := filepath.Join(s.root, "set"), filepath.Join(s.root, "both")
	o := partition.Options{Schema: timeOnly, Capacity: 4, Partitions: 2,
		KeyFunc: func([]byte) uint64 { return 0 }}
	check(must(partition.Create(set, o)).Close())
	s.appendTo(partition.Dir(set, 0), 2)
	s.appendTo(partition.Dir(set, 1), 1)
	s.createIn(s.root, "gone")
	s.createIn(s.root, "both")
	s.appendTo(both, 6)
	check(must(stream.OpenConsumer(both, "risk")).Commit(6))
	s.saveAll()
	check(stream.Remove(filepath.Join(s.root, "gone")))
	s.saveAll()
	writer := must(stream.Open(both, stream.OpenOptions{}))
	must(writer.Retain(retention.Policy{KeepRecords: 1}, false))
	check(writer.Close())
	s.appendTo(both, 2)
	check(s.uploadFrom(both))
	return 3
}
