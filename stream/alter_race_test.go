package stream

import (
	"testing"

	"example.com/ledger/internal/disk/sim"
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
