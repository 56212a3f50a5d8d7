//go:build unix

package compat

import (
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// The stream has first.fix of testdata/fix/contracts, which was imported with senders.rules. Each report of second.fix
// depends on what that import has stored:
//
//   - The sale of ES has only a maturity date, and belongs to the contract that came with a month too.
//   - NOTE is a bond without a PriceType, whose price only reading 3 divides.
//   - The purchase of ACME is the original of a fill that is flagged as a resend, and has an earlier time.
//   - EXACT has the rule exact-names, so its NQ gets a second name.
//   - HUB has the rule shared-ids, so a third fill with the same ExecID counts.
func TestFrozenThirdReading(t *testing.T) {
	longtest.SlowSequential(t)
	const columns = "sym,quantity,cost,realised,trades\n"
	p := unpack(t, "745f641c-contracts")
	p.run("import executions first.fix --preset fix --again")
	p.expectTable("positions executions", columns+
		"ES 202612,10,50000,0,1\nBOND,1000,995,0,1\nACME,7,84,0,1\nNQ 202612,2,40000,0,1\nBOLT,200,4000,0,2\n")
	for _, logs := range []string{"second.fix", "first.fix second.fix --again"} {
		p.run("import executions --preset fix " + logs)
		p.expectTable("positions executions --partial", columns+
			"ES 202612,6,30000,4,2\nBOND,1000,995,0,1\nACME,7,84,0,1\nNQ 202612,2,40000,0,1\nBOLT,,,,\n"+
			"NOTE,1000,1005,0,1\nNQ 20261218,1,20001,0,1\n")
	}
	p.run("verify executions")
}
