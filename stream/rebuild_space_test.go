package stream

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// A power cut leaves a gap in the log of a stream whose disk is full. The stream must open, also if the recovery is cut
// again, keep the records after the gap in the quarantine, and let retention make space.
func TestGapOnFullDisk(t *testing.T) {
	const capacity = 8192
	d, s := onSim(t, Sealed, capacity)
	put(t, s, capacity, capacity)
	quiet(t, s)
	for range 60 {
		put(t, s, 128)
	}
	random, gaps := rand.New(rand.NewPCG(1, 2)), 0
	for try := range longtest.Pick(12, 120, 1200) {
		image := d.CutRandom(random, 0.995)
		want := must[*Stream](t)(Open("/s", OpenOptions{FS: image.Kill().FS()}))
		records, report := recordsBelowGap(t, want), want.Report()
		_ = want.Close()
		if len(report.Lost) == 0 {
			continue
		}
		gaps++
		room(t, image, 0)
		if try%2 == 1 {
			image = cutDuringOpen(image, random)
		}
		got, err := Open("/s", OpenOptions{FS: image.FS()})
		if err != nil {
			t.Fatalf("try %d: %v", try, err)
		}
		if !bytes.Equal(recordsBelowGap(t, got), records) || got.Report().NextSeq != report.NextSeq {
			t.Errorf("try %d: %+v, but with space %+v", try, got.Report(), report)
		}
		if saved, err := image.FS().ReadDir("/s/quarantine"); err != nil || len(saved) < len(report.SetAside) {
			t.Errorf("try %d: the quarantine has %v, want %v", try, saved, report.SetAside)
		}
		if dropped, err := got.Retain(retention.Policy{BeforeSeq: 2 * capacity}, false); err != nil || len(dropped) != 2 {
			t.Errorf("try %d: Retain = %v, %v", try, dropped, err)
		}
		put(t, got, 1)
		if err := got.Close(); err != nil {
			t.Errorf("try %d: %v", try, err)
		}
	}
	if gaps < 4 {
		t.Fatalf("only %d power cuts have left a gap", gaps)
	}
}

// cutDuringOpen returns what a power cut leaves at a random operation of a recovery.
func cutDuringOpen(image *sim.Disk, random *rand.Rand) *sim.Disk {
	last := image.Ops() + 40 + random.IntN(80)
	image.SetHook(func(op sim.Op) error {
		if op.N >= last {
			return sim.ErrCrashed
		}
		return nil
	})
	s, err := Open("/s", OpenOptions{FS: image.FS()})
	cut := image.CutRandom(random, 1)
	if err == nil {
		_ = s.Close()
	}
	return cut
}

func recordsBelowGap(t *testing.T, s *Stream) (rows []byte) {
	snap := must[*Snapshot](t)(s.Snapshot())
	defer snap.Close()
	for b, err := range snap.Range(0, snap.End()) {
		if errors.Is(err, ErrDropped) {
			break
		}
		rows = must[[]byte](t)(must[Batch](t)(b, err).Rows(rows))
	}
	return rows
}
