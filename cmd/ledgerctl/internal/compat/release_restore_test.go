//go:build compat && unix

package compat

import "testing"

func TestReleaseRestoreOutput(t *testing.T) {
	lastReleaseOnly(t)
	compare(t, func(p program, f facts) {
		p.dir = unpack(p.t, "14d280ed-removals").dir
		f.addListings(p, "", []listing{
			{line: "restore backup restored --only-listed --dry-run", detail: values},
			{line: "restore backup restored --only-listed --dry-run --stream reused", detail: values},
			{line: "restore file://$PWD/bucket restored --dry-run"},
		})
		p.run("restore backup restored --only-listed")
		p.expectRecords("restored/kept", 0, stored)
	})
}
