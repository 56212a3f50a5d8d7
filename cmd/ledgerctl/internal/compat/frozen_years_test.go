//go:build unix

package compat

import (
	"fmt"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// frozenYears is a signed stream whose oldest segments are listed in a part of the manifest. The first 500 records
// are only in the bucket, and the last ones are in its tail.
const frozenYears = "4aa0460-years"

const signWithVenue = " --evidence-key venue.key"

// expectYears reads a copy of that stream, and verifies it against a frozen checkpoint.
func (p program) expectYears(dir string, end int) {
	p.t.Helper()
	p.expectRecords(dir, 0, end)
	p.expect("dump --to 700 --columns sym,client_order_id "+dir, lines("sym,client_order_id", 0, stored,
		func(i int) string { return fmt.Sprintf("SYM%d,ORDER-%d", fillAt(i).Sym, i) }))
	p.expectReport(dir, "tiered", 0, fmt.Sprintf(`"verified": "%d"`, end))
	p.expect("evidence prove "+dir+" 101 --against tiered.checkpoint", p.read("record.proof"))
}

func TestFrozenLongHistory(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenYears)
	segments, err := filepath.Glob(filepath.Join(p.dir, "bucket", "*", "segments", "*"))
	check(t, err)
	if len(segments) <= 256 {
		t.Fatalf("the bucket has only %d segments", len(segments))
	}
	p.expect("evidence check record.proof --pubkey venue.pub", "seq,"+columns+",client_order_id\n"+
		"101,2023-11-14T22:15:01.000000000Z,102.37,3,3,SYM2,1,ORDER-101\n")
	p.run("evidence check since.proof --pubkey venue.pub --against early.checkpoint")
	p.run("tier set tiered file://$PWD/bucket" + signWithVenue) // the stored URL is an absolute path
	p.expectYears("tiered", stored)
	p.expect(`dump tiered --columns seq --where client_order_id=="ORDER-7"`, "seq\n7\n")
}

func TestFrozenLongHistoryContinues(t *testing.T) {
	longtest.SlowSequential(t)
	for _, dir := range []string{"tiered", "restored"} {
		t.Run(dir, func(t *testing.T) {
			p := unpack(t, frozenYears)
			if dir == "restored" {
				p.run("tier restore file://$PWD/bucket restored --stream tiered")
				p.expectYears(dir, stored)
			}
			p.run("tier set " + dir + " file://$PWD/bucket" + signWithVenue)
			if dir == "restored" {
				p.run("tier adopt --yes restored")
			}
			p.appendRecords(dir+" --defaults --batch 50"+signWithVenue, stored, extended)
			p.run("seal " + dir)
			p.run("tier upload " + dir)
			p.run("retain " + dir + " --before-seq 800 --yes" + signWithVenue)
			p.run("tier verify --deep " + dir)
			p.expectYears(dir, extended)
			p.write("newest.proof", p.run("evidence prove "+dir+" --since early.checkpoint"))
			p.run("evidence check newest.proof --pubkey venue.pub --against early.checkpoint")
			p.run("tier restore file://$PWD/bucket again --stream " + dir)
			p.expectYears("again", extended)
		})
	}
}
