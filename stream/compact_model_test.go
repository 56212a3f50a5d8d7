package stream

import (
	"errors"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/lease"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// An update sets a key's value. The value 0 deletes the key.
type update struct {
	Seq uint64
	Ts  int64
	Key uint64
	Qty int64
}

const (
	keyedDir      = "/r/keyed"
	keyedLifetime = time.Hour
)

// A keyedRig is a compacted stream on a model disk, and everything that was ever appended to it.
type keyedRig struct {
	t     *testing.T
	disk  *sim.Disk
	s     *Stream
	clock atomic.Int64
	first uint64
	log   []update
	live  map[uint64]update
}

func noError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func keyedOptions(t testing.TB) Options {
	sch, err := schema.New(0, schema.Field{Name: "key", Kind: schema.U64}, schema.Field{Name: "qty", Kind: schema.I64})
	noError(t, err)
	return Options{Schema: sch, Capacity: 8,
		Compaction: Compaction{Key: "key", Tombstone: "qty == 0", TombstoneLifetime: keyedLifetime, Manual: true}}
}

func newKeyedRig(t *testing.T, o Options) *keyedRig {
	r := &keyedRig{t: t, disk: sim.New(), first: uint64(o.FirstSeq), live: map[uint64]update{}}
	o.Now = r.now
	var err error
	r.s, err = createOn(r.disk.FS(), keyedDir, o)
	noError(t, err)
	t.Cleanup(func() { _ = r.s.Close() }) // some tests have closed it
	return r
}

func (r *keyedRig) now() time.Time { return time.Unix(1e9, r.clock.Load()) }

func (r *keyedRig) put(key uint64, qty int64) {
	u := update{Seq: r.first + uint64(len(r.log)), Ts: int64(len(r.log)), Key: key, Qty: qty}
	_, _, err := r.s.Append(bytesOf([]update{u}))
	noError(r.t, err)
	r.log = append(r.log, u)
	applyUpdates(r.live, u)
}

// churn appends n updates of few keys, a quarter of them deletions.
func (r *keyedRig) churn(rng *rand.Rand, n int) {
	for range n {
		r.put(rng.Uint64N(20), rng.Int64N(4))
	}
}

func (r *keyedRig) compact() CompactReport {
	report, err := r.s.Compact(r.t.Context())
	noError(r.t, err)
	return report
}

func (r *keyedRig) reopen() {
	noError(r.t, r.s.Close())
	var err error
	r.s, err = openOn(r.disk.FS(), keyedDir, OpenOptions{Now: r.now})
	noError(r.t, err)
}

func applyUpdates(state map[uint64]update, updates ...update) {
	for _, u := range updates {
		if state[u.Key] = u; u.Qty == 0 {
			delete(state, u.Key)
		}
	}
}

func readUpdates(t testing.TB, snap *Snapshot) (all []update) {
	t.Helper()
	for b, err := range snap.Range(snap.First(), snap.End()) {
		noError(t, err)
		all, err = Records(all, b)
		noError(t, err)
	}
	return all
}

// verify compares a snapshot of the whole log with the model, and closes it.
func (r *keyedRig) verify(snap *Snapshot, err error) {
	r.t.Helper()
	noError(r.t, err)
	defer func() { noError(r.t, snap.Close()) }()
	base, err := snap.Base()
	noError(r.t, err)
	got, state, inBase := readUpdates(r.t, snap), map[uint64]update{}, map[uint64]bool{}
	for _, u := range got {
		if u != r.log[u.Seq-r.first] || u.Seq < uint64(base.Horizon) && inBase[u.Key] {
			r.t.Fatalf("record %+v is wrong or superseded; base %+v", u, base)
		}
		if u.Seq < uint64(base.Horizon) {
			inBase[u.Key] = true
		}
	}
	applyUpdates(state, got...)
	if !maps.Equal(state, r.live) {
		r.t.Fatalf("base %+v: the state is %v, want %v", base, state, r.live)
	}
	if want := len(r.log) - int(base.Removed()); len(got) != want || len(inBase) != int(base.Records) {
		r.t.Fatalf("%d records, want %d; base %+v", len(got), want, base)
	}
}

// A replayer keeps a copy of the state by reading on from where it stopped.
type replayer struct {
	next     Seq
	state    map[uint64]update
	rebuilds int
}

func (p *replayer) catchUp(r *keyedRig) {
	snap, err := r.s.Snapshot()
	noError(r.t, err)
	defer func() { noError(r.t, snap.Close()) }()
	if errors.Is(snap.CheckTombstones(p.next), ErrCompacted) || p.state == nil {
		p.next, p.state = snap.First(), map[uint64]update{}
		p.rebuilds++
	}
	p.next, _ = snap.tailFrom(r.t.Context(), p.next, func(b Batch, err error) bool {
		noError(r.t, err)
		updates, err := Records[update](nil, b)
		noError(r.t, err)
		applyUpdates(p.state, updates...)
		return true
	})
	if !maps.Equal(p.state, r.live) {
		r.t.Fatalf("a reader that was told of nothing has %v, want %v", p.state, r.live)
	}
}

func TestCompactionAgainstAMap(t *testing.T) {
	steps := longtest.Pick(5_000, 5_000, 25_000) // for each of four streams
	if lease.Strict {
		steps = 1_000
	}
	for seed, layout := range []segment.Layout{segment.Columns, segment.Rows, segment.Packed, segment.Columns} {
		o, rng := keyedOptions(t), rand.New(rand.NewPCG(uint64(seed), 34))
		o.Layout, o.Capacity, o.FirstSeq, o.Durability = layout, 16, Seq(seed%2*1000), Durability(seed%3)
		o.Compaction.Manual = seed < 3
		r, reader := newKeyedRig(t, o), &replayer{}
		for range steps {
			switch n := rng.IntN(1000); {
			case n < 700:
				r.put(rng.Uint64N(60), 1+rng.Int64N(1000))
			case n < 970:
				r.put(rng.Uint64N(60), 0)
			case n < 990:
				r.clock.Add(rng.Int64N(int64(keyedLifetime)))
				r.compact()
				r.verify(r.s.Snapshot())
			case n < 993:
				r.reopen()
				r.verify(r.s.Snapshot())
			default:
				reader.catchUp(r)
			}
		}
		if base := r.compact().Base; base.Purge == 0 || reader.rebuilds < 2 && !lease.Strict {
			t.Errorf("no tombstone expired: %+v, %d rebuilds", base, reader.rebuilds)
		}
	}
}

func TestSecondPassChangesNoByte(t *testing.T) {
	r, rng := newKeyedRig(t, keyedOptions(t)), rand.New(rand.NewPCG(2, 34))
	for round := range 6 {
		r.churn(rng, 50)
		r.clock.Add(int64(keyedLifetime) / 2)
		if r.compact().Passes != 1 {
			t.Fatalf("round %d: no pass", round)
		}
		var writes atomic.Int64
		before := r.durableFiles()
		r.disk.SetHook(func(op sim.Op) error {
			if op.Kind == sim.OpRename && !isJournalPath(op.Path) {
				writes.Add(1)
			}
			return nil
		})
		if report := r.compact(); report.Passes != 0 || writes.Load() != 0 || !maps.Equal(r.durableFiles(), before) {
			t.Fatalf("round %d: %+v replaced %d files", round, report, writes.Load())
		}
	}
}

func TestCompactionCrashImages(t *testing.T) {
	longtest.Sequential(t)
	for _, mode := range longtest.Sample([]Durability{Commit, Sealed, Os}, 3) {
		t.Run(mode.String(), func(t *testing.T) {
			o, rng := keyedOptions(t), rand.New(rand.NewPCG(uint64(mode), 34))
			o.Durability = mode
			r := newKeyedRig(t, o)
			for range 3 { // the first base, a merge, and expired tombstones
				r.churn(rng, 30)
				noError(t, errors.Join(r.s.Sync(), r.s.awaitSealer()))
				images := make(chan *sim.Disk, 1000)
				r.disk.SetHook(func(sim.Op) error {
					images <- r.disk.Kill()
					return nil
				})
				r.compact()
				r.disk.SetHook(nil)
				for i := range len(images) {
					killed := <-images
					one := []float64{float64(i%2) / 2}
					for _, keep := range longtest.Pick(one, one, []float64{0, 0.5, 0.5}) {
						r.verifyImage(killed.CutRandom(rng, keep).FS())
					}
					r.verifyImage(killed.FS())
				}
				r.clock.Add(int64(keyedLifetime))
			}
		})
	}
}

// verifyImage reads, recovers and compacts what a crash left.
func (r *keyedRig) verifyImage(fsys disk.FS) {
	s, err := OpenOn(fsys, keyedDir, OpenOptions{Now: r.now})
	noError(r.t, err)
	r.verify(s.Snapshot())
	_, err = s.Compact(r.t.Context())
	noError(r.t, errors.Join(err, s.Close()))
	reader, err := openReaderOn(fsys, keyedDir)
	noError(r.t, err)
	r.verify(reader.Snapshot())
	noError(r.t, reader.Close())
	if bases := baseFiles(r.t, fsys, keyedDir); len(bases) != 1 {
		r.t.Fatalf("base files: %v", bases)
	}
}

func baseFiles(t testing.TB, fsys disk.FS, dir string) (names []string) {
	entries, err := fsys.ReadDir(dir)
	noError(t, err)
	for _, e := range entries {
		if basefile.IsName(strings.TrimSuffix(e.Name, disk.TempSuffix)) {
			names = append(names, e.Name)
		}
	}
	return names
}

// durableFiles returns the content of the segments, the base and drops.json.
func (r *keyedRig) durableFiles() map[string]string {
	entries, err := r.disk.FS().ReadDir(keyedDir)
	noError(r.t, err)
	files := map[string]string{}
	for _, e := range entries {
		if _, isSegment := segment.ParseName(e.Name); isSegment || basefile.IsName(e.Name) || e.Name == metafile.DropsFile {
			b, err := streamdir.Read(r.disk.FS(), keyedDir+"/"+e.Name, e.Size)
			noError(r.t, err)
			files[e.Name] = string(b)
		}
	}
	return files
}

func TestFailedPassLosesNothing(t *testing.T) {
	for op := 1; ; op++ {
		r, rng := newKeyedRig(t, keyedOptions(t)), rand.New(rand.NewPCG(3, 34))
		r.churn(rng, 30)
		r.compact()
		r.churn(rng, 20)
		r.reopen()
		var count atomic.Int64
		r.disk.SetHook(func(o sim.Op) error {
			if !isJournalPath(o.Path) && count.Add(1) == int64(op) {
				return syscall.EIO
			}
			return nil
		})
		_, _ = r.s.Compact(t.Context()) // some failures are harmless
		r.disk.SetHook(nil)
		r.verify(r.s.Snapshot())
		r.verifyImage(r.disk.Kill().FS())
		if count.Load() < int64(op) {
			return
		}
	}
}

func isJournalPath(path string) bool {
	_, ok := journal.ParseName(strings.TrimSuffix(filepath.Base(path), disk.TempSuffix))
	return ok
}
