//go:build unix

package compat

import (
	"encoding/csv"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// frozenExecutions has the logs of testdata/fix, and two streams with those of Monday and Tuesday.
const frozenExecutions = "4aa0460-executions"

// executions follows from those logs by the rules of 4aa0460, which a stream of that release keeps: a status, a trade
// capture report and a wrapped report give no record, and a symbol has no currency or settlement date.
const executions = `session,day,exec,ref,order,client,prior,account,sym,side,kind,flags,px,qty
VENUE>DESK,20261012,E1,,O1,C1,,A1,ACME,0,14,0,10.5,200
VENUE>DESK,20261012,E2,,O1,C1,,A1,ACME,0,12,0,10,100
VENUE>DESK,20261012,E3,,O1,C2,C1,A1,ACME,0,9,0,10.6,300
VENUE>DESK,20261012,E4,,O1,C2,,A1,ACME,0,12,0,10.2,50
VENUE>DESK,20261012,E5,E2,O1,C2,,A1,ACME,0,12,256,10,30
VENUE>DESK,20261012,E6,,O2,C3,,A1,BOLT B,0,12,0,20,10
VENUE>DESK,20261012,E6,,O3,C4,,A2,BOLT B,1,12,0,20,10
VENUE>DESK,20261012,E7,,O4,C5,,A1,ACME 202612 C 15,0,12,0,1.5,5
VENUE>DESK,20261012,E8,,O5,C6,,A2,EUR/USD,0,12,0,1.1,1000
VENUE>DESK,20261012,E9,,O6,C7,,A2,EUR/USD,0,12,0,1.2,500
VENUE>DESK,20261013,E2,,O7,C8,,A1,ACME,1,12,0,11,20
VENUE>DESK,20261013,E10,E4,O1,C2,,A1,ACME,0,12,512,10.2,50
VENUE>DESK,20261013,E11,E5,O1,C2,,A1,ACME,0,12,256,10,40
VENUE>DESK,20261013,E12,,O8,C9,,A2,ZZZ6-ZZH7,0,18,0,0,0
VENUE>DESK,20261013,E13,,O8,C9,,A2,ZZZ6,0,12,32,51,2
VENUE>DESK,20261013,E14,,O8,C9,,A2,ZZH7,1,12,32,50,2
VENUE>DESK,20261014,E15,,,C10,,0,XX0000000001,0,12,0,99,3
BROKER>DESK,20261013,E2,,O1,C11,,A2,ACME,0,12,0,12,6
BROKER>DESK,20261013,E3,,O1,C11,,A2,ACME,0,12,0,12,4
BROKER>DESK,20261013,E4,E3,O1,C11,,A2,ACME,0,12,512,12,4
`

// Of A1's purchases of ACME, 100 were corrected to 30 and then to 40, and 50 were busted. It sold 20 at a gain of 1.
const executionPositions = `account,sym,quantity,cost,realised
0,XX0000000001,3,297,0
A1,ACME,20,200,20
A1,BOLT B,10,200,0
A1,ACME 202612 C 15,5,7.5,0
A2,ACME,6,72,0
A2,BOLT B,-10,-200,0
A2,EUR/USD,1500,1700,0
A2,ZZZ6,2,102,0
A2,ZZH7,-2,-100,0
`

var trailingZeros = regexp.MustCompile(`\.0+\b|(\.\d*[1-9])0+\b`)

// expectTable compares the columns that want names, and ignores zeros at the end of decimals.
func (p program) expectTable(line, want string) {
	p.t.Helper()
	rows, err := csv.NewReader(strings.NewReader(p.run(line))).ReadAll()
	check(p.t, err)
	header, _, _ := strings.Cut(want, "\n")
	var table strings.Builder
	for _, row := range rows {
		var cells []string
		for name := range strings.SplitSeq(header, ",") {
			if i := slices.Index(rows[0], name); i >= 0 {
				cells = append(cells, trailingZeros.ReplaceAllString(row[i], "$1"))
			}
		}
		table.WriteString(strings.Join(cells, ",") + "\n")
	}
	if table.String() != want {
		p.t.Fatalf("%s: got\n%swant\n%s", line, &table, want)
	}
}

func TestFrozenExecutions(t *testing.T) {
	longtest.SlowSequential(t)
	p := unpack(t, frozenExecutions)
	p.expectTable("positions executions", executionPositions)

	// The stream has not read some messages, nor kept a forward apart. Its logs also give an option's multiplier,
	// which no amount confirms.
	p.write("worth.csv", "symbol,multiplier\nACME 202612 C 15,100\n*,1\n")
	const inMoney = "positions executions --instruments worth.csv"
	p.write("accept.rules", "accept 35=AE\naccept 35=n\naccept instruments\n")
	p.run("import executions monday.fix tuesday.fix --preset fix --again --rules accept.rules")
	p.expectTable("dump executions", executions)
	p.expectTable(inMoney, strings.Replace(executionPositions, "C 15,5,7.5,", "C 15,5,750,", 1))
	p.expectTable("lifecycle executions C2", "event,exec,client,qty\n"+
		"new,E1,C1,200\nexecute,E2,C1,40\nreplace,E3,C2,300\n")

	// The next log corrects a frozen fill, and adds to a frozen position.
	p.run("import executions wednesday.fix --preset fix")
	changes := strings.NewReplacer("C 15,5,7.5,", "C 15,4,600,", "USD,1500,1700,", "USD,1600,1830,")
	p.expectTable(inMoney, changes.Replace(executionPositions))
	p.run("verify executions")
}

// Importing a log again appends nothing, whether or not the stream recognizes the file.
func TestFrozenExecutionsCountOnce(t *testing.T) {
	longtest.SlowSequential(t)
	for name, flags := range map[string]string{
		"executions": " --preset fix",
		"mapped":     " --preset fix --map sym=55+48+15 --map session=49 --multileg summary",
	} {
		t.Run(name, func(t *testing.T) {
			p := unpack(t, frozenExecutions)
			before := p.run("dump " + name)
			p.write("both.fix", p.read("tuesday.fix")+p.read("monday.fix"))
			for _, logs := range []string{" monday.fix tuesday.fix", " monday.fix tuesday.fix --again", " both.fix"} {
				p.run("import " + name + logs + flags)
				p.expect("dump "+name, before)
			}

			// A cluster's copy of a stream has no list of imports.
			p = unpack(t, frozenExecutions)
			check(t, os.Remove(filepath.Join(p.dir, name, "imports.json")))
			url := "ledger://" + p.serve(".").wire + "/" + name
			p.run("import " + url + " monday.fix tuesday.fix" + flags)
			p.expect("dump "+url, before)
		})
	}
}

func TestFrozenMappedExecutions(t *testing.T) {
	longtest.Sequential(t)
	p := unpack(t, frozenExecutions)
	p.expectTable(`positions mapped --where session=="VENUE"&&account=="A2"`,
		"sym,quantity\nBOLT,-10\nEUR/USD EUR,1000\nEUR/USD USD,500\nZZZ6-ZZH7,2\n")
}
