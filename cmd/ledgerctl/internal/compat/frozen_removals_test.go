//go:build unix

package compat

import (
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// The stream "removed" was removed. So was "reused", whose successor has one record, a backup and no bucket.
func TestFrozenRemovals(t *testing.T) {
	longtest.SlowSequential(t)
	for _, release := range []string{"14d280ed", "9d6d0e16"} {
		t.Run(release, func(t *testing.T) { expectRemovals(unpack(t, release+"-removals")) })
	}
}

func expectRemovals(p program) {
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

// The stream had 700 records, was restored to 300, and then got one more. The stream "removed" had no bucket.
func TestFrozenHistories(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "9d6d0e16-histories")
	p.run("backup data backup")
	p.run("restore backup present")
	p.expectTable("ls present", "stream,next_seq\npresent/fills,301\n")
	histories, err := filepath.Glob(filepath.Join(p.dir, "backup/.older/*.history"))
	check(t, err)
	if len(histories) != 1 {
		t.Fatalf("the backup has the histories %q, want one", histories)
	}
	p.run("restore " + histories[0] + " other")
	p.expectRecords("other/fills", 0, stored)
}

// A copy of the directory has uploaded 1,000 records. The manifest says so, and the original's backup wins.
func TestFrozenUnadopted(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "9d6d0e16-unadopted")
	p.pipe("", "restore backup file://$PWD/bucket both", 1) // it reports that the sources differ
	p.expectRecords("both/fills", 0, stored)
	p.run("restore file://$PWD/bucket from-bucket")
	p.expectTable("ls from-bucket", "stream,next_seq\nfrom-bucket/fills,1000\n")
}
