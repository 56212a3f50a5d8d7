//go:build unix

package compat

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// The stream "removed" was removed. So was "reused", whose successor has one record, a backup and no bucket.
func TestFrozenRemovals(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "14d280ed-removals")
	p.run("restore file://$PWD/bucket from-bucket")
	p.expectTable("ls from-bucket", "stream,next_seq\nfrom-bucket/kept,700\n")
	p.run("restore backup from-backup --only-listed")
	p.expectTable("ls from-backup", "stream,next_seq\nfrom-backup/kept,700\nfrom-backup/reused,1\n")
	p.expectRecords("from-backup/kept", 0, stored)

	// Without its own records, the backup learns of the removals from the directory again.
	p.remove("backup/.contents.json")
	p.run("tier set data/kept file://$PWD/bucket") // the stored URL is an absolute path
	p.run("backup data backup")
	p.run("restore backup later")
	p.expectTable("ls later", "stream,next_seq\nlater/kept,700\nlater/reused,1\n")
}
