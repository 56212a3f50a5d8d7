package stream

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/statefile"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// A countingCarrier makes checkpoints that have seen all records of its stream, and have nothing but padding.
type countingCarrier struct {
	s         *Stream
	padding   int // bytes; without any, the file has version 1
	perRecord int // further bytes for each included record
	failure   error
}

func (*countingCarrier) Begins(Info) bool            { return true }
func (*countingCarrier) CheckChange(_, _ Info) error { return nil }

func (*countingCarrier) Attach(*Stream) (_, _ func()) { return nil, nil }

func (c *countingCarrier) Carry(_ context.Context, info Info, due []Range) ([]byte, error) {
	if c.failure != nil {
		return nil, c.failure
	}
	id := metafile.FormatID(info.ID)
	part := statefile.Part{ID: id, Cut: uint64(due[len(due)-1].To), Seen: uint64(c.s.Cursors().Published)}
	checkpoint := statefile.Checkpoint{Query: "count",
		Streams: []statefile.Stream{{ID: id, Parts: []statefile.Part{part}}}}
	if size := c.padding + c.perRecord*int(part.Cut); size > 0 {
		checkpoint.Sections = statefile.SectionsOf(map[string][]byte{statefile.OpeningSection: make([]byte, size)})
	}
	return statefile.File{Stream: id, Checkpoints: []statefile.Checkpoint{checkpoint}}.Encode()
}

func carryingOnSim(t *testing.T, mode Durability) (*sim.Disk, *Stream, *countingCarrier) {
	d, created := onSim(t, mode, 4)
	if err := created.Close(); err != nil {
		t.Fatal(err)
	}
	c := &countingCarrier{}
	c.s = must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{Carrier: c}))
	t.Cleanup(func() { _ = c.s.Close() }) // some tests have closed it
	return d, c.s, c
}

func firstOf(t *testing.T, s *Stream) Seq { return must[Stats](t)(s.Stats()).FirstSeq }

// Wherever the power is cut, the state includes each dropped record, and has seen no record that is lost. The
// second round changes the version of the file.
func TestNoDropBeforeADurableCheckpoint(t *testing.T) {
	for _, mode := range []Durability{Commit, Sealed, Os} {
		d, s, c := carryingOnSim(t, mode)
		var images []*sim.Disk
		var mu sync.Mutex
		rng := rand.New(rand.NewPCG(uint64(mode), 0))
		for round := range uint64(3) {
			c.padding = 3000 * int(round)
			put(t, s, 4, 5)
			quiet(t, s)
			d.SetHook(func(sim.Op) error {
				mu.Lock()
				defer mu.Unlock()
				images = append(images, d.CutRandom(rng, 0), d.CutRandom(rng, 0.5), d.CutRandom(rng, 1))
				return nil
			})
			must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 8 * (round + 1)}, false))
			quiet(t, s)
			d.SetHook(nil)
		}
		mu.Lock()
		withDrops, versions := 0, map[int]bool{}
		for _, image := range images {
			again := must[*Stream](t)(OpenOn(image.FS(), "/s", OpenOptions{}))
			state := must[statefile.File](t)(statefile.Read(image.FS(), "/s", s.id))
			covered, _ := state.Covered()
			versions[state.Version] = true
			for _, drop := range again.drops.Ranges {
				if metafile.KindOf(drop.Reason).ByRetention() && drop.To > covered {
					t.Errorf("%v: the records up to %d are dropped, and the state ends at %d", mode, drop.To, covered)
				}
			}
			if seen, end := state.SeenOf(state.Stream), again.Cursors().Appended; Seq(seen) > end {
				t.Errorf("%v: the state has seen %d records, and %d are left", mode, seen, end)
			}
			withDrops += min(1, len(again.drops.Ranges))
			if err := errors.Join(again.Close(), verifyImage(image, "/s")); err != nil {
				t.Fatal(err)
			}
		}
		mu.Unlock()
		if withDrops == 0 || withDrops == len(images) || !versions[1] || !versions[2] {
			t.Errorf("%v: %d of %d images have drops, and the versions are %v", mode, withDrops, len(images), versions)
		}
	}
}

func TestFailedCheckpointStopsTheDrop(t *testing.T) {
	_, s, c := carryingOnSim(t, Commit)
	put(t, s, 8, 1)
	c.failure = errors.New("out of memory")
	_, err := s.Retain(retention.Policy{BeforeSeq: 8}, false)
	stats := must[Stats](t)(s.Stats())
	if !errors.Is(err, c.failure) || !strings.Contains(err.Error(), "--no-state") || stats.FirstSeq != 0 ||
		stats.StateErrors != 1 {
		t.Fatalf("error %v, first record %d, %d failures", err, stats.FirstSeq, stats.StateErrors)
	}
	must[Info](t)(s.Alter(Change{NoState: true}))
	must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 8}, false))
	if first := firstOf(t, s); first != 8 {
		t.Errorf("without the state, the first record is %d", first)
	}
}

// The sealer does not wait for a checkpoint, and leaves the drop to the background.
func TestPolicyCarriesInTheBackground(t *testing.T) {
	d, s, _ := carryingOnSim(t, Commit)
	must[Info](t)(s.Alter(Change{Retention: &retention.Policy{KeepRecords: 1}}))
	put(t, s, 8, 1)
	poll.Until(t, "both segments are dropped", func() bool { return firstOf(t, s) == 8 })
	if covered, _ := must[statefile.File](t)(statefile.Read(d.FS(), "/s", s.id)).Covered(); covered != 8 {
		t.Errorf("the state ends at %d", covered)
	}
}

func TestWriterWithoutCarrierDropsNothing(t *testing.T) {
	d, s, c := carryingOnSim(t, Commit)
	put(t, s, 8, 1)
	must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 4}, false))
	overtaken := must[[]byte](t)(c.Carry(t.Context(), s.Info(), []Range{{}}))
	if err := Internal(access.Key{}).KeptState(s).Add(overtaken); !errors.Is(err, ErrBusy) {
		t.Errorf("a checkpoint from before the drop: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	bare := must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	defer bare.Close()
	if _, err := bare.Retain(retention.Policy{BeforeSeq: 8}, false); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("error %v, first record %d", err, firstOf(t, bare))
	}
}

// The reserve grows with the state, so a full disk can still be emptied.
func TestCheckpointOnAFullDisk(t *testing.T) {
	d, s, c := carryingOnSim(t, Commit)
	c.padding = 4 * reserveSize
	put(t, s, 8, 5)
	must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 4}, false))
	quiet(t, s)
	fillDisk(t, d)
	must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: 12}, false))
	covered, _ := must[statefile.File](t)(statefile.Read(d.FS(), "/s", s.id)).Covered()
	if first := firstOf(t, s); first != 12 || covered != 12 {
		t.Errorf("the first record is %d, and the state ends at %d", first, covered)
	}
}

func fillDisk(t *testing.T, d *sim.Disk) {
	const capacity = 1 << 30
	d.SetCapacity(capacity)
	d.SetCapacity(capacity - must[int64](t)(d.FS().Free("/s")))
}

// The state of all due records is larger than the reserve, so the first segments must make room for it.
func TestFirstDropOnAFullDisk(t *testing.T) {
	const perSegment, segments = 2048, 12
	d, created := onSim(t, Os, perSegment)
	if err := created.Close(); err != nil {
		t.Fatal(err)
	}
	c := &countingCarrier{perRecord: reservePerRecord / 2}
	s := must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{Carrier: c}))
	defer s.Close()
	c.s = s
	for range segments {
		put(t, s, perSegment)
	}
	quiet(t, s)
	fillDisk(t, d)
	dropped := must[[]retention.Dropped](t)(s.Retain(retention.Policy{BeforeSeq: segments * perSegment}, false))
	covered, _ := must[statefile.File](t)(statefile.Read(d.FS(), "/s", s.id)).Covered()
	if len(dropped) != segments || covered != segments*perSegment {
		t.Errorf("%d segments are dropped, and the state ends at %d", len(dropped), covered)
	}
}
