package cli

import (
	"encoding/csv"
	"fmt"
	"maps"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
)

// picked returns some columns of a command's rows, with numbers in their shortest form and - for an empty cell.
func picked(t *testing.T, line, columns string) (rows []string) {
	t.Helper()
	if strings.HasPrefix(line, "orders ") || strings.Contains(line, "--state") { // withholds tests the exit code
		line += " --partial"
	}
	out, _ := succeeds(t, line)
	table, err := csv.NewReader(strings.NewReader(out)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range table[1:] {
		var cells []string
		for name := range strings.FieldsSeq(columns) {
			cell := row[slices.Index(table[0], name)]
			if n, isNumber := new(big.Rat).SetString(cell); isNumber {
				decimals, _ := n.FloatPrec()
				cell = n.FloatString(decimals)
			} else if cell == "" {
				cell = "-"
			}
			cells = append(cells, cell)
		}
		rows = append(rows, strings.Join(cells, " "))
	}
	return rows
}

func hasRows(t *testing.T, line, columns string, want ...string) {
	t.Helper()
	if got := picked(t, line, columns); !slices.Equal(got, want) {
		t.Errorf("%s: %s:\n got %q\nwant %q", line, columns, got, want)
	}
}

// appendText appends rows of CSV, which spaces separate.
func appendText(t *testing.T, streamAndFlags, rows string) {
	t.Helper()
	writeInput(t, "rows.csv", strings.Join(strings.Fields(rows), "\n")+"\n")
	succeeds(t, "append "+streamAndFlags+" rows.csv --defaults")
}

// orderMatrices follow cases of FIX's order state change matrices. A step has the tags of a report, and then the
// status, OrderQty, CumQty and LeavesQty after it. A # stands for the number of the case.
var orderMatrices = map[string][]string{
	"filled": {"150=A|37=NONE: pending 100 0 100", "150=0: open 100 0 100", "150=F|32=20: partial 100 20 80",
		"150=F|32=80: filled 100 100 0"},
	"rejected":          {"150=8|37=NONE: rejected 100 0 0"},
	"rejected by venue": {"150=0: open 100 0 100", "150=8: rejected 100 0 0"},
	"duplicate ClOrdID": {"150=0: open 100 0 100", "150=F|32=10: partial 100 10 90", "150=8: partial 100 10 90"},
	"fill during a cancel": {"150=0: open 100 0 100", "150=6|11=Y#|41=X#: open 100 0 100",
		"150=F|32=60: partial 100 60 40", "150=4|11=Y#|41=X#: cancelled 100 60 0"},
	"raised after the last fill": {"150=0: open 100 0 100", "150=F|32=100: filled 100 100 0",
		"150=E|11=Y#|41=X#|38=120: filled 100 100 0", "150=5|37=P#|11=Y#|41=X#|38=120: partial 120 100 20",
		"150=F|37=P#|11=Y#|32=20: filled 120 120 0"},
	"lowered to CumQty": {"150=0: open 100 0 100", "150=F|32=70: partial 100 70 30",
		"150=5|11=Y#|41=X#|38=70: filled 70 70 0"},
	"replacement refused": {"150=0: open 100 0 100", "150=8|11=Y#|41=X#|38=5: open 100 0 100"},
	"restated":            {"150=0: open 100 0 100", "150=D|38=90: open 90 0 90", "150=F|32=90: filled 90 90 0"},
	"bust and correction": {"150=0: open 100 0 100", "150=F|32=10: partial 100 10 90", "150=F|32=90: filled 100 100 0",
		"150=H|19=E#.1: partial 100 90 10", "150=G|19=E#.2|32=95: partial 100 95 5"},
	"bust after a cancel": {"150=0: open 100 0 100", "150=F|32=50: partial 100 50 50", "150=4: cancelled 100 50 0",
		"150=H|19=E#.1: cancelled 100 0 0", "150=F|39=4|32=40: cancelled 100 40 0"},
	"good till cancel": {"150=0: open 100 0 100", "150=F|32=20: partial 100 20 80", "150=3: expired 100 20 0",
		"150=D|75=20261013: partial 100 20 80", "150=F|32=10|75=20261013: partial 100 30 70"},
	"duplicate before a fill (F.1.b)": {"150=0: open 100 0 100", "150=8|39=0|151=100: open 100 0 100",
		"150=F|32=10: partial 100 10 90", "150=8|39=1|151=90|75=20261013: partial 100 10 90"},
	"good till cancel overnight (H.1.c)": {"150=0|59=1: open 100 0 100", "150=F|32=20: partial 100 20 80",
		"150=3|39=3|151=80: partial 100 20 80", "150=D|75=20261013: partial 100 20 80",
		"150=4|11=Y#|41=X#|75=20261013: cancelled 100 20 0"},
	"accepted each morning": {"150=0: open 100 0 100", "150=3|39=3|151=100: expired 100 0 0",
		"150=0|75=20261013: open 100 0 100", "150=C|39=C|151=100|75=20261013: expired 100 0 0"},
	"cancelled with a fill": {"150=0: open 100 0 100", "150=F|39=4|32=30|151=0: cancelled 100 30 0"},
	"restated as cancelled": {"150=0: open 100 0 100", "150=D|39=4|151=0: cancelled 100 0 0"},
	"lasting, and done without a rest": {"150=0|59=1: open 100 0 100", "150=I|39=3|151=0: open 100 0 100",
		"150=3|39=3|151=0: open 100 0 100"},
	"good till today":              {"150=0|59=6|432=20261012: open 100 0 100", "150=3|39=3|151=100: expired 100 0 0"},
	"spread cancelled in a status": {"150=0|442=3: open 100 0 100", "150=I|442=3|39=4|151=0: cancelled 100 0 0"},
	"spread filled without legs":   {"150=0|442=3: open 100 0 100", "150=F|442=3|39=2|32=100: filled 100 100 0"},
	"filled during a request": {"150=0: open 100 0 100", "150=6|39=6|11=Y#|41=X#|14=30|151=70: partial 100 30 70",
		"150=8|39=2|11=Y#|41=X#: filled 100 100 0"},
	"not found": {"150=0: open 100 0 100", "150=I|39=8|37=NONE: unknown 100 0 -"},
	"stock split": {"150=0|44=8: open 100 0 100", "150=F|32=20: partial 100 20 80",
		"150=D|75=20261013|38=200|44=4: unknown 200 20 -"},
	"no start": {"150=F|32=20: unknown - 20 -", "150=5|11=Y#|41=X#: unknown 100 20 -",
		"150=4|11=Y#: cancelled 100 20 0"},
}

func TestOrdersFollowTheFIXMatrices(t *testing.T) {
	t.Chdir(t.TempDir())
	const steps = 5
	at := func(step int) time.Time { return time.Date(2026, 10, 12, 15, step, 0, 0, time.UTC) }
	var logs [steps]string
	var want [steps][]string
	for n, name := range slices.Sorted(maps.Keys(orderMatrices)) {
		var state string
		for step := range steps {
			if step < len(orderMatrices[name]) {
				var tags string
				tags, state, _ = strings.Cut(orderMatrices[name][step], ": ")
				for usual := range strings.FieldsSeq("37=O# 11=X# 38=100 75=20261012 55=S# 54=1 31=10") {
					if !strings.Contains(tags, "|"+usual[:3]) {
						tags += "|" + usual
					}
				}
				body := fmt.Sprintf("35=8|49=V|56=D|34=%d|52=%s|60=%[2]s|17=E#.%d|%s|", step*100+n+1,
					fixlog.Stamp(at(step).Add(time.Duration(n)*time.Second)), step, tags)
				logs[step] += fixlog.Message("FIX.4.4", strings.ReplaceAll(body, "#", strconv.Itoa(n))) + "\n"
			}
			want[step] = append(want[step], state)
		}
	}
	for i, layout := range []string{"", "", "--partitions 3 --key sym"}[:longtest.Pick(1, 3, 3)] {
		s := fmt.Sprint("s", i)
		succeeds(t, "create "+s+" --shape execution --capacity 16 --durability os "+layout)
		writeInput(t, "a.log", strings.ReplaceAll(strings.Join(logs[:], ""), "|", "\x01"))
		succeeds(t, "import "+s+" a.log -p fix")
		for step := range steps {
			hasRows(t, "orders "+s+" --until "+at(step+1).Format(time.RFC3339), "status qty filled open", want[step]...)
		}
		slices.Reverse(logs[:])
	}
}

func TestFiltersSelectWholeOrders(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create s --shape execution --capacity 64 --durability os")
	appendText(t, "s", `ts,kind,exec,order,client,prior,account,px,qty,session,flags
		1s,new,E1,O1,C1,,1,10,100,1,0 2s,execute,E2,O1,C1,,0,9,30,1,0 3s,replace,E3,O2,C2,C1,0,11,80,1,0
		4s,pending,E4,,C3,,2,10,50,1,0 5s,execute,E5,O3,,,2,10,20,1,0 6s,cancel,E6,O3,C3,,0,0,0,1,0
		7s,execute,E7,O2,C2,,0,11,10,1,0 8s,execute,E8,O4,C4,,1,11,10,1,0`)
	first, second, third := "O2 C2 40 9.5 partial", "O3 C3 20 10 cancelled", "O4 C4 10 11 unknown"
	for flags, want := range map[string][]string{
		"": {first, second, third}, "--open": {first, third}, "-n 2": {first, second}, `--where client=="C1"`: {first},
		"--where account!=1": {second}, "--where qty>60": {first}, `--where kind=="cancel"&&account==2`: {second},
		"--since 7s": {first, third}, "--from 6": {first, third}, "--to 2": {"O1 C1 30 9 partial"}, "--where seq<0": nil,
	} {
		hasRows(t, "orders s "+flags, "order client filled avg_px status", want...)
	}
	hasRows(t, "orders s --raw-values", "entry_ts first_fill_ts last_ts", "1000000000 2000000000 7000000000",
		"4000000000 5000000000 6000000000", "- 8000000000 8000000000")
	hasRows(t, "lifecycle s C1 --state", "order open events", "O2 40 0 1 2 3")
	withholds(t, "orders s --open", "start missing")
	failsWith(t, "orders s --memory 1KiB", "memory")

	appendText(t, "s", `ts,kind,exec,order,prior,px,qty,session,flags 10s,new,E1,O9,,5,7,2,0 10s,new,E1,O9,,5,7,3,0
		11s,execute,E2,O9,,5,7,2,0 11s,memo,E2,O9,E2,5,7,3,2048`)
	hasRows(t, "orders s --since 10s", "status note", "filled -", "filled copied fills")
}

func TestOrdersWithFillsApart(t *testing.T) {
	t.Chdir(t.TempDir())
	succeeds(t, "create o --capacity 4 --field order_id:u32 --field kind:u8 --field price:i32:2 --field size:i32")
	succeeds(t, "create f --capacity 2 --field order_id:u32 --field price:i32:3 --field size:i32:1")
	appendText(t, "o --learn order_id", `ts,order_id,kind,price,size
		2s,A,limit,10,5 3s,B,ioc,10,5 4s,C,limit,10,5 6s,C,replace,11,2`)
	appendText(t, "f --learn order_id", "ts,order_id,price,size 1s,B,9.999,1.5 5s,C,10,4 7s,A,10,5 8s,Z,1,1")
	hasRows(t, "orders o f", "order qty filled open avg_px status", "A 5 5 0 10 filled", "B 5 1.5 0 9.999 cancelled",
		"C 6 4 2 10 partial")
	notesThat(t, "orders o f", "lacks: 1")
	hasRows(t, "orders o -n 1", "filled open status note", "- - unknown fills missing")
	failsWith(t, "orders o f --to 2", "--until")
	succeeds(t, "retain f --keep-records 1")
	failsWith(t, "orders o f", "--partial")
	hasRows(t, "orders o f --partial --where price==11", "status note", "unknown records dropped")
}

func TestOpenOrdersAreTheBook(t *testing.T) {
	for seed := range uint64(longtest.Pick(1, 8, 100)) {
		t.Chdir(t.TempDir())
		random := rand.New(rand.NewPCG(seed, 0))
		succeeds(t, "create s --shape mbo --capacity 64 --durability os"+[]string{"", " --partitions 2 --key sym"}[seed%2])
		rows := "ts,kind,sym,venue,order,prior,px,qty"
		kinds := strings.Fields("limit limit limit execute execute reduce cancel replace print 128")
		for ts := range 300 {
			kind, order, prior := kinds[random.IntN(len(kinds))], 1+random.IntN(6), 0
			if kind == "replace" && ts%2 == 0 {
				order, prior = 100+ts, order
			} else if random.IntN(60) == 0 {
				kind = "clear"
			}
			rows += fmt.Sprintf(" %dns,%s,%d,%d,%d,%d,%d,%d", ts, kind, 1+random.IntN(2), random.IntN(2), order, prior,
				ts+1, 1+random.IntN(9))
		}
		appendText(t, "s", rows)
		for _, flags := range []string{"", "--until 100ns", "--until 200ns --where sym==1"} {
			got, want := picked(t, "orders s --open "+flags, "sym px open"),
				picked(t, "book s --partial --levels 0 "+flags, "sym bid_px bid_qty")
			want = slices.DeleteFunc(want, func(row string) bool { return strings.HasSuffix(row, "- -") })
			got = slices.DeleteFunc(got, func(row string) bool { return strings.HasSuffix(row, " -") }) // unknown
			slices.Sort(got)
			if slices.Sort(want); len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("seed %d, %s:\n got %q\nwant %q", seed, flags, got, want)
			}
		}
	}
}
