package restart

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/internal/testkit/streamtest"
	"example.com/ledger/partition"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

var (
	engine    = stream.Internal(access.Key{})
	byteOrder = binary.LittleEndian
)

// A tick has a value that no other record has had.
type tick struct {
	TS    int64
	Value uint64
}

const tickBytes = 24 // with its sequence number

// values are those of one partition, by sequence number.
type values map[stream.Seq]uint64

// A machine has the stream or set "ticks" on a simulated disk, which decides what a kill or a power cut leaves.
//
// Stores, servers and buckets work only on the real file system. They get a mirror of what the machine's processes
// would read, and the files that they save there return to the simulated disk.
type machine struct {
	t       *testing.T
	random  *rand.Rand
	disk    *sim.Disk
	mirror  string
	dirs    []string         // of the partitions, below the root of the disk or the mirror
	writers []*stream.Stream // nil unless the writer runs
	last    uint64           // the newest value
	batches [][2]uint64      // the first and the last value of each
	started bool             // a writer has started since the last boot
}

func newMachine(t *testing.T, random *rand.Rand, config store.Config) *machine {
	t.Helper()
	m := &machine{t: t, random: random, disk: sim.New(), mirror: t.TempDir(), dirs: []string{"ticks"}}
	db := open(t.Context(), m.mirror, nil)
	must(store.Ensure[tick](t.Context(), db, "ticks", config))
	check(t, db.Close())
	if config.Partitions > 0 {
		m.dirs = []string{partition.Dir("ticks", 0), partition.Dir("ticks", 1)}
	}
	m.adoptMirror()
	t.Cleanup(m.kill)
	return m
}

func (m *machine) boot() {
	var id [16]byte
	for i := range id {
		id[i] = byte(1 + m.random.IntN(255))
	}
	m.disk.SetBootID(id)
	m.started = false
}

func (m *machine) start() {
	if m.writers != nil {
		return
	}
	for _, dir := range m.dirs {
		w := must(streamtest.Open(m.disk.FS(), dir, stream.OpenOptions{}))
		engine.AwaitIdle(w)
		m.writers = append(m.writers, w)
		m.expectSound(dir)
	}
	m.started = true
}

// expectSound fails if verify takes what a kill or a power cut has left for corruption.
func (m *machine) expectSound(dir string) {
	if r := must(verify.StreamOn(m.t.Context(), m.disk.FS(), dir, nil)); !r.OK {
		m.t.Fatalf("verify finds in %s: %+v", dir, r.Problems)
	}
}

// quietCapacity makes a stream quiet. A write-ahead log then needs more than littleSpace.
const (
	quietCapacity = 8192
	littleSpace   = 200 << 10
)

// withSpace calls f while the disk has only so many bytes left.
func (m *machine) withSpace(bytes int64, f func()) {
	m.disk.SetCapacity(math.MaxInt64)
	m.disk.SetCapacity(math.MaxInt64 - must(m.disk.FS().Free(".")) + bytes)
	f()
	m.disk.SetCapacity(math.MaxInt64)
}

func (m *machine) startWithLittleSpace() { m.withSpace(littleSpace, m.start) }

// sealOnFullDisk checks that appends continue after seals that fail.
func (m *machine) sealOnFullDisk() {
	m.start()
	w := m.writers[m.random.IntN(len(m.writers))]
	m.withSpace(0, func() {
		for range 3 {
			if err := w.Seal(); !errors.Is(err, stream.ErrNoSpace) {
				check(m.t, err)
			}
			m.appendBatch(w, 1)
		}
	})
	check(m.t, w.Seal())
	engine.AwaitIdle(w)
}

// recoverMirror opens and closes the writers of the mirror. It calls begun when a recovery has stored a lineage, and
// is about to record a loss, or at the end. Such a recovery is slow, so that a consumer can commit meanwhile.
func (m *machine) recoverMirror(begun func()) {
	defer begun()
	for _, dir := range m.dirs {
		var calls atomic.Int32
		now := func() time.Time {
			if calls.Add(1) == 2 {
				begun()
				time.Sleep(10 * time.Millisecond)
			}
			return time.Now()
		}
		w, err := stream.Open(filepath.Join(m.mirror, dir), stream.OpenOptions{Now: now})
		if err == nil {
			err = w.Close()
		}
		if err != nil {
			m.t.Error(err)
		}
	}
}

// adoptMirror starts the writer on a new disk, which has the files of the mirror.
func (m *machine) adoptMirror() {
	m.continueOn(sim.New())
	m.save("ticks")
	m.boot()
	m.start()
}

func (m *machine) append() {
	m.start()
	w := m.writers[m.random.IntN(len(m.writers))]
	for range 1 + m.random.IntN(6) {
		m.appendBatch(w, []int{1, 1, 1, 1, 1, 2, 3, 7, 13, 40}[m.random.IntN(10)])
	}
}

func (m *machine) appendBatch(w *stream.Stream, records int) {
	m.batches = append(m.batches, [2]uint64{m.last + 1, m.last + uint64(records)})
	rows := make([]byte, records*tickBytes)
	for row := range slices.Chunk(rows, tickBytes) {
		m.last++
		byteOrder.PutUint64(row[8:], m.last)
		byteOrder.PutUint64(row[16:], m.last)
	}
	_, _, err := w.Append(rows)
	check(m.t, err)
	engine.AwaitIdle(w) // so that a seed has one history
}

// expectWholeBatches fails if a partition has only a part of a batch.
func (m *machine) expectWholeBatches(c content) {
	has := map[uint64]bool{}
	for _, value := range c.values {
		has[value] = true
	}
	for _, batch := range m.batches {
		for value := batch[0]; value < batch[1]; value++ {
			if has[value] != has[value+1] {
				m.t.Fatalf("the batch of the values %d to %d is torn after %d", batch[0], batch[1], value)
			}
		}
	}
}

func (m *machine) sync() {
	for _, w := range m.writers {
		check(m.t, w.Sync())
	}
}

func (m *machine) stop() {
	for _, w := range m.writers {
		check(m.t, w.Close())
	}
	m.writers = nil
}

// continueOn ends the writer without a trace on the image.
func (m *machine) continueOn(image *sim.Disk) {
	m.disk.Crash()
	for _, w := range m.writers {
		_ = w.Close() // its disk has crashed
	}
	m.disk, m.writers = image, nil
}

func (m *machine) kill() { m.continueOn(m.disk.Kill()) }

// cut keeps each unsynced sector and name with a probability.
func (m *machine) cut(keep float64) {
	m.continueOn(m.disk.CutRandom(m.random, keep))
	m.boot()
	for _, dir := range m.dirs {
		m.expectWholeBatches(readContent(m.t, m.disk.FS(), dir))
		m.expectSound(dir)
	}
}

// show renews the mirror.
func (m *machine) show() {
	check(m.t, os.RemoveAll(filepath.Join(m.mirror, "ticks")))
	m.showFolder(m.disk.Kill().FS(), "ticks")
}

func (m *machine) showFolder(fsys disk.FS, folder string) {
	check(m.t, os.Mkdir(filepath.Join(m.mirror, folder), 0o750))
	for _, e := range must(fsys.ReadDir(folder)) {
		path := filepath.Join(folder, e.Name)
		if e.Dir {
			m.showFolder(fsys, path)
			continue
		}
		f := must(fsys.Open(path))
		content := must(io.ReadAll(io.NewSectionReader(f, 0, e.Size)))
		check(m.t, f.Close())
		if e.Name == metafile.CursorFile && len(content) == metafile.CursorSize {
			session := metafile.DecodeSession(content)
			if session.Boot == disk.BootID(fsys) { // the machine's present boot is the real one
				session.Boot = disk.BootID(disk.OS())
				session.Put(content)
			}
		}
		check(m.t, os.WriteFile(filepath.Join(m.mirror, path), content, 0o600))
	}
}

// save copies a folder of the mirror to the disk, durably.
func (m *machine) save(folder string) {
	fsys, mirror := m.disk.FS(), os.DirFS(m.mirror)
	err := fs.WalkDir(mirror, filepath.ToSlash(folder), func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() {
			return disk.MakeDirs(fsys, path)
		}
		f := must(fsys.Create(path))
		must(f.WriteAt(must(fs.ReadFile(mirror, path)), 0))
		return errors.Join(f.Sync(), f.Close(), fsys.SyncDir(filepath.Dir(path)))
	})
	if !errors.Is(err, fs.ErrNotExist) {
		check(m.t, err)
	}
}

// saveHolders takes over what consumers and the uploader keep in the stream's directory.
func (m *machine) saveHolders() {
	for _, dir := range m.dirs {
		m.save(filepath.Join(dir, metafile.Consumers))
		m.save(filepath.Join(dir, metafile.Tier))
	}
}

// content is what a reader finds in one partition.
type content struct {
	values values
	gaps   []stream.Range
	end    stream.Seq
}

func (c content) hasGapIn(from, to stream.Seq) bool {
	return slices.ContainsFunc(c.gaps, func(gap stream.Range) bool { return gap.From < to && from < gap.To })
}

// lacks reports whether the partition has lost any of these values.
func (c content) lacks(held values) bool {
	for seq, value := range held {
		if c.values[seq] != value {
			return true
		}
	}
	return false
}

func readContent(t *testing.T, fsys disk.FS, dir string) content {
	t.Helper()
	r := must(streamtest.OpenReader(fsys, dir))
	snap := must(r.Snapshot())
	defer func() { check(t, errors.Join(snap.Close(), r.Close())) }()
	c := content{values: values{}, end: snap.End()}
	for batch, err := range snap.Range(0, snap.End()) {
		if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
			c.gaps = append(c.gaps, stream.Range{From: gap.From, To: gap.To})
			continue
		}
		check(t, err)
		for row := range slices.Chunk(must(batch.Rows(nil)), tickBytes) {
			c.values.add(t, row)
		}
	}
	return c
}

// add refuses a record that was delivered before.
func (v values) add(t *testing.T, row []byte) {
	t.Helper()
	seq := stream.Seq(byteOrder.Uint64(row))
	if old, seen := v[seq]; seen {
		t.Fatalf("record %d had the value %d, and comes again with %d", seq, old, byteOrder.Uint64(row[16:]))
	}
	v[seq] = byteOrder.Uint64(row[16:])
}
