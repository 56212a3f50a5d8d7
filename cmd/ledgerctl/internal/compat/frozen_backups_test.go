//go:build unix

package compat

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// The last backup refused "other", whose copy has one more record. Only the copy of "fills" has the first segment.
func TestFrozenRefusals(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "c4cabfac-refusals")
	p.run("restore backup restored")
	p.expectRecords("restored/fills", 0, stored)
	p.expectTable("ls restored", "stream,next_seq\nrestored/fills,700\nrestored/other,701\n")

	p.appendRecords("data/fills", stored, extended)
	p.run("backup data/fills backup/fills")
	p.expectRecords("backup/fills", 0, extended)
}
