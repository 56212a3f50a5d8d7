package importer_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// smallSite has an empty stream of executions that is cheap to create.
func smallSite(t *testing.T) site {
	s := site{T: t, root: t.TempDir()}
	c := store.Config{Schema: shapes.ExecutionSchema(), Capacity: 64, Durability: stream.Os}
	s.with(direct, func(db *store.Store) { must(0, db.Create(t.Context(), "s", c)) })
	return s
}

func (s site) rules(text string) importer.Options {
	return importer.Options{Rules: put(s.TempDir(), "fix.rules", []byte(text))}
}

// load imports logs, and returns the notes.
func (s site) load(r route, o importer.Options, logs ...string) string {
	s.Helper()
	_, notes, err := s.importLogs(r, o, logs...)
	if err != nil {
		s.Fatal(err)
	}
	return notes
}

// storedFills returns a query that books what an import has stored, also where the orders' totals disagree.
func storedFills(v *stream.Snapshot) *query.Query {
	q := query.From(v)
	q.Environment().ChecksFills = true
	return q
}

// holdsPositions compares the account, symbol, quantity and cost of each position, sorted.
func (s site) holdsPositions(want string) {
	s.Helper()
	var got []string
	dir := filepath.Join(s.root, "s")
	reader, d := must(stream.OpenReader(dir)), must(dictionarytest.Open(dir))
	defer reader.Close()
	snapshot := must(reader.Snapshot())
	defer snapshot.Close()
	for _, p := range must(storedFills(snapshot).Positions(s.Context(), query.PositionOptions{})) {
		account, _ := d.Text("account", p.Account)
		sym, _ := d.Text("sym", p.Instrument)
		quantity, cost := schema.TrimZeros(p.Quantity.String()), schema.TrimZeros(p.Cost.String())
		got = append(got, strings.Join([]string{account, sym, quantity, cost}, ","))
	}
	slices.Sort(got)
	if strings.Join(got, ";") != want {
		s.Errorf("positions %q, want %q\n%q", got, want, s.columns("session kind flags exec ref prior sym"))
	}
}

// wrapped puts each message of a log into one of the type n.
func wrapped(log string) (outer string) {
	for line := range strings.Lines(log) {
		data := "<RTRF>" + strings.TrimSpace(line) + "</RTRF>"
		outer += fixlog.Message("FIX.4.2", fmt.Sprintf("35=n|49=V|56=COPY|212=%d|213=%s", len(data), data)) + "\n"
	}
	return outer
}

const (
	capture  = "35=AE|150=|17=|11=|"
	twoSides = capture + "37=|571=R1|552=2|"
	noon     = "60=20261012-12:00:00|"
	twoLegs  = "555=2|600=A|624=1|637=2|687=3|600=B|624=2|637=4|687=3"
	longID   = "0x0000000000000000000000000000000000000000000000000000000000000007"
	oneFill  = ",ACME,100,1000"
	twoFills = ",ACME,200,2000"
)

// A habit is a log with its positions.
type habit struct {
	name, log, want string
	rules           string
	advised         bool // it needs the rule that a note or an error prints
	ordered         bool // the names or the result depend on the order of the messages
}

var senderHabits = []habit{
	{name: "wrapped", log: wrapped(reports("", "")) + reports(""), want: twoFills},
	{name: "wrapped with a long delimiter", log: strings.ReplaceAll(wrapped(reports("", "")), "\x01", "^A"),
		want: twoFills},
	{name: "captured twice", log: reports(capture+"1003=T|571=R1", capture+"1003=T|571=R2"), want: oneFill},
	{name: "capture replaced", want: ",ACME,7,70", log: reports(capture+"1003=T|571=R1",
		capture+"571=R2|572=R1|487=2|32=5", capture+"571=R3|572=R2|487=2|32=7")},
	{name: "capture replaced under its ID", want: ",ACME,7,70",
		log: reports(capture+"1003=T", capture+"1003=T|487=2|32=5", capture+"1003=T|487=2|32=7")},
	{name: "alleged", log: reports(capture+"571=R1|856=1", capture+"571=R2|939=1", capture+"571=R3"), want: oneFill},
	{name: "two accounts", log: reports(twoSides + "54=1|1=A|54=2|1=B"), want: "A,ACME,100,1000;B,ACME,-100,-1000"},
	{name: "two sides cancelled", want: oneFill,
		log: reports(twoSides+"54=1|1=A|54=2|1=B", capture+"571=R2|572=R1|487=1|54=|55=|37=|31=|32=", "")},
	{name: "two sides cancelled, of which one is a copy", want: oneFill, log: reports("1=A",
		"35=AE|17=E1|37=|552=2|54=1|1=A|54=2|1=B", capture+"571=R2|572=E1|487=1|54=|55=|37=|31=|32=", "37=P")},
	{name: "a cancel of one order's ID", want: oneFill,
		log: reports(capture+"571=1", capture+"571=1|37=P|54=2", capture+"571=2|572=1|487=1|37=P|54=")},
	{name: "a counterparty", log: reports(twoSides + "54=2|448=X|452=17|54=1|1=A"), want: "A" + oneFill},
	{name: "unclear sides", log: reports(twoSides + "54=1|448=X|452=1|54=2|448=Y|452=1"), want: oneFill, advised: true},
	{name: "both types", log: reports("", "35=AE|17=E1|571=R1|37=|56=POST"), want: oneFill},
	{name: "both types without a common ID", log: reports("", capture+"571=R1", capture+"571=R2"), want: twoFills},
	{name: "a cancel of the copy", want: oneFill,
		log: reports("", "", "35=AE|17=E1|571=R1|56=POST", capture+"571=R2|572=R1|487=1|56=POST")},
	{name: "a private type", log: reports("", "", "35=UCC|20=1|19=E1"), want: oneFill, advised: true},

	{name: "put and call", log: reports("200=202612|202=5|461=OCASPS", "200=202612|202=5|461=OPASPS"),
		want: ",ACME 202612 C 5,100,1000;,ACME 202612 P 5,100,1000"},
	{name: "put and call under one name", log: reports("461=OCASPS", "461=OPASPS", "201=1"), ordered: true,
		want: ",ACME 0,100,1000;" + twoFills},
	{name: "a short forward", log: reports("55=EURUSD|64=20261014", "55=EURUSD|64=20261021"),
		want: ",EURUSD 20261021,100,1000;,EURUSD,100,1000"},
	{name: "a forward corrected late", want: ",EUR/USD 20261021,5,50",
		log: reports("55=EUR/USD|64=20261021", "55=EUR/USD|64=20261021|150=G|19=E1|32=5|52=20261019-10:00:00")},
	{name: "later busts without the terms", want: oneFill, ordered: true, log: reports("15=CAD", "15=USD",
		"55=ES|200=202612", "150=H|19=E2|52=20261013-10:00:00", "55=ES|150=H|19=E3|52=20261013-10:00:00")},
	{name: "a product group", log: reports("55=ES|107=ESZ6", "55=ES|107=ESH7"), want: ",ESH7,100,1000;,ESZ6,100,1000"},
	{name: "listings", log: reports("15=CAD", "15=USD", "15=CAD|207=XTSE"), want: ",ACME USD,100,1000;" + twoFills,
		ordered: true},
	{name: "multipliers", log: reports("231=100", "231=10", "231=100.0"), want: ",ACME 10,100,1000;" + twoFills,
		ordered: true},
	{name: "one security", log: reports("22=4|48=US1|207=XNYS", "22=4|48=US1|207=XNAS|64=20261014"), want: twoFills},
	{name: "exchanges", log: reports("207=XNYS", "207=XNAS"), want: twoFills, advised: true},
	{name: "currencies", want: ",EUR/USD 20261116,100,1000;,EUR/USD USD,100,1000;,EUR/USD,200,2000", log: reports(
		"55=EUR/USD|64=20261014", "55=EUR/USD|64=20261015|15=EUR", "55=EUR/USD|64=20261116", "55=EUR/USD|15=USD")},
	{name: "legs in one report", want: ",A,3,6;,B,-3,-12",
		log: reports("31=|32=|555=2|600=A|624=1|637=2|1418=3|600=B|624=2|637=4|1418=3")},
	{name: "parties", log: reports("448=T|452=11|448=A|452=24", "109=B"), want: "A" + oneFill + ";B" + oneFill},
	{name: "subaccounts", log: reports("1=X|448=A|452=24", "1=X|448=B|452=24"), advised: true,
		want: "X A" + oneFill + ";X B" + oneFill},

	{name: "status only", log: reports("20=3|150=1|14=100", "20=3|150=2|14=200", "20=3|150=2|14=200"), want: twoFills,
		ordered: true},
	{name: "status of a known fill", log: reports("14=100", "150=I|14=100"), want: oneFill},
	{name: "status beside fills", log: reports("14=100", "150=I|14=200"), want: twoFills, rules: "read status",
		ordered: true},
	{name: "a group of fills", want: ",ACME,3,50", log: reports("150=I|1362=1|1363=F1|1364=10|1365=1",
		"150=I|1362=2|1363=F1|1364=10|1365=1|1363=F2|1364=20|1365=2")},
	{name: "an average price", log: reports("17=|31=|6=10|14=100"), want: oneFill},
	{name: "a price elsewhere", log: reports("31=|44=10"), want: oneFill, advised: true},
	{name: "the order's amount", log: reports("32=0|14=0|38=100|39=2"), want: oneFill},
	{name: "a bond", log: reports("423=1|31=99.5"), want: ",ACME,100,99.5"},
	{name: "a short reference", log: reports("17=7:TN01", "17=7:TN02", "150=H|19=TN01"), want: oneFill},

	{name: "stopped", log: reports("39=7|14=100", "39=1|14=100", "39=7|14=200", "39=2|14=200"), want: twoFills},
	{name: "confirmed", log: reports("14=100", "14=100", "14=200", "14=200"), want: twoFills, rules: "confirms-fills",
		ordered: true},
	{name: "failover", want: oneFill, log: reports(noon, noon, noon, noon+"49=W|17=E1|97=Y", noon+"49=W|17=E2|97=Y",
		"49=W|150=H|19=E1", "49=W|150=H|19=E3")},
	{name: "failover with daily IDs", want: ",ACME,7,70", log: reports("49=W|32=7|60=20261009-12:00:00", noon+"17=E1",
		noon+"49=W|17=E1", "49=W|150=H|19=E1")},
	{name: "failover with daily IDs and no copy", want: ",ACME,7,70", log: reports("49=W|32=7|60=20261009-12:00:00",
		noon+"17=E1", "49=W|150=H|19=E1")},
	{name: "a second session", log: reports("", "49=W|17=E1"), want: oneFill, advised: true},
	{name: "a router", log: reports("", "49=D|56=K|37=P", "", "49=D|56=K|37=P"), want: twoFills},
	{name: "after a weekend", log: reports("52=20261009-15:00:00", "17=E1|97=Y"), want: oneFill},
	{name: "a new TransactTime", log: reports(noon, "17=E1|97=Y|60=20261013-08:00:00"), want: oneFill, advised: true,
		ordered: true},
	{name: "equal slices", log: reports(noon+"17=O|14=100", noon+"17=O|14=200", noon+"17=O|14=300"),
		want: ",ACME,300,3000", rules: "shared-ids"},
	{name: "equal slices at other times", want: twoFills,
		log: reports(noon, "17=E1|60=20261012-12:00:01", "17=E1|"+noon)},
	{name: "slices at other prices", log: reports("14=100", "17=E1|14=200|31=11"), want: ",ACME,200,2100", ordered: true},
	{name: "one ExecID for two client orders", log: reports("", "17=E1|11=D"), want: twoFills},
	{name: "one ExecID for two accounts", log: reports("1=A", "17=E1|1=B"), want: "A" + oneFill + ";B" + oneFill},
	{name: "a bust of one slice", want: oneFill, rules: "shared-ids",
		log: reports("14=100", "17=E1|14=107|32=7|31=12", "17=E1|14=207|31=9",
			"150=H|19=E1|32=7|31=12", "150=H|19=E1|31=9")},
	{name: "a resend that is built again", log: reports(noon, "17=E1|97=Y|11=D|60=20261012-12:05:00"), want: oneFill},
	{name: "a repeat with a new time", log: reports(noon, "17=E1|60=20261012-12:05:00"), want: oneFill, advised: true},
	{name: "daily IDs", log: reports("52=20261009-15:00:00", "17=E1|97=Y"), want: twoFills, rules: "daily-ids"},
	{name: "two brokers", log: reports(noon, noon+"49=W|17=E1|11=D"), want: twoFills},
	{name: "two brokers without ClOrdIDs", log: reports(noon+"11=", noon+"49=W|17=E1|11="), want: twoFills,
		advised: true},
	{name: "a second venue that captures", log: reports(noon, noon+"35=AE|150=|17=|37=|49=W|571=R|11=D"), want: twoFills},
	{name: "inventory", log: reports(noon, "49=D|56=K|37=P|11=K|60=20261012-18:00:00"), want: twoFills},
	{name: "a backup that has only some fills", want: ",ACME,300,3000", advised: true,
		log: reports("", "", "49=W|17=E2", "49=W|17=E9")},
	{name: "another OrderID", log: reports("", "17=E1|37=P"), want: oneFill, advised: true},
	{name: "a price that only one fill lacks", log: reports("31=|44=10", "44=11"), want: twoFills, advised: true},
	{name: "a quantity that only one fill lacks", log: reports("32=|38=100|39=2|37=P", "38=500"), want: twoFills,
		advised: true},
	{name: "CumQty of each fill alone", want: twoFills, rules: "confirms-fills", ordered: true,
		log: reports("14=100|38=200|39=1|151=100", "14=100|38=200|39=2|151=0")},
	{name: "long IDs", want: oneFill, advised: true, log: reports("17="+longID+"1|37="+longID, "17="+longID+"2",
		"150=H|19="+longID+"2")},
	{name: "a bust of a missing fill", want: oneFill, log: reports("", "150=H|19=E1|32=7|31=12|52=20261013-10:00:00")},
	{name: "a late bust without values", want: oneFill,
		log: reports("", "", "150=H|19=E1|32=0|31=0|52=20261013-10:00:00")},
	{name: "a late bust of a corrected fill", want: oneFill,
		log: reports("", "", "150=G|19=E1|32=7|31=12", "150=H|19=E1|32=7|31=12|52=20261013-10:00:00")},
	{name: "a late correction of both values", want: ",ACME,7,84",
		log: reports("", "150=G|19=E1|32=7|31=12|52=20261013-10:00:00")},

	{name: "a description of a share", log: reports("107=M1 LTD", "107=ACME Z6|167=CS", ""), want: ",ACME,300,3000"},
	{name: "a future with optional tags", want: ",ES 202612,400,4000;,ES 20261211,100,1000", ordered: true,
		log: reports("55=ES|200=202612", "55=ES|200=202612|205=18", "55=ES|541=20261218", "55=ES|107=ESZ6",
			"55=ES|200=202612|205=11")},
	{name: "a month and a day that differ", log: reports("55=CL|200=202612", "55=CL|541=20261219"), advised: true,
		want: ",CL 202612,100,1000;,CL 20261219,100,1000"},
	{name: "a share and its future", log: reports("", "200=202612"), want: ",ACME 202612,100,1000;" + oneFill},
	{name: "a bond without a PriceType", want: ",ACME,300,298.5", ordered: true,
		log: reports("167=CORP|31=99.5|381=99.5", "167=CORP|31=99.5|541=20310615", "31=99.5|381=99.50")},
	{name: "a bond with a price per unit", log: reports("167=CORP|381=1000"), want: oneFill},
	{name: "a share in pence", log: reports("167=CS|381=10"), want: oneFill},
	{name: "a future on a bond", log: reports("167=FUT|460=6"), want: oneFill},
	{name: "legs beside a LastQty of 0", log: reports("31=0|32=0|"+twoLegs, "150=0|31=0|32=0|"+twoLegs),
		want: ",A,3,6;,B,-3,-12"},
	{name: "captured legs",
		log: reports(capture + "571=R|31=0|32=0|" + twoLegs + "|552=1|54=1"), want: ",A,3,6;,B,-3,-12"},
	{name: "captured legs of both sides", want: "X,A,3,6;X,B,-3,-12;Y,A,-3,-6;Y,B,3,12",
		log: reports(capture + "571=R|31=0|32=0|" + twoLegs + "|552=2|54=1|1=X|54=2|1=Y")},
	{name: "a second currency without a slash", log: reports("55=EURUSD|15=USD"), want: ",EURUSD USD,100,1000"},

	{name: "a local day", rules: "day-starts 17:00 America/New_York", want: twoFills,
		log: reports("60=20261012-20:59:59", "17=E1|60=20261012-21:00:00", "17=E1|60=20261013-01:00:00")},
}

var printedRule = regexp.MustCompile(`--rules: ("[^"]+")`)

// Each log gives its positions in one import, in one for each message, and in the reverse order.
func TestFIXSenders(t *testing.T) {
	for _, c := range senderHabits {
		t.Run(c.name, func(t *testing.T) {
			longtest.OneIn(t, 14)
			s := smallSite(t)
			if c.advised {
				_, notes, err := s.importLogs(direct, importer.Options{DryRun: true}, c.log)
				rule := printedRule.FindStringSubmatch(fmt.Sprint(notes, err))
				if rule == nil {
					t.Fatalf("no rule in %q, %v", notes, err)
				}
				c.rules = rule[1]
			}
			lines := slices.Collect(strings.Lines(c.log))
			ways := [][]string{{c.log}, lines}
			if !c.ordered {
				ways = append(ways, slices.Clone(lines))
				slices.Reverse(ways[2])
			}
			for i, logs := range ways[:longtest.Short(1, len(ways))] {
				if i > 0 {
					s = smallSite(t)
				}
				for _, log := range append(logs, "\n"+c.log) {
					s.load(direct, s.rules(c.rules), log)
				}
				s.holdsPositions(c.want)
			}
		})
	}
}

// Equal fills of several days come in up to three ways each, shuffled and cut into imports.
func TestFIXCopiesCountOnce(t *testing.T) {
	for seed := range longtest.Pick[uint64](1, 4, 80) {
		random := rand.New(rand.NewPCG(seed+34, 68)) // with 34, an equal fill of the order takes a fill's capture
		var lines []string
		for n := range 40 {
			fill := fmt.Sprintf("60=2026101%d-12:00:%02d|37=O%d|", n%4, n, random.IntN(3))
			id := fmt.Sprint("17=X", n)
			lines = append(lines, reports(fill+id))
			captured := []string{fmt.Sprint(capture, "571=R", n), id + "|35=AE|571=R"}[seed%2]
			for _, way := range []string{id + "|49=W|97=Y", captured} {
				if random.IntN(2) == 0 {
					lines = append(lines, reports(fill+way))
				}
			}
		}
		random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
		s := smallSite(t)
		for part := range slices.Chunk(lines, 40) {
			s.load([]route{direct, served}[random.IntN(2)], importer.Options{}, strings.Join(part, ""))
		}
		s.holdsPositions(",ACME,4000,40000")
	}
}

func TestFIXStreamRemembersRules(t *testing.T) {
	for _, r := range []route{direct, served} {
		s, log := smallSite(t), reports("527=X|48=7")
		s.load(r, s.rules(inUTF16("# the venue\r\nfrom V:  map exec=527\r\nmap sym=55+48\r\n")), log)
		s.load(r, importer.Options{}, "\n"+log)
		s.load(r, importer.Options{Map: []string{"exec=527"}, Round: true}, "\n\n"+log)
		for _, o := range []importer.Options{s.rules("map exec=17"), s.rules("day-starts 09:00 Asia/Tokyo"),
			{Map: []string{"session=49"}, Rejects: new(bytes.Buffer)}} {
			if _, _, err := s.importLogs(r, o, " "+log); !strings.Contains(fmt.Sprint(err), `"map exec=527"`) {
				t.Errorf("%+v: %v", o, err)
			}
		}
		s.load(r, s.rules("skip 49=V\nmap exec=11"), log+reports("49=W"))
		s.holdsPositions(",ACME 7,100,1000;" + oneFill)
	}
}

func TestFIXBadRules(t *testing.T) {
	s := site{T: t, root: t.TempDir()}
	for _, rule := range []string{"mapp px=6", "map px=AvgPx", "map qty=14", "from V map px=6", "ignore 55", "skip 39",
		"day-starts 17:00", "day-starts 17:00 Mars/Base", "read AE", "from V: map fee=12", "multileg legs"} {
		o := s.rules("map qty=38\n" + rule)
		o.Multileg = "summary"
		_, _, err := s.importLogs(direct, o, reports(""))
		if !errors.Is(err, stream.ErrOption) || !strings.Contains(err.Error(), "line 2") {
			t.Errorf("%s: %v", rule, err)
		}
	}
}

// A stream that has records and no memory keeps its symbols, and reads further messages only on request.
func TestFIXOriginalReading(t *testing.T) {
	s := smallSite(t)
	s.stream(func(st *store.Stream) { must(st.Append(t.Context(), make([]byte, st.Schema().Width()))) })
	s.load(direct, importer.Options{}, reports("15=CAD"))
	log := reports("15=CAD", "15=USD", "35=AE|37=P", "150=I|37=Q|14=100") + wrapped(reports("37=R"))
	notes := s.load(direct, importer.Options{}, log)
	if !strings.Contains(notes, "whose positions are added up") {
		t.Errorf("notes: %s", notes)
	}
	s.holdsPositions(twoFills)
	rules := "read status\n"
	for _, rule := range printedRule.FindAllStringSubmatch(notes, -1) {
		rules += rule[1] + "\n"
	}
	s.load(direct, s.rules(rules), "\n"+log)
	s.holdsPositions(",ACME,500,5000")
	_, _, err := s.importLogs(direct, s.rules("map exec=11"), " "+log)
	if !strings.Contains(fmt.Sprint(err), "needs a new stream") {
		t.Errorf("another identity: %v", err)
	}
}

// Two clients claim one symbol for different listings, between the check and the append of one.
func TestFIXNamesThatAreClaimedAtOnce(t *testing.T) {
	s := smallSite(t)
	s.load(direct, importer.Options{}, reports("150=0|37=N"))
	s.with(served, func(db *store.Store) {
		options := func(text string) importer.Options {
			return importer.Options{Preset: "fix", Files: []string{put(t.TempDir(), "a.log", []byte(reports(text)))}}
		}
		slow := options("15=USD|32=1")
		slow.Map = []string{"prior=41"} // for a note at the end of the check
		slow.Note = func(string) { must(importer.Import(t.Context(), db, "s", options("15=CAD|37=P"))) }
		must(importer.Import(t.Context(), db, "s", slow))
	})
	s.holdsPositions(",ACME USD,1,10;" + oneFill)
}
