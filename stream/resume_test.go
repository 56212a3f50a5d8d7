package stream

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/sim"
)

// A power cut right after recovery in place loses neither unsynced sealed files nor full
// segments that only a journal holds.
func TestResumeIsDurable(t *testing.T) {
	noSeals := func(op sim.Op) error {
		if strings.HasSuffix(op.Path, ".seg.tmp") {
			return errors.New("sealing is blocked")
		}
		return nil
	}
	for _, mode := range modes {
		d, s := onSim(t, mode, 8)
		put(t, s, 8)
		succeed(t, s.Seal())
		d.SetHook(noSeals)
		put(t, s, 8, 3)
		died := d.Kill()
		_ = s.Close()
		died.SetHook(noSeals) // a rebuild would have to seal, and fail
		s = must[*Stream](t)(OpenOn(died.FS(), "/s", OpenOptions{}))
		cut := died.CutRandom(rand.New(rand.NewPCG(1, 2)), 0)
		_ = s.Close()
		opensWithoutLoss(t, cut, 19)
	}
}

// After a failed writeback the page cache holds frames that a sync alone would not write.
func TestResumeRewritesFrames(t *testing.T) {
	path := "/s/" + journal.Name(0)
	d, s := onSim(t, Sealed, 1000)
	put(t, s, 300, 200)
	died := d.Kill()
	succeed(t, s.Close())
	succeed(t, died.FailWriteback(path, errors.New("writeback failed")))
	_ = writeHead(died.FS(), path, nil) // the system reports the failure only once

	s = must[*Stream](t)(OpenOn(died.FS(), "/s", OpenOptions{}))
	cut := died.CutRandom(rand.New(rand.NewPCG(1, 2)), 0)
	f := newJournalFile(must[[]byte](t)(streamdir.Read(died.FS(), path, 1<<20)))
	succeed(t, s.Close())
	if scan := must[*journal.Scan](t)(journal.Read(0, f.data, f.header, 1000)); scan.Durable != 500 {
		t.Errorf("the journal marks %d records as durable, want 500", scan.Durable)
	}
	opensWithoutLoss(t, cut, 500)
}

func opensWithoutLoss(t *testing.T, d *sim.Disk, records Seq) {
	t.Helper()
	s := must[*Stream](t)(OpenOn(d.FS(), "/s", OpenOptions{}))
	if r := s.Report(); r.NextSeq != records || len(r.Lost) > 0 {
		t.Errorf("%v: after a power cut: %+v, want %d records and no loss", s.Info().Durability, r, records)
	}
	snap := must[*Snapshot](t)(s.Snapshot())
	succeed(t, errors.Join(checkSnapshot(snap), snap.Close(), s.Close()))
}
