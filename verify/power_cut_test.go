package verify_test

import (
	"math/rand/v2"
	"testing"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

func TestGapFromPowerCutIsNoCorruption(t *testing.T) {
	d, fields := sim.New(), theFields()
	s := must(stream.Create("/s", stream.Options{FS: d.FS(), Schema: fields, Capacity: 1024, Durability: stream.Sealed}))
	defer s.Close()
	for at := 0; at < 1000; at += 10 {
		if _, _, err := s.Append(records(fields, at, 10)); err != nil {
			t.Fatal(err)
		}
	}
	random, gaps := rand.New(rand.NewPCG(1, 2)), 0
	for try := range 20 {
		image := d.CutRandom(random, 0.9)
		r := must(verify.StreamOn(t.Context(), image.FS(), "/s", nil))
		recovered := must(stream.Open("/s", stream.OpenOptions{FS: image.FS()}))
		report := recovered.Report()
		if !r.OK || r.Records != report.Replayed || (len(report.Lost) > 0 && len(r.Notes) == 0) {
			t.Errorf("try %d: verify finds %+v, and the writer %+v", try, r, report)
		}
		gaps += len(report.Lost)
		_ = recovered.Close()
	}
	if gaps == 0 {
		t.Fatal("no power cut has left a gap")
	}
}

func TestGapIsExcusedOnlyAfterAReboot(t *testing.T) {
	d, fields := sim.New(), theFields()
	d.SetBootID([16]byte{1})
	options := stream.Options{FS: d.FS(), Schema: fields, Capacity: 1024, Durability: stream.Sealed}
	s := must(stream.Create("/s", options))
	defer s.Close()
	for at := 0; at < 1000; at += 10 {
		if _, _, err := s.Append(records(fields, at, 10)); err != nil {
			t.Fatal(err)
		}
	}
	for boot, isExcused := range map[byte]bool{1: false, 2: true} {
		image := d.Kill()
		image.SetBootID([16]byte{boot})
		file := must(image.FS().OpenRW("/s/journal.0"))
		must(file.WriteAt(make([]byte, 4096), 3*4096))
		if err := file.Close(); err != nil {
			t.Fatal(err)
		}
		if r := must(verify.StreamOn(t.Context(), image.FS(), "/s", nil)); r.OK != isExcused {
			t.Errorf("in boot %d, verify finds %+v", boot, r)
		}
	}
}
