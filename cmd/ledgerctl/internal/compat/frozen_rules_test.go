//go:build unix

package compat

import (
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
)

// frozenRules has streams that remember how they read FIX: those of frozenExecutions, ruled with first.fix and
// senders.rules of testdata/fix/rules, and slices with slices.fix.
const frozenRules = "c68f28e3-rules"

const ruledColumns = "session,day,exec,ref,prior,account,sym,side,kind,flags,px,qty\n"

// NIGHT's day begins in the evening, and its symbol is tag 48. DUAL has two listings, BOND is quoted in percent, BACKUP
// sends a copy, and SPARE counts as VENUE.
const firstLog = `NIGHT>DESK,20261013,N1,,,A1,ESZ6,0,12,0,5000,10
VENUE>DESK,20261013,V1,,,A1,DUAL,0,12,0,13,100
VENUE>DESK,20261013,V2,,,A1,DUAL USD,0,12,0,10,200
VENUE>DESK,20261013,V3,,,A2,BOND,0,12,0,0.995,1000
VENUE>DESK,20261013,V4,,,A2,ACME,0,12,0,12,7
BACKUP>DESK,20261013,V4,,V4,A2,ACME,0,18,2048,12,7
VENUE>DESK,20261013,V5,,,A2,ACME,0,12,0,11,3
`

// Without the stream's memory, N2 would be a sale of ES on the 13th, V6 would be DUAL, and V8 would be SPARE's.
const secondLog = `NIGHT>DESK,20261014,N2,CumQty: 4,,A1,ESZ6,1,12,0,5001,4
VENUE>DESK,20261014,V6,CumQty: 50,,A1,DUAL USD,0,12,0,10,50
VENUE>DESK,20261014,V7,CumQty: 1000,,A2,BOND,0,12,0,1.005,1000
VENUE>DESK,20261014,V8,V4,,A2,ACME,0,12,512,12,7
`

func TestFrozenRules(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenRules)
	p.expectFailure("import ruled second.fix --preset fix --map sym=55", "map sym=48")
	p.run("import ruled first.fix --preset fix --again")
	p.expectTable("dump ruled", ruledColumns+firstLog)
	p.run("import ruled second.fix --preset fix")
	p.expectTable("dump ruled", ruledColumns+firstLog+secondLog)
	p.expectTable("positions ruled", "account,sym,quantity,cost,realised\n"+
		"A1,ESZ6,6,30000,4\nA1,DUAL,100,1300,0\nA1,DUAL USD,250,2500,0\nA2,BOND,2000,2000,0\nA2,ACME,3,33,0\n")
	p.run("verify ruled")
}

// That release took three equal slices with one ExecID for one fill.
func TestFrozenEqualSlices(t *testing.T) {
	longtest.SlowSequential(t)
	const fill = "35=8|34=9|49=VENUE|56=DESK|52=20261013-15:00:00|1=A1|37=O2|54=1|150=F|32=100|31=99.5|"
	p := unpack(t, frozenRules)
	p.expectTable("dump slices", "exec,order,px,qty\nE1,O1,10,100\n")
	p.write("first-slice.fix", strings.SplitAfter(p.read("slices.fix"), "\n")[0])
	p.run("import slices first-slice.fix --preset fix")
	p.expectTable("positions slices", "sym,quantity\nACME,100\n")
	for range 2 {
		p.run("import slices slices.fix --preset fix --again")
		p.expectTable("positions slices", "sym,quantity,trades\nACME,300,3\n")
	}

	// The stream keeps its names and its undivided prices, whose cost is in money all the same.
	p.write("optional.fix", fixlog.Message("FIX.4.4", fill+"17=B1|55=BOND|167=CORP|381=99.5")+
		fixlog.Message("FIX.4.4", fill+"17=F1|55=ES|200=202612")+fixlog.Message("FIX.4.4", fill+"17=F2|55=ES|541=20261218"))
	p.run("import slices optional.fix --preset fix")
	p.expectTable("positions slices", "sym,cost\nACME,3000\nBOND,99.5\nES 202612,9950\nES 20261218,9950\n")
}

// Unlike in executionPositions, a trade capture report and a wrapped report add 20 ACME, the forward has its own
// symbol, and a party owns the fill without an account.
const secondReadingPositions = `account,sym,quantity,cost,realised
A1,ACME,40,400,20
A1,BOLT B,10,200,0
A1,ACME 202612 C 15,5,7.5,0
A2,ACME,6,72,0
A2,BOLT B,-10,-200,0
A2,EUR/USD,1000,1100,0
A2,EUR/USD 20261116 USD,500,600,0
A2,ZZZ6,2,102,0
A2,ZZH7,-2,-100,0
A3,XX0000000001,3,297,0
`

func TestFrozenSecondReading(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenRules)
	p.expectTable("positions executions", secondReadingPositions)
	p.write("both.fix", p.read("tuesday.fix")+p.read("monday.fix"))
	for _, name := range []string{"executions", "mapped"} { // mapped remembers its --map and --multileg
		before := p.run("dump " + name)
		for _, logs := range []string{" monday.fix tuesday.fix --again", " both.fix"} {
			p.run("import " + name + logs + " --preset fix")
			p.expect("dump "+name, before)
		}
		p.run("import " + name + " wednesday.fix --preset fix")
	}
	changes := strings.NewReplacer("C 15,5,7.5,", "C 15,4,600,", "USD,500,600,", "USD,600,730,")
	// Wednesday's fill of the option states a multiplier that no amount confirms.
	p.write("worth.csv", "symbol,multiplier\nACME 202612 C 15,100\n*,1\n")
	p.expectTable("positions executions --instruments worth.csv", changes.Replace(secondReadingPositions))
	p.expectTable(`positions mapped --where session=="VENUE"&&account=="A2"`,
		"sym,quantity\nBOLT,-10\nEUR/USD EUR,1000\nEUR/USD USD,600\nZZZ6-ZZH7,2\n")
}
