package stream

import (
	"errors"
	"testing"
	"testing/synctest"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/retention"
)

// The journal maker inspects leftover journals without the lock while Alter changes other settings.
// The race detector reports it if the maker reads a setting that Alter writes.
func TestAlterWhileJournalsAreInspected(t *testing.T) {
	s := must[*Stream](t)(createOn(sim.New().FS(), "/s", Options{Schema: stampSchema, Capacity: 8}))
	inspected := make(chan bool)
	go func() { inspected <- s.foreignJournal(journalFile{}, 1) }()
	if _, err := s.Alter(Change{Retention: &retention.Policy{KeepRecords: 8}}); err != nil {
		t.Fatal(err)
	}
	if !<-inspected {
		t.Error("a file of one byte was taken for a journal")
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

// Close ends an Alter, and the append that has waited for it wakes only after both. Its records would go into a journal
// of the old settings, which no later Open reads.
func TestAppendThatWaitedForAlterSeesClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := must[*Stream](t)(createOn(sim.New().FS(), "/s", Options{Schema: stampSchema, Capacity: 8}))
		setAltering := func(altering bool) {
			synctest.Wait()
			s.mu.Lock()
			defer s.mu.Unlock()
			s.altering = altering
		}
		setAltering(true)
		woken := make(chan error)
		go func() {
			s.mu.Lock()
			_, err := s.makeRoomLocked(1, nil)
			s.mu.Unlock()
			woken <- err
		}()
		setAltering(false)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if err := <-woken; !errors.Is(err, ErrClosed) {
			t.Errorf("the append continues with %v, want ErrClosed", err)
		}
	})
}
