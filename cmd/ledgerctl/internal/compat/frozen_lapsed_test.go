//go:build unix

package compat

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// frozenLapsed has the streams mistyped and corrected, in segments of 100 records, and a bucket for each. The records
// below 100 were erased. The others below 600 have expired by a setting of 7 days. The objects of all of them remain,
// and none is on the disk. In corrected, that setting has been removed, but the records have not come back yet.
const frozenLapsed = "745f641c-lapsed"

// Nothing raises the setting of corrected, so its records come back only because the manifest says why they expired.
// Those of 1970 stay away only because the bucket says that they were erased.
func TestFrozenLapsedRecordsComeBack(t *testing.T) {
	longtest.SlowSequential(t)
	for _, name := range longtest.Short([]string{"corrected"}, []string{"corrected", "mistyped"}) {
		t.Run(name, func(t *testing.T) {
			p := unpack(t, frozenLapsed)
			bucket := " file://$PWD/" + name + "-bucket"
			p.run("tier set " + name + bucket) // the stored URL is an absolute path
			p.appendRecords(name, stored, extended)
			p.run("tier upload " + name)
			p.expectTable("tier status "+name, "first_seq,end_seq\n100,1000\n")
			p.expectRecords(name, 100, extended)
			p.run("tier restore" + bucket + " restored --stream " + name)
			p.expectRecords("restored", 100, extended)
		})
	}
}

// The directory is not where the release has noted it. So it may not shorten the setting until it is adopted, or the
// note is gone.
func TestFrozenCopyExpiresNothing(t *testing.T) {
	longtest.SlowSequential(t)
	for _, remedy := range []func(program){
		func(p program) { p.run("tier adopt corrected --yes") },
		func(p program) { p.remove("corrected/tier/location") },
	} {
		p := unpack(t, frozenLapsed)
		const set = "tier set corrected file://$PWD/corrected-bucket"
		p.run(set)
		p.run("tier upload corrected")
		p.run(set + " --keep-days 7")
		_ = p.command("tier expire corrected --yes").Run() // it may refuse, or do nothing
		p.expectTable("tier status corrected", "first_seq\n100\n")
		remedy(p)
		p.run("tier expire corrected --yes")
		p.expectTable("tier status corrected", "first_seq\n700\n")
	}
}
