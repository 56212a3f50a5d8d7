package stream

import (
	"errors"
	"slices"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/segment"
)

// A reader recycles the journal of a running writer, and skips that of a closed one.
func TestReaderRereadsJournalOfCorruptSegment(t *testing.T) {
	t.Run("running", func(t *testing.T) { checkJournalIsReread(t, false) })
	t.Run("closed", func(t *testing.T) { checkJournalIsReread(t, true) })
}

func checkJournalIsReread(t *testing.T, closed bool) {
	d, s := onSim(t, Os, 4)
	rolled := make(chan struct{})
	d.SetHook(func(op sim.Op) error {
		if op.Kind == sim.OpRename && op.To == "/s/"+segment.Name(0) {
			<-rolled // so that the first journal is not reused
		}
		return nil
	})
	put(t, s, 4, 2)
	close(rolled)
	poll.Until(t, "the segment is sealed, without a sync", func() bool {
		_, err := d.FS().Stat("/s/" + segment.Name(0))
		return err == nil
	})
	if !closed {
		defer s.Close()
	} else if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	check := func(when string, wantKept bool) {
		state := must[*dirState](t)(scanDir(d.FS(), "/s", false, nil))
		first := state.scans[slices.IndexFunc(state.scans, func(s *journal.Scan) bool { return s.Header.First == 0 })]
		if kept := first.End == 4 && first.Data != nil; kept != wantKept || state.skipped[first.N] != (closed && !kept) {
			t.Fatalf("%s: kept is %v, skipped is %v", when, kept, state.skipped[first.N])
		}
		r := must[*Reader](t)(OpenReaderOn(d.FS(), "/s"))
		sees(t, r, 0, 6, when)
		if err := r.Close(); err != nil {
			t.Fatal(err)
		}
	}
	check("intact segment", false)

	f := must[disk.File](t)(d.FS().OpenRW("/s/" + segment.Name(0)))
	_, err := f.WriteAt([]byte("corrupt"), segment.HeaderSize)
	if err = errors.Join(err, f.Close()); err != nil {
		t.Fatal(err)
	}
	check("corrupt segment", true)
}
