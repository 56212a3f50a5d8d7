package importer_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/fixlog"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/query"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A simulated sender trades, knows its true positions, and reports its fills with habits that a seed chooses. It has
// few prices and quantities, so that different fills often look the same.

// simulatedHabits has one choice from each list in newSimulation.
type simulatedHabits struct {
	execIDs, orderIDs, clock, resends, route string
	optionalTags, busts                      bool
}

// A holding is a true position. The sender only buys, so its cost does not depend on the order of the fills.
type holding struct{ quantity, cost int }

type simulation struct {
	simulatedHabits
	random  *rand.Rand
	now     time.Time
	counter map[string]int // the last number of each kind
	lines   []string
	truth   map[string]holding // by account and instrument
}

// A simulatedFill has the tags of a fill's first report.
type simulatedFill struct {
	venue, order, client, exec, account string
	instrument                          int
	qty, px, cumQty, orderQty           int
	at                                  time.Time
}

// simulatedInstruments have tags that every report has, and others that a sender may add.
var simulatedInstruments = []struct {
	root, tags string
	optional   []string
	quoted     int // the reported price of something that costs 1
}{
	{"ACME", "55=ACME", []string{"15=USD", "107=M1 HOLDINGS", "167=CS"}, 1},
	{"ES", "55=ES|167=FUT|200=202612", []string{"205=18", "541=20261218", "107=ESZ6"}, 1},
	{"NQ", "55=NQ|167=FUT|107=NQZ6", []string{"200=202612", "541=20261218"}, 1},
	{"BOND", "55=BOND|167=CORP", []string{"423=1", "541=20310615", "460=3"}, 100},
}

func newSimulation(seed uint64) *simulation {
	random := rand.New(rand.NewPCG(seed, 84))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	routes := []string{"direct", "hub", "backup", "failover", "router", "renaming router", "inventory", "two brokers",
		"captured", "captured under own IDs", "second venue captured"}
	s := &simulation{random: random, counter: map[string]int{}, truth: map[string]holding{}}
	s.simulatedHabits = simulatedHabits{
		execIDs:      pick("unique", "daily", "restarting", "by order", "the OrderID"),
		orderIDs:     pick("unique", "daily"),
		clock:        pick("milliseconds", "minutes", "none"),
		resends:      pick("none", "PossDupFlag", "gap fill", "PossResend", "unflagged"),
		route:        routes[seed%uint64(len(routes))],
		optionalTags: random.IntN(2) == 0,
		busts:        random.IntN(3) == 0,
	}
	for day := range 2 {
		s.tradeDay(time.Date(2026, 10, 12+day, 9, 0, 0, 0, time.UTC))
	}
	return s
}

func (s *simulation) next(kind string) int {
	s.counter[kind]++
	return s.counter[kind]
}

func (s *simulation) restart(kind string) {
	maps.DeleteFunc(s.counter, func(name string, _ int) bool { return strings.HasPrefix(name, kind) })
}

func (s *simulation) tradeDay(start time.Time) {
	s.now = start
	s.restart("message")
	if s.execIDs != "unique" {
		s.restart("exec")
	}
	if s.orderIDs == "daily" {
		s.restart("order")
	}
	for n := range 4 {
		if n == 2 && s.execIDs == "restarting" {
			s.restart("exec")
			s.restart("message")
		}
		s.now = s.now.Add(10 * time.Minute)
		s.tradeOrder()
	}
}

// tradeOrder fills an order in slices. On some routes a second venue fills another order in the same way.
func (s *simulation) tradeOrder() {
	venues := []string{"V"}
	if slices.Contains([]string{"hub", "inventory", "two brokers", "second venue captured"}, s.route) {
		venues = append(venues, "W")
	}
	count := 1 + s.random.IntN(3)
	like := simulatedFill{account: fmt.Sprint("A", s.random.IntN(2)), qty: 100, orderQty: 100 * count,
		instrument: s.random.IntN(len(simulatedInstruments))}
	var orders []simulatedFill
	for _, venue := range venues {
		like.venue, like.order = venue, fmt.Sprint(s.next("order"+venue))
		if s.route != "hub" || venue == "V" { // a hub splits one order of its client
			like.client = fmt.Sprint("C", s.next("client"))
		}
		orders = append(orders, like)
	}
	var late []func()
	for slice := 1; slice <= count; slice++ {
		s.now = s.now.Add(1500 * time.Millisecond)
		px := 1 + s.random.IntN(4)/3
		for _, f := range orders {
			f.px, f.cumQty, f.at, f.exec = px, f.qty*slice, s.now, s.newExecID(f, slice)
			if s.route == "inventory" && f.venue == "W" {
				f.account, f.at = "CLIENT", f.at.Add(6*time.Hour)
			}
			s.book(f, 1)
			late = append(late, s.report(f)...)
			if s.busts && slice == count && s.execIDs == "unique" && s.route != "hub" {
				late = append(late, func() { s.bust(f) })
			}
		}
	}
	for _, send := range late {
		s.now = s.now.Add(time.Second)
		send()
	}
}

func (s *simulation) newExecID(f simulatedFill, slice int) string {
	switch s.execIDs {
	case "by order":
		return fmt.Sprint(slice)
	case "the OrderID":
		return f.order
	}
	return fmt.Sprint(s.next("exec" + f.venue))
}

func (s *simulation) book(f simulatedFill, sign int) {
	key := f.account + " " + simulatedInstruments[f.instrument].root
	held := s.truth[key]
	s.truth[key] = holding{held.quantity + sign*f.qty, held.cost + sign*f.qty*f.px}
}

// tradeTags returns what both message types say about a fill.
func (s *simulation) tradeTags(f simulatedFill) string {
	instrument := simulatedInstruments[f.instrument]
	tags := fmt.Sprintf("%s|32=%d|31=%d|", instrument.tags, f.qty, f.px*instrument.quoted)
	for _, tag := range instrument.optional {
		if s.optionalTags && s.random.IntN(2) == 0 {
			tags += tag + "|"
		}
	}
	switch s.clock {
	case "milliseconds":
		tags += "60=" + fixlog.Stamp(f.at) + "|"
	case "minutes":
		tags += "60=" + fixlog.Stamp(f.at.Truncate(time.Minute)) + "|"
	}
	return tags
}

func (s *simulation) executionReport(f simulatedFill) string {
	return s.tradeTags(f) + fmt.Sprintf("150=F|54=1|1=%s|37=%s|11=%s|17=%s|14=%d|38=%d", f.account, f.order, f.client,
		f.exec, f.cumQty, f.orderQty)
}

// captureReport has no ExecID if it has a TradeID.
func (s *simulation) captureReport(f simulatedFill, ownID bool) string {
	id := "17=" + f.exec
	if ownID {
		id = fmt.Sprint("1003=T", s.next("trade"))
	}
	return s.tradeTags(f) + fmt.Sprintf("571=R%d|%s|552=1|54=1|1=%s|37=%s|11=%s", s.next("report"), id, f.account,
		f.order, f.client)
}

func (s *simulation) send(kind, session string, at time.Time, body string) {
	header := fmt.Sprintf("35=%s|34=%d|%s|52=%s|", kind, s.next("message"+session), session, fixlog.Stamp(at))
	s.lines = append(s.lines, fixlog.Message("FIX.4.4", header+body)+"\n")
}

// sessionOf returns the header tags of the session that first reports a fill.
func (s *simulation) sessionOf(f simulatedFill) string {
	switch {
	case s.route == "hub":
		return "49=HUB|56=D|115=" + f.venue
	case s.route == "inventory" && f.venue == "W":
		return "49=D|56=K"
	}
	return "49=" + f.venue + "|56=D"
}

func (s *simulation) capturesOnly(f simulatedFill) bool {
	return s.route == "second venue captured" && f.venue == "W"
}

// report sends a fill and its copies, and returns the resends, which follow the order's last fill.
func (s *simulation) report(f simulatedFill) []func() {
	session := s.sessionOf(f)
	if s.capturesOnly(f) {
		s.send("AE", session, f.at, s.captureReport(f, true))
		return nil
	}
	body, resent := s.executionReport(f), s.resends != "none" && s.random.IntN(3) == 0
	if !resent || s.resends != "gap fill" {
		s.send("8", session, f.at, body)
	}
	s.reportCopy(f)
	if !resent {
		return nil
	}
	switch s.resends {
	case "PossDupFlag", "gap fill":
		body = "43=Y|122=" + fixlog.Stamp(f.at) + "|" + body
	case "PossResend": // it is built again, after the order was replaced
		f.client += "b"
		body = "97=Y|" + s.executionReport(f)
	}
	return []func(){func() { s.send("8", session, f.at.Add(time.Minute), body) }}
}

func (s *simulation) reportCopy(f simulatedFill) {
	sent := f.at.Add(20 * time.Millisecond)
	switch s.route {
	case "backup":
		s.send("8", "49=W|56=D", sent, s.executionReport(f))
	case "failover":
		if s.random.IntN(2) == 0 {
			s.send("8", "49=W|56=D", sent, "97=Y|"+s.executionReport(f))
		}
	case "router", "renaming router":
		f.order, f.exec, f.at = "P"+f.order, fmt.Sprint("X", s.next("routed")), sent
		if s.route == "renaming router" {
			f.client = "K" + f.client
		}
		s.send("8", "49=D|56=K", sent, s.executionReport(f))
	case "captured", "captured under own IDs":
		s.send("AE", "49=V|56=D", sent, s.captureReport(f, s.route != "captured"))
	}
}

func (s *simulation) bust(f simulatedFill) {
	if s.capturesOnly(f) {
		return
	}
	s.book(f, -1)
	ref := f.exec
	f.exec, f.cumQty, f.at = fmt.Sprint("B", s.next("bust")), f.cumQty-f.qty, f.at.Add(2*time.Minute)
	s.send("8", s.sessionOf(f), f.at, strings.Replace(s.executionReport(f), "150=F", "150=H|19="+ref, 1))
}

// imports cuts the log into files that may overlap, shuffles them, and groups them into imports.
func (s *simulation) imports() [][]string {
	var files []string
	for from := 0; from < len(s.lines); {
		to := min(from+1+s.random.IntN(len(s.lines)), len(s.lines))
		overlap := s.random.IntN(2) * s.random.IntN(5)
		files = append(files, strings.Join(s.lines[max(from-overlap, 0):to], ""))
		from = to
	}
	s.random.Shuffle(len(files), func(i, j int) { files[i], files[j] = files[j], files[i] })
	if s.random.IntN(2) == 0 {
		return [][]string{files}
	}
	return slices.Collect(slices.Chunk(files, 1))
}

// holdings describes the positions as simulation.want does. An instrument with two names has two lines.
func (s site) holdings() (lines []string) {
	dir := filepath.Join(s.root, "s")
	reader, d := must(stream.OpenReader(dir)), must(dictionarytest.Open(dir))
	defer reader.Close()
	snapshot := must(reader.Snapshot())
	defer snapshot.Close()
	for _, p := range must(storedFills(snapshot).Positions(s.Context(), query.PositionOptions{})) {
		account, _ := d.Text("account", p.Account)
		sym, _ := d.Text("sym", p.Instrument)
		root := strings.TrimSuffix(strings.Fields(sym)[0], "Z6")
		lines = append(lines, fmt.Sprintf("%s %s {%s %s}", account, root, schema.TrimZeros(p.Quantity.String()),
			schema.TrimZeros(p.Cost.String())))
	}
	slices.Sort(lines)
	return lines
}

func (s *simulation) want() (lines []string) {
	for key, held := range s.truth {
		if held.quantity != 0 {
			lines = append(lines, fmt.Sprint(key, " ", held))
		}
	}
	slices.Sort(lines)
	return lines
}

// importAll runs the imports into a new stream. It returns the rules that they print, and whether none was refused.
func importAll(t *testing.T, imports [][]string, rules []string) (s site, printed []string, complete bool) {
	s, complete = smallSite(t), true
	for _, logs := range imports {
		_, notes, err := s.importLogs(direct, s.rules(strings.Join(rules, "\n")), logs...)
		complete = complete && err == nil
		for _, match := range printedRule.FindAllStringSubmatch(fmt.Sprint(notes, err), -1) {
			if !slices.Contains(printed, match[1]) && !slices.Contains(rules, match[1]) {
				printed = append(printed, match[1])
			}
		}
	}
	return s, printed, complete
}

// findRemedy returns the fewest printed rules that give the truth, with their stream. A sender's numbering and its
// route may need one rule each.
func findRemedy(t *testing.T, imports [][]string, want []string) (s site, rules []string, found bool) {
	const rulesMax = 2
	for queue := [][]string{nil}; len(queue) > 0; queue = queue[1:] {
		rules = queue[0]
		s, printed, complete := importAll(t, imports, rules)
		got := s.holdings()
		if complete && slices.Equal(got, want) {
			return s, rules, true
		}
		t.Logf("with the rules %v: %q, complete: %t", rules, got, complete)
		for _, rule := range printed {
			if len(rules) < rulesMax {
				queue = append(queue, append(slices.Clone(rules), rule))
			}
		}
	}
	return s, nil, false
}

// For every seed and order of files the positions are true, or a printed rule makes them true. Importing all of it
// again then changes nothing.
func TestFIXSimulatedSenders(t *testing.T) {
	longtest.Slow(t)
	for seed := range longtest.Pick[uint64](3, 33, 550) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sender := newSimulation(seed)
			imports, want := sender.imports(), sender.want()
			t.Logf("%+v in %d imports", sender.simulatedHabits, len(imports))
			s, rules, found := findRemedy(t, imports, want)
			if !found {
				t.Fatalf("no printed rule gives %q:\n%s", want, strings.ReplaceAll(fmt.Sprint(imports), "\x01", "|"))
			}
			if len(rules) > 0 && sender.leavesNoDoubt() {
				t.Errorf("a sender that leaves no doubt needs %v", rules)
			}
			again := s.rules(strings.Join(rules, "\n"))
			again.Again = true
			for round := range 2 { // the first may add the memo of a copy
				report, _, err := s.importLogs(direct, again, slices.Concat(imports...)...)
				if errors.Is(err, importer.ErrConflict) && printedRule.MatchString(err.Error()) {
					err = nil // it has seen that an ExecID is shared, and says so
				}
				if got := s.holdings(); err != nil || !slices.Equal(got, want) || round > 0 && report.Appended > 0 {
					t.Errorf("with %v, --again appends %d records and gives %q, want %q: %v", rules, report.Appended, got,
						want, err)
				}
			}
		})
	}
}

// leavesNoDoubt reports whether the reports themselves prove which of them are the same fill.
func (h simulatedHabits) leavesNoDoubt() bool {
	rebuilds := h.resends == "PossResend" || h.resends == "gap fill" && h.execIDs == "the OrderID"
	return h.clock == "milliseconds" && !rebuilds && h.route != "hub" && h.route != "renaming router"
}
