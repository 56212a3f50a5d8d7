package tier

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/storetest"
	"example.com/ledger/query"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// A namedMemory has the URL of its stream's settings, so that the stream keeps a catalogue of it.
type namedMemory struct{ *storetest.Memory }

func (namedMemory) String() string { return "file:///unused" }

// A history is a stream with two records per segment, and its model: it has the records [floor, end) of
// appendRecords, of which the disk keeps the last four.
type history struct {
	t          *testing.T
	m          namedMemory
	dir        string
	partSize   int
	floor, end int
}

func newHistory(t *testing.T, layout segment.Layout, compress bool) *history {
	h := &history{t: t, m: namedMemory{new(storetest.Memory)}, partSize: 40}
	h.dir = newStreamOf(t, 0, stream.Options{Schema: fills, Capacity: 2, Durability: stream.Os, Layout: layout,
		Retention: retention.Policy{KeepRecords: 4}})
	h.setCompress(compress)
	return h
}

func (h *history) setCompress(on bool) {
	settings := Settings{URL: h.m.String(), Compress: on}.String()
	noError(h.t, errorOf(stream.Alter(h.dir, stream.Change{Tier: &settings}, stream.OpenOptions{})))
}

func (h *history) tier() *Tier {
	return openTier(h.t, h.dir, h.m, Options{entriesMax: h.partSize, Patience: -1})
}

func (h *history) grow(segments int) {
	tr := h.tier()
	s, err := stream.Open(h.dir, attach(h.t, tr))
	noError(h.t, err)
	for range segments {
		appendRecords(h.t, s, 2, 7)
	}
	h.end += 2 * segments
	noError(h.t, s.Seal(), s.Sync(), errorOf(tr.Upload(h.t.Context())))
	noError(h.t, errorOf(s.Retain(s.Info().Retention, false)), s.Close())
}

func (h *history) expire(segments int) {
	h.floor += 2 * segments
	h.m.Tick(25 * time.Hour)
	for _, dryRun := range []bool{true, false} {
		r, err := h.tier().Expire(h.t.Context(), ExpireOptions{Before: int64(h.floor) * 1000, DryRun: dryRun})
		if err != nil || r.Segments != segments || int(r.First) != h.floor {
			h.t.Fatalf("dry run %v: %+v, %v; want %d segments up to %d", dryRun, r, err, segments, h.floor)
		}
	}
}

func (h *history) restoreThin() {
	dest := filepath.Join(h.t.TempDir(), "fills")
	r, err := Restore(h.t.Context(), h.m, h.tier().id(), dest, Options{Thin: true})
	if err != nil || r.Segments != 2 || r.Tiered != (h.end-h.floor)/2-2 || int(r.First) != h.floor {
		h.t.Fatalf("%+v, %v", r, err)
	}
	h.dir = dest
	h.checkLocalWork()
	noError(h.t, h.tier().Adopt(h.t.Context()))
}

func (h *history) snapshot() *stream.Snapshot {
	r, _ := newReader(h.t, h.tier(), 0)
	snap, err := r.Snapshot()
	noError(h.t, err)
	return snap
}

// checkLocalWork counts the tiered records and lists the local ones, without a request.
func (h *history) checkLocalWork() {
	h.t.Helper()
	snap, requests := h.snapshot(), h.m.Requests()
	defer snap.Close()
	totals, err := snap.TieredTotals()
	if err != nil || int(totals.Records) != h.end-4-h.floor || totals.MinTime != int64(h.floor)*1000 {
		h.t.Fatalf("%+v, %v; want [%d, %d)", totals, err, h.floor, h.end-4)
	}
	found := 0
	parts := stream.Internal(access.Key{}).Snapshots().PartsWhere(snap, 0, snap.End(),
		index.Filter{First: int64(h.end-4) * 1000, Last: math.MaxInt64}, func(stream.Part) bool { return true })
	for p, err := range parts {
		if !errors.Is(err, stream.ErrDropped) {
			noError(h.t, err)
		}
		found += p.Len()
	}
	if found != 4 || h.m.Requests() != requests {
		h.t.Fatalf("%d records, with %d requests", found, h.m.Requests()-requests)
	}
}

// checkRecords reads all records by way of the catalogue.
func (h *history) checkRecords() {
	h.t.Helper()
	snap := h.snapshot()
	defer snap.Close()
	next := h.floor
	for p, err := range snap.Outline(0, snap.End()) {
		var g segment.Segment
		if err == nil {
			g, err = p.Acquire()
		}
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		noError(h.t, err)
		px, err := segment.ColumnOf[int64](g, "px")
		noError(h.t, err)
		lo, hi, bounded := p.Bounds(0)
		for i := range px.Len() {
			if want := int64(10_000 + next*7%997); px.At(i) != want || bounded && (want < lo || want > hi) {
				h.t.Fatalf("record %d has %d, within %d to %d; want %d", next, px.At(i), lo, hi, want)
			}
			next++
		}
		p.Release()
	}
	if next != h.end {
		h.t.Fatalf("the records end at %d, want %d", next, h.end)
	}
}

func (h *history) checkBucket() {
	h.t.Helper()
	r, err := h.tier().Verify(h.t.Context(), VerifyOptions{Deep: true, Orphans: true})
	if err != nil || len(r.Problems)+len(r.Orphans) > 0 || r.Segments != (h.end-h.floor)/2 {
		h.t.Fatalf("%+v, %v", r, err)
	}
}

func (h *history) keys(part string) []string { return (&archive{t: h.t, b: h.m}).keys(part) }

func (h *history) catalogueFiles() []string {
	groups, err := filepath.Glob(filepath.Join(h.dir, metafile.Tier, "*.group"))
	noError(h.t, err)
	return append(groups, filepath.Join(h.dir, metafile.Tier, catalogue.ArchiveFile))
}

func (h *history) damageCatalogue(random *rand.Rand) {
	files := h.catalogueFiles()
	path := files[random.IntN(len(files))]
	b, err := os.ReadFile(path)
	noError(h.t, err)
	b[random.IntN(len(b))]++
	noError(h.t, disk.Replace(disk.OS(), path, disk.Content(b)))
	if random.IntN(2) == 0 {
		h.checkRecords()
	}
	h.grow(0)
}

func TestYearsAgainstModel(t *testing.T) {
	longtest.Slow(t)
	for seed := range longtest.Pick(1, 6, 90) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 0))
			h := newHistory(t, segment.Layout(seed%3), seed%2 == 0)
			h.grow(20)
			if seed%6 == 5 {
				h.grow(2 * catalogue.GroupMax)
			}
			for _, step := range random.Perm(14) {
				switch step % 7 {
				case 0:
					h.expire(random.IntN((h.end - h.floor) / 4))
				case 1:
					h.restoreThin()
				case 2:
					h.damageCatalogue(random)
				case 3:
					h.setCompress(random.IntN(2) == 0)
				default:
					h.grow(1 + random.IntN(24))
				}
				h.checkLocalWork()
			}
			for range 3 { // until all that is replaced or dying is deleted
				h.expire(0)
				h.grow(1)
			}
			h.checkRecords()
			h.checkBucket()
			root, err := h.tier().newestRoot(t.Context())
			noError(t, err)
			segments := (h.end - h.floor) / 2
			if len(root.Entries) > rootEntriesMax || len(root.Parts) > segments/h.partSize+3 {
				t.Errorf("%d entries and %d parts for %d segments", len(root.Entries), len(root.Parts), segments)
			}
			if n := len(h.keys("/segments/")); n != segments {
				t.Errorf("%d objects for %d segments", n, segments)
			}
		})
	}
}

func TestReplacedPartsGoWithoutTheirSegments(t *testing.T) {
	h := newHistory(t, segment.Columns, false)
	for range 3 {
		h.grow(17) // two small parts, and then the merged one
	}
	h.expire(5)
	for _, want := range []int{4, 1} {
		if parts := h.keys("/parts/"); len(parts) != want {
			t.Errorf("want %d parts: %v", want, parts)
		}
		h.expire(0)
	}
	h.checkBucket()
	h.checkRecords()
}

func TestCatalogueThatMissedAnExpiry(t *testing.T) {
	h := newHistory(t, segment.Columns, false)
	h.grow(10)
	old := make(map[string][]byte)
	for _, path := range h.catalogueFiles() {
		b, err := os.ReadFile(path)
		noError(t, err)
		old[path] = b
	}
	h.expire(3)
	for path, b := range old {
		noError(t, os.WriteFile(path, b, 0o600))
	}
	h.checkRecords()
	h.checkLocalWork()
}

func TestThinRestoreRefuses(t *testing.T) {
	h := newHistory(t, segment.Columns, true)
	h.grow(5)
	id, dest := h.tier().id(), filepath.Join(t.TempDir(), "fills")
	if _, err := Salvage(t.Context(), h.m, id, dest, Options{Thin: true}); !errors.Is(err, stream.ErrOption) {
		t.Errorf("a salvage: %v", err)
	}
}

func TestCompressedObjectsDescribeThemselves(t *testing.T) {
	h := newHistory(t, segment.Columns, true)
	h.grow(20)
	root := h.m.Objects()[h.keys("/root/")[0]]
	if err := metafile.DecodeSidecarUpTo(rootVersionExtended, "", root, new(manifest)); !errors.Is(err, ErrVersion) {
		t.Errorf("an earlier release: %v", err)
	}
	h.m.Set(h.keys("/parts/")[0], nil)
	dest := filepath.Join(t.TempDir(), "fills")
	noError(t, errorOf(Salvage(t.Context(), h.m, h.tier().id(), dest, Options{})))
	wantRecords(t, snapshotWith(t, dest, stream.ReadOptions{}), h.end)

	newest := h.keys(".segz")[19]
	h.m.Set(newest, []byte("another object"))
	chosen := []retention.Dropped{{First: 38, End: 40}}
	if sure, err := h.tier().Confirm(t.Context(), chosen); err != nil || len(sure) > 0 {
		t.Errorf("confirmed %v, %v", sure, err)
	}
	h.m.Set(newest, nil)
	h.setCompress(false)
	noError(t, errorOf(h.tier().Repair(t.Context(), false)))
	h.checkBucket()
	h.checkRecords()
}

func TestScanFetchesEachCompressedColumnOnce(t *testing.T) {
	defer segment.LimitMaps(segment.LimitMaps(4))
	h := newHistory(t, segment.Columns, true)
	h.grow(102)
	snap := h.snapshot()
	defer snap.Close()
	requests := 0
	h.m.Decide = func(_ int, _, key string) storetest.Fate {
		if strings.HasSuffix(key, ".segz") {
			requests++
		}
		return storetest.Fine
	}
	before := h.m.Read(".segz")
	noError(t, errorOf(query.From(snap).Run(t.Context(), query.Sum("qty"))))
	if read := h.m.Read(".segz") - before; requests != 100 || read > 100*segment.HeaderSize {
		t.Errorf("%d requests for %d bytes", requests, read)
	}
}

func TestViewFetchesNoPartTwice(t *testing.T) {
	longtest.Sequential(t)
	h := newHistory(t, segment.Columns, false)
	h.partSize = openMax
	h.grow(partsMax + 20)
	tr := h.tier()
	all, err := tr.survey(t.Context())
	noError(t, err)
	root := &manifest{Entries: all.entries}
	tr.o.entriesMax = 1
	noError(t, tr.moveToParts(t.Context(), root))
	old, requests := new(view), h.m.Requests()
	for range 2 {
		v := &view{store: tr.store, root: root}
		v.take(old)
		for _, e := range all.entries {
			noError(t, v.compare(t.Context(), e.header()))
		}
		old = v
	}
	if n := h.m.Requests() - requests; n != len(root.Parts) {
		t.Errorf("%d requests for %d parts", n, len(root.Parts))
	}
}

func TestSnapshotOutlivesItsParts(t *testing.T) {
	h := newHistory(t, segment.Columns, false)
	h.grow(24)
	snap := h.snapshot()
	defer snap.Close()
	noError(t, errorOf(snap.Get(nil, 40))) // reads the root, and no part
	small := h.keys(partsPrefix)
	h.grow(40)
	for range 3 {
		h.expire(1)
	}
	if len(small) != 1 || slices.Contains(h.keys(partsPrefix), small[0]) {
		t.Fatalf("the parts %v were not replaced", small)
	}
	noError(t, errorOf(snap.Get(nil, 10)))
	if _, err := snap.Get(nil, 0); !errors.Is(err, stream.ErrDropped) {
		t.Errorf("an expired record returns %v", err)
	}
}
