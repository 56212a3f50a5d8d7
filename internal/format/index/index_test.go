package index

import (
	"errors"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var numbers = must(schema.New(schema.Nanosecond, schema.Field{Name: "n", Kind: schema.U64}))

// A model is a stream of one number per record, in segments of equal length. It is its own Source.
type model [][]uint64

func newModel(segments, records int, values uint64) (m model) {
	random := rand.New(rand.NewPCG(uint64(segments), values))
	for range segments {
		keys := make([]uint64, records)
		for i := range keys {
			keys[i] = random.Uint64N(values)
		}
		m = append(m, keys)
	}
	return m
}

func (m model) each() uint64 { return uint64(len(m[0])) }

func (m model) segment(i int) Segment {
	return Segment{First: uint64(i) * m.each(), Count: m.each(), CRC: uint32(Hash(0, m[i]...))}
}

func (m model) State(_, _ uint64) any { return &m[0] }

func (m model) Local(_, _ uint64) bool { return true }

func (m model) Holds(s Segment) bool {
	i := s.First / m.each()
	return i < uint64(len(m)) && m.segment(int(i)) == s
}

func (m model) records(i int) segment.Segment {
	rows := make([]byte, len(m[i])*numbers.Width())
	for k, key := range m[i] {
		le.PutUint64(rows[k*numbers.Width()+16:], key)
	}
	return segment.FromRows(numbers, m.segment(i).First, rows)
}

func placeOn(d *sim.Disk) Place { return Place{FS: d.FS(), Dir: "/"} }

func noPause() error { return nil }

func (m model) build(p Place) error {
	lock, err := p.Lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	b := &Builder{Place: p, Cache: new(Cache), Source: m, Fields: 1, Capacity: len(m[0]), Pause: noPause}
	if err := b.Begin(func(_, _ uint64) bool { return false }, true); err != nil {
		return err
	}
	for i := range m {
		s := m.segment(i)
		if b.Covered(s.First) > s.First {
			continue
		}
		if err := errors.Join(b.Add(s, m.records(i)), b.Step()); err != nil {
			return err
		}
	}
	return b.Finish()
}

// lookUp fails if the index hides one of some keys. It returns how many segments were read in vain.
func (m model) lookUp(t testing.TB, p Place) (inVain int) {
	t.Helper()
	var c Cache
	defer c.Close()
	for k := 0; k < len(m); k += 1 + len(m)/40 {
		key := m[k][k%len(m[k])]
		l := c.View(p, m).Lookup(&Match{Hashes: []uint64{Hash(0, key)}})
		for i := 0; i < len(m); {
			to, n := l.Skip(m.segment(i).First, math.MaxUint64)
			hidden := slices.ContainsFunc(m[i:i+n], func(keys []uint64) bool { return slices.Contains(keys, key) })
			if hidden || to != uint64(i+n)*m.each() {
				t.Fatalf("key %d: skips %d segments from %d, to record %d", key, n, i, to)
			}
			if n == 0 && !slices.Contains(m[i], key) {
				inVain++
			}
			i += max(n, 1)
		}
	}
	return inVain
}

func (m model) wantComplete(t testing.TB, p Place) {
	t.Helper()
	check(t, m.build(p))
	if inVain := m.lookUp(t, p); inVain > 1 {
		t.Fatalf("%d segments were read in vain", inVain)
	}
}

func TestRunsAreMergedAndExact(t *testing.T) {
	for _, values := range []uint64{1, 50, math.MaxUint64} {
		m, p := newModel(4096+256+16+3, 3, values), placeOn(sim.New())
		check(t, m[:5].build(p))
		m.wantComplete(t, p)
		var sizes []uint32
		for _, r := range p.list(nil).runs {
			sizes = append(sizes, r.Segments)
		}
		if !slices.Equal(sizes, []uint32{4096, 256, 16, 3}) {
			t.Errorf("runs of %v segments", sizes)
		}
	}
}

// An inBucket is a model whose segments must be fetched.
type inBucket struct{ model }

func (inBucket) Local(_, _ uint64) bool { return false }

func TestOnlyALocalRunIsScannedInPlaceOfALongList(t *testing.T) {
	m, p := newModel(16, 100, 1000), placeOn(sim.New())
	check(t, m.build(p))
	var absent []uint64
	for key := range uint64(longList) {
		absent = append(absent, Hash(0, 1000+key))
	}
	slices.Sort(absent)
	for name, c := range map[string]struct {
		source       Source
		mayScan      bool
		hashes, want int
	}{
		"a short list":            {m, true, longList - 1, 16},
		"a long list":             {m, true, longList, 0},
		"the same by default":     {m, false, longList, 16},
		"a long list in a bucket": {inBucket{m}, true, longList, 16},
	} {
		var cache Cache
		l := cache.View(p, c.source).Lookup(&Match{Hashes: absent[:c.hashes]})
		l.ScanShortRuns = c.mayScan
		_, skipped := l.Skip(0, math.MaxUint64)
		cache.Close()
		if skipped != c.want {
			t.Errorf("%s skips %d segments, want %d", name, skipped, c.want)
		}
	}
}

func TestSize(t *testing.T) {
	m, p := newModel(16, 2048, math.MaxUint64), placeOn(sim.New())
	check(t, m[:7].build(p))
	m.wantComplete(t, p)
	records, bytes := new(Cache).View(p, m).Coverage(1)
	if records != 16*2048 || float64(bytes) > 3.2*float64(records) {
		t.Errorf("%d bytes for %d keys", bytes, records)
	}
}

func TestReusedNumbersAreScannedAndIndexedAgain(t *testing.T) {
	m, p := newModel(40, 4, 1000), placeOn(sim.New())
	m.wantComplete(t, p)
	m = slices.Concat(m[:21], newModel(30, 4, 999))
	if m.lookUp(t, p) == 0 {
		t.Error("the new segments were not scanned")
	}
	m.wantComplete(t, p)
}

func TestCrashAtEveryOperation(t *testing.T) {
	m, random := newModel(20, 40, 5000), rand.New(rand.NewPCG(1, 2))
	for at := range 1000 {
		d := sim.New()
		check(t, m[:9].build(placeOn(d)))
		d.SetHook(sim.FailFrom(d.Ops()+at, errors.New("crashed")))
		if m.build(placeOn(d)) == nil {
			if at < 10 {
				t.Fatalf("only %d operations", at)
			}
			return
		}
		for _, image := range []*sim.Disk{d.Kill(), d.CutRandom(random, 0.7)} {
			m.lookUp(t, placeOn(image))
			m.wantComplete(t, placeOn(image))
		}
	}
	t.Fatal("the build never ended")
}

// smallRun returns a model with one run, and the path and the content of that.
func smallRun(t testing.TB) (m model, p Place, path string, file []byte) {
	m, p = newModel(3, 100, 1<<40), placeOn(sim.New())
	check(t, m.build(p))
	path = p.list(nil).runs[0].path
	return m, p, path, must(streamdir.Read(p.FS, path, 1<<20))
}

func TestDamageHidesNothingAndIsReported(t *testing.T) {
	m, p, path, file := smallRun(t)
	for at := 0; at < len(file); at += longtest.Short(5, 1) {
		flipped := slices.Clone(file)
		flipped[at] ^= 1 << (at % 8)
		for _, damaged := range [][]byte{flipped, file[:at]} {
			check(t, disk.Make(p.FS, path, false, disk.Content(damaged)))
			m.lookUp(t, p)
			bad := must(p.Verify(t.Context(), func(Segment) *segment.File { return nil }))
			if !errors.Is(bad[filepath.Base(path)], ErrUnusable) {
				t.Fatalf("byte %d: %v", at, bad)
			}
		}
	}
	m.wantComplete(t, p)
}

// If this fails, stored runs would hide records. Change the magic instead of the expected value.
func TestFormatIsFrozen(t *testing.T) {
	_, _, _, file := smallRun(t)
	sum := Hash(3, 1, 2)
	for _, b := range file {
		sum = sum*31 + uint64(b)
	}
	if sum != 0xc67bbaa7414a9b8d {
		t.Errorf("sum %#x", sum)
	}
}

func FuzzRun(f *testing.F) {
	m, _, path, file := smallRun(f)
	f.Add(file)
	f.Fuzz(func(t *testing.T, file []byte) {
		p := placeOn(sim.New())
		check(t, p.FS.Mkdir(p.folder()))
		check(t, disk.Make(p.FS, path, false, disk.Content(file)))
		m.lookUp(t, p)
		m.wantComplete(t, p)
	})
}

// FuzzSlot gives the decoder right checksums, which FuzzRun cannot find.
func FuzzSlot(f *testing.F) {
	f.Add(uint8(0), uint16(2), uint16(300), []byte{2, 1, 2, 3, 4, 5, 6, 7, 8})
	f.Fuzz(func(t *testing.T, hashBits uint8, segments, count uint16, body []byte) {
		h := head{HashBits: min(hashBitsMin+hashBits%32, hashBitsMax), Segments: 1 + uint32(segments)%segmentsMax,
			Pairs: uint64(count), SlotBits: slotBitsFor(uint64(count))}
		c, slot := newSlotCodec(&h, 7), h.slots()-1
		pairs, err := c.decode(nil, slot, allHashes, append(le.AppendUint32(nil, c.checksum(slot, body)), body...))
		if err != nil {
			return
		}
		outside := func(p pair) bool { return h.slotOf(p) != slot || positionOf(p) >= int(h.Segments) }
		again := must(c.decode(nil, slot, allHashes, c.append(nil, slot, slices.Clone(pairs))))
		if !slices.IsSorted(pairs) || slices.ContainsFunc(pairs, outside) || !slices.Equal(pairs, again) {
			t.Fatalf("%x, and encoded again %x", pairs, again)
		}
	})
}

// On Windows, neither an idle reader nor a lookup that is under way may stop a merge.
func TestMergeWhereOpenFilesStay(t *testing.T) {
	m, p := newModel(fanIn, 4, 1<<40), Place{FS: sim.New().WindowsFS(), Dir: "/"}
	check(t, m[:3].build(p))
	check(t, m[:6].build(p))
	runs := p.list(nil).runs
	for range mapAfter {
		runs[0].noteLookup(1)
	}
	lookup := must(runs[1].open(0))
	check(t, m.build(p))
	m.wantComplete(t, p)
	if l := p.list(nil); len(l.runs) != 1 || !slices.Equal(l.leftover, []string{runs[1].file.Name}) {
		t.Fatalf("%d runs and the leftovers %v, want one run and the open file", len(l.runs), l.leftover)
	}
	lookup.close()
	m.wantComplete(t, p)
	if left := p.list(nil).leftover; len(left) > 0 {
		t.Errorf("%v stay after the lookup", left)
	}
}
