package stream

import (
	"errors"
	"slices"
	"testing"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/journal"
	"example.com/ledger/segment"
)

func TestReaderRereadsRecycledJournal(t *testing.T) {
	d, s := onSim(t, Os, 4)
	put(t, s, 6) // one batch, so that the first journal is not reused
	until(t, "the segment is sealed, without a sync", func() bool {
		_, err := d.FS().Stat("/s/" + segment.Name(0))
		return err == nil
	})
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	check := func(when string, wantRecycled bool) {
		state := must[*dirState](t)(scanDir(d.FS(), "/s", false, nil))
		got := slices.ContainsFunc(state.scans, func(s *journal.Scan) bool { return s.End == 4 && s.Data == nil })
		if got != wantRecycled {
			t.Fatalf("%s: recycled is %v, want %v", when, got, wantRecycled)
		}
		r := must[*Reader](t)(OpenReaderOn(d.FS(), "/s"))
		sees(t, r, 0, 6, when)
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
	check("intact segment", true)

	f := must[disk.File](t)(d.FS().OpenRW("/s/" + segment.Name(0)))
	_, err := f.WriteAt([]byte("corrupt"), segment.HeaderSize)
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	check("corrupt segment", false)
}
