//go:build unix

package compat

import (
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// Bit 22 marks bob's report of alice's trade. The amounts confirm the multiplier of ES, and deny that of ZC.
func TestFrozenWorth(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, "d7064b245-worth")
	p.run("import executions first.fix --again")
	p.expectTable("dump executions", "account,flags\nalice,0\nbob,4194304\nalice,0\nalice,0\n")
	p.expectTable(`query executions --select sum(qty) --where sym=="TWO"`, "sum(qty)\n100\n")
	p.expectTable("positions executions --partial",
		"account,sym,quantity,cost\nalice,TWO,100,1000\nalice,ES,2,1000\nalice,ZC,2,\nbob,TWO,-100,-1000\n")
}

// The first file of each stream needed a flag. The next day's file needs none.
func TestFrozenAnswers(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, "d7064b245-answers")
	nextDay := strings.NewReplacer("10-12", "10-13", ",11\n", ",12\n")
	for name, want := range map[string]string{
		"events":   "order,qty\n11,2\n12,2\n",
		"accepted": "qty\n100\n100\n",
		"fee":      "qty\n99.9\n99.9\n",
		"rebate":   "qty\n99.9\n99.9\n",
		"spare":    "ask_px,thing\n2,x\n2,x\n3,y\n2,x\n2,x\n3,y\n",
	} {
		p.write("next.csv", nextDay.Replace(p.read(name+".csv")))
		p.run("import " + name + " " + name + ".csv")
		p.run("import " + name + " next.csv")
		p.expectTable("dump "+name, want)
	}
}
