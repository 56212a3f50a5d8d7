package index

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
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
	records, size := new(Cache).View(p, m).Coverage(1)
	if records != 16*2048 || float64(size) > 4.2*float64(records) {
		t.Errorf("%d bytes for %d keys", size, records)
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

func frozenRun(t testing.TB, version int) []byte {
	return must(os.ReadFile(fmt.Sprintf("testdata/version%d.run", version)))
}

// If this fails, stored runs would hide records. Change the magic instead of the file.
func TestFormatIsFrozen(t *testing.T) {
	if _, _, _, file := smallRun(t); !bytes.Equal(file, frozenRun(t, 2)) {
		t.Errorf("the run is\n%x", file)
	}
}

func TestVersion1IsSearchedVerifiedAndMerged(t *testing.T) {
	m, p, path, _ := smallRun(t)
	check(t, disk.Make(p.FS, path, false, disk.Content(frozenRun(t, 1))))
	m.wantComplete(t, p)
	m.wantExactRuns(t, p)
	if runs := p.list(nil).runs; len(runs) != 1 || runs[0].Magic != riceMagic {
		t.Fatal("the old run was built again")
	}
	m = slices.Concat(m, newModel(fanIn-len(m), len(m[0]), 1<<40))
	m.wantComplete(t, p)
	m.wantExactRuns(t, p)
	if runs := p.list(nil).runs; len(runs) != 1 || runs[0].Magic != runMagic {
		t.Errorf("%d runs, want one of the new version", len(runs))
	}
}

// wantExactRuns compares the pairs of each run with those of the model.
func (m model) wantExactRuns(t *testing.T, p Place) {
	t.Helper()
	for _, r := range p.list(nil).runs {
		var got, want []pair
		check(t, r.read(func(in *runReader) (err error) {
			for slot := uint64(0); slot < r.slots() && err == nil; slot++ {
				got, err = in.slot(got, slot)
			}
			return err
		}))
		for position, keys := range m[r.First/m.each() : r.End/m.each()] {
			for _, key := range keys {
				want = append(want, r.cut(Hash(0, key))|uint64(position))
			}
		}
		slices.Sort(got)
		slices.Sort(want)
		stored, want := len(got), slices.Compact(want)
		if !slices.Equal(slices.Compact(got), want) || stored > len(want)+len(want)/16 {
			t.Fatalf("%s has %d pairs, want %d", r.file.Name, stored, len(want))
		}
	}
}

// Segments with few and with many keys make inputs whose parts differ in size, and the capacities vary the entries.
func TestRunsOfUnevenSegmentsAreExact(t *testing.T) {
	for _, capacity := range []int{1, 1 << 12, 1 << 16, 1 << 24} {
		random := rand.New(rand.NewPCG(uint64(capacity), 185))
		var m model
		for i := range 2*fanIn + 3 {
			values := []uint64{1, 3, 500, math.MaxUint64 - 100}[random.IntN(4)] + uint64(i%2)
			m = append(m, newModel(1, 6000, values)...)
			clear(m[i][:random.IntN(2)*3000]) // one frequent key
		}
		p := placeOn(sim.New())
		check(t, p.FS.Mkdir(p.folder()))
		b := &Builder{Place: p, Cache: new(Cache), Source: m, Fields: 1, Capacity: capacity, Pause: noPause}
		for i := range m {
			check(t, b.Add(m.segment(i), m.records(i)))
			if random.IntN(3) == 0 || i == len(m)-1 {
				check(t, b.Finish())
				m.wantExactRuns(t, p)
			}
		}
		m.lookUp(t, p)
	}
}

func TestRareRepeatsStayAndPassAnAudit(t *testing.T) {
	m, p := newModel(1, 1<<14, math.MaxUint64), placeOn(sim.New())
	copy(m[0], m[0][1000:1020])
	check(t, m.build(p))
	r := p.list(nil).runs[0]
	if distinct := uint64(len(m[0]) - 20); r.Pairs == distinct {
		t.Errorf("all %d pairs were searched for repeats", distinct)
	}
	a := must(r.audit(noPause))
	check(t, a.compare(0, m.records(0)))
	m[0][5000]++
	if err := a.compare(0, m.records(0)); !errors.Is(err, ErrWrong) {
		t.Errorf("another key: %v", err)
	}
}

func FuzzRun(f *testing.F) {
	m, _, path, file := smallRun(f)
	f.Add(file)
	f.Add(frozenRun(f, 1))
	f.Fuzz(func(t *testing.T, file []byte) {
		p := placeOn(sim.New())
		check(t, p.FS.Mkdir(p.folder()))
		check(t, disk.Make(p.FS, path, false, disk.Content(file)))
		m.lookUp(t, p)
		m.wantComplete(t, p)
	})
}

// FuzzSlot gives the decoders right checksums, which FuzzRun cannot find.
func FuzzSlot(f *testing.F) {
	f.Add(uint8(0), uint16(2), uint16(300), []byte{2, 1, 2, 3, 4, 5, 6, 7, 8})
	f.Add(uint8(16), uint16(15), uint16(60_000), []byte{2, 1, 2, 3, 4, 5, 6, 7, 8, 9})
	f.Fuzz(func(t *testing.T, hashBits uint8, segments, count uint16, body []byte) {
		h := head{HashBits: min(hashBitsMin+hashBits%32, hashBitsMax), Segments: 1 + uint32(segments)%segmentsMax,
			Pairs: uint64(count), SlotBits: slotBitsFor(uint64(count))}
		c, slot := newSlotCodec(&h, 7), h.slots()-1
		rice, sum := c, le.AppendUint32(nil, c.checksum(slot, body))
		rice.isRice = true
		ofVersion1, _ := rice.decode(nil, slot, slices.Concat(sum, body)) // nil after an error
		ofVersion2, _ := c.decode(nil, slot, slices.Concat(body, sum))
		outside := func(p pair) bool { return h.slotOf(p) != slot || positionOf(p) >= int(h.Segments) }
		for _, pairs := range [][]pair{ofVersion1, ofVersion2} {
			again := must(c.decode(nil, slot, c.encode(nil, pairs, slot, make([]uint32, 1))))
			if slices.ContainsFunc(pairs, outside) || !slices.Equal(pairs, again) {
				t.Fatalf("%x, and encoded again %x", pairs, again)
			}
		}
		for _, wanted := range ofVersion2[:min(3, len(ofVersion2))] {
			hash := h.cut(wanted)
			found := must(c.search(nil, slot, []uint64{hash | 1}, slices.Concat(body, sum)))
			want := slices.DeleteFunc(slices.Clone(ofVersion2), func(p pair) bool { return h.cut(p) != hash })
			if !slices.Equal(found, want) {
				t.Fatalf("found %x, want %x", found, want)
			}
		}
		_, _ = c.search(nil, slot, []uint64{slot << (64 - h.SlotBits)}, slices.Concat(body, sum)) // it must not panic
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
