package stream

import (
	"testing"

	"example.com/ledger/internal/format/journal"
)

// No writer makes a header of generation 0, but its checksum can be right. Then no journal is the newest.
func TestJournalOfGenerationZeroIsRead(t *testing.T) {
	for _, current := range []bool{false, true} {
		d := dirState{current: current}
		d.journals[1] = journalFile{valid: true, header: journal.Header{Width: 40}}
		if need := d.needed(); need != [journal.Ring]bool{1: true} {
			t.Errorf("current %v: the journals to read are %v, want the second", current, need)
		}
	}
}
