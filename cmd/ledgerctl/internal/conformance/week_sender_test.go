package conformance

import (
	"cmp"
	"fmt"
	"math/big"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"example.com/ledger/internal/testkit/fixlog"
)

// A weekSender trades for a week, reports that in FIX, and knows the true positions. It has sales, evening sessions,
// orders of several days, late fills, fees of each kind, and chains of corrections under IDs that begin again each day.
type weekSender struct {
	*rand.Rand
	dailyIDs bool
	now      time.Time
	counter  map[string]int
	lines    []string
	imported int // of lines
	working  []*weekOrder
	fills    []*weekFill // those that have been reported
	delayed  []func()    // until the next log
}

type weekOrder struct {
	id, account, symbol string
	side, filled        int
	execs               map[string]int // how often it has had each ID
}

type weekFill struct {
	*weekOrder
	at                  time.Time
	day, qty, px, cents int      // a busted fill has no quantity
	refs                []string // the IDs by which it can be amended
}

const (
	monday          = 20261012
	weekStatement   = "account,symbol,quantity,cost,open_fees\nA,ESZ6,4,1400,0\nA,ESZ6,6,2700,0\nB,IDLE,5,15,0\n"
	weekInstruments = "symbol,multiplier\nESZ6,50\nACME,1\nBOLT,1\nIDLE,1\n"
)

func multiplierOf(symbol string) int { return cmp.Or(map[string]int{"ESZ6": 50}[symbol], 1) }

// holdStatement begins with the lots of weekStatement.
func (s *weekSender) holdStatement() {
	future, idle := &weekOrder{account: "A", symbol: "ESZ6", side: 1}, &weekOrder{account: "B", symbol: "IDLE", side: 1}
	s.fills = []*weekFill{{weekOrder: future, qty: 4, px: 7}, {weekOrder: future, qty: 6, px: 9},
		{weekOrder: idle, qty: 5, px: 3}}
}

func (s *weekSender) next(kind string) int {
	s.counter[kind]++
	return s.counter[kind]
}

func (s *weekSender) send(sender, body string) {
	header := fmt.Sprintf("35=8|34=%d|49=%s|56=D|52=%s|", s.next(sender), sender, fixlog.Stamp(s.now))
	s.lines = append(s.lines, fixlog.Message("FIX.4.4", header+strings.TrimSuffix(body, "|"))+"\n")
}

func (s *weekSender) newOrder() *weekOrder {
	return &weekOrder{id: fmt.Sprint("O", s.next("order")), account: []string{"A", "B"}[s.IntN(2)],
		symbol: []string{"ESZ6", "ACME"}[s.IntN(2)], side: 1 + s.IntN(2), execs: map[string]int{}}
}

// tags returns a report of a fill's present values, under a new ExecID.
func (s *weekSender) tags(f *weekFill, day int) string {
	series := "exec"
	if s.dailyIDs {
		series = fmt.Sprint(day)
	}
	id := fmt.Sprint("E", s.next(series))
	f.execs[id]++
	f.refs = append(f.refs, id)
	return fmt.Sprintf("17=%s|37=%s|11=C%[2]s|1=%s|55=%s|15=USD|231=%d|54=%d|32=%d|31=%d|14=%d|75=%d|60=%s|", id, f.id,
		f.account, f.symbol, multiplierOf(f.symbol), f.side, f.qty, f.px, f.filled, day, fixlog.Stamp(s.now))
}

// charge chooses the fee of a fill, and returns its tags.
func (s *weekSender) charge(f *weekFill) string {
	value := f.qty * f.px * multiplierOf(f.symbol)
	kinds := []struct {
		tags  string
		cents int
	}{
		{"12=1.5|13=3", 150}, {"12=-0.25", -25}, {"13=1|12=0.02", 2 * f.qty}, {"12=0.01|13=2", value},
		{"12=200|13=7|479=USD", 2 * value}, {"12=1|136=2|137=0.3|139=4|137=0.3|138=USD|139=2", 160},
		{"136=2|137=0.01|891=2|137=0.05|891=1", value + 5*f.qty},
	}
	kind := kinds[s.IntN(len(kinds))]
	f.cents = kind.cents
	return kind.tags
}

func (s *weekSender) fill(o *weekOrder, day int) *weekFill {
	f := &weekFill{weekOrder: o, at: s.now, day: day, qty: 1 + s.IntN(9), px: 5 + s.IntN(9)}
	o.filled += f.qty
	return f
}

// trade reports a fill of a working order. Its fee may be in a copy or a repeat, which may come a day later.
func (s *weekSender) trade(day int) {
	if len(s.working) < 3 || s.IntN(3) == 0 {
		s.working = append(s.working, s.newOrder())
	}
	f := s.fill(s.working[s.IntN(len(s.working))], day)
	s.fills = append(s.fills, f)
	body := "150=F|39=1|" + s.tags(f, day)
	copied := strings.Replace(body, fmt.Sprintf("|14=%d|", f.filled), "|", 1) // the backup has only some fills
	switch s.IntN(7) {
	case 0:
		s.send("V", body)
		f.refs = nil
		s.delayed = append(s.delayed, func() { s.send("W", copied+s.charge(f)) })
	case 1:
		s.send("V", body)
		s.send("V", "97=Y|"+body+s.charge(f))
	case 2:
		fee := s.charge(f)
		s.send("V", body+fee)
		s.send("W", copied+fee)
	default:
		s.send("V", body+s.charge(f))
	}
}

func (s *weekSender) tradeLate(day int) {
	f := s.fill(s.newOrder(), day)
	body := "150=F|39=2|" + s.tags(f, day) + s.charge(f)
	s.delayed = append(s.delayed, func() {
		s.fills = append(s.fills, f)
		s.send("V", body)
	})
}

// tradeSpread reports two legs, and their fee in a summary.
func (s *weekSender) tradeSpread(day int) {
	first := s.newOrder()
	second, whole := *first, *first
	second.symbol, second.side, whole.symbol = "BOLT", 3-first.side, "SPREAD"
	fee := 0
	for _, o := range []*weekOrder{first, &second} {
		f := s.fill(o, day)
		s.send("V", "150=F|442=2|"+s.tags(f, day))
		f.cents, f.refs, fee = 100*f.qty, nil, fee+f.qty
		s.fills = append(s.fills, f)
	}
	s.send("V", fmt.Sprintf("150=F|442=3|%s12=%d", s.tags(s.fill(&whole, day), day), fee))
}

func (s *weekSender) amend(day int) {
	open := slices.DeleteFunc(slices.Clone(s.fills), func(f *weekFill) bool { return f.refs == nil || f.day > day })
	if len(open) == 0 {
		return
	}
	f := open[s.IntN(1+s.IntN(len(open)))] // often the same one
	ref := f.refs[s.IntN(2)*(len(f.refs)-1)]
	if f.execs[ref] > 1 { // no recipient could tell which is meant
		return
	}
	f.filled -= f.qty
	if s.IntN(3) == 0 {
		s.send("V", "150=H|19="+ref+"|"+s.tags(f, day))
		f.qty, f.refs = 0, nil
		return
	}
	f.qty, f.px = 1+s.IntN(9), 5+s.IntN(9)
	f.filled += f.qty
	s.send("V", "150=G|19="+ref+"|"+s.tags(f, day)+s.charge(f))
}

// logOf returns the log of a date, which overlaps the last one. In the evening, two trading days are open.
func (s *weekSender) logOf(date int) string {
	s.now = time.Date(2026, 10, date%100, 14, 0, 0, 0, time.UTC)
	for _, send := range s.delayed {
		send()
	}
	s.delayed = nil
	steps := []func(int){s.trade, s.trade, s.trade, s.trade, s.trade, s.amend, s.amend, s.tradeLate, s.tradeSpread}
	for i := range 12 {
		s.now = s.now.Add(45 * time.Minute)
		if i < 9 {
			steps[s.IntN(len(steps))](date)
		} else if s.IntN(3) > 0 {
			s.trade(date + 1)
		} else {
			s.tradeLate(date)
		}
	}
	from := s.IntN(s.imported + 1)
	s.imported = len(s.lines)
	return strings.Join(s.lines[from:], "")
}

// amounts has numbers by account, symbol and column, without zeros.
type amounts map[string]*big.Rat

func (a amounts) add(key string, n *big.Rat) {
	a[key] = new(big.Rat).Add(cmp.Or(a[key], new(big.Rat)), n)
	if a[key].Sign() == 0 {
		delete(a, key)
	}
}

// truth returns the positions at the end of a day, with the totals of the days after another. It keeps each unit.
func (s *weekSender) truth(after, day int) amounts {
	slices.SortStableFunc(s.fills, func(a, b *weekFill) int { return a.at.Compare(b.at) })
	all := amounts{}
	for last, weight := range map[int]int{day: 1, after: -1} {
		units := map[string][]int{} // their costs, which are negative in a short position
		for _, f := range s.fills {
			if f.day > last || f.qty == 0 {
				continue
			}
			key, sign := f.account+" "+f.symbol+" ", 3-2*f.side
			add := func(column string, n int) { all.add(key+column, big.NewRat(int64(n), 1)) }
			all.add(key+"fees", big.NewRat(int64(weight*f.cents), 100))
			add([]string{"bought", "sold"}[f.side-1], weight*f.qty)
			for range f.qty {
				cost := sign * f.px * multiplierOf(f.symbol)
				if held := units[key]; len(held) > 0 && held[0]*sign < 0 {
					add("realised", -weight*(cost+held[0]))
					cost, units[key] = -held[0], held[1:]
				} else {
					units[key] = append(held, cost)
				}
				add("quantity", max(weight, 0)*sign)
				add("cost", max(weight, 0)*cost)
			}
		}
	}
	return all
}
