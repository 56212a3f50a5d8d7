// Package fixlog writes FIX logs for tests and benchmarks.
package fixlog

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"time"
)

// Message returns a message with its length and checksum. In body, and after it, | stands for SOH.
func Message(version, body string) string {
	body = strings.ReplaceAll(strings.TrimSuffix(body, "|")+"|", "|", "\x01")
	text := fmt.Sprintf("8=%s\x019=%d\x01%s", version, len(body), body)
	var sum byte
	for i := range len(text) {
		sum += text[i]
	}
	return fmt.Sprintf("%s10=%03d\x01", text, sum)
}

// Stamp returns a time as FIX writes it.
func Stamp(t time.Time) string { return t.UTC().Format("20060102-15:04:05.000") }

// An order is open in a generated log.
type order struct {
	id, qty, filled, symbol, side int
}

// WriteDays writes the drop copy of a busy desk, as QuickFIX logs it: days with that many execution reports each. About
// 1,000 orders are open at a time, and have four reports on average. It returns the total quantity of the fills.
func WriteDays(w io.Writer, days, reports int) (volume int64, err error) {
	random := rand.New(rand.NewPCG(1, 2))
	for day := range days {
		open := make([]order, 1000)
		start := time.Date(2026, 10, 1+day, 13, 30, 0, 0, time.UTC)
		for n := 1; n <= reports; n++ {
			o := &open[random.IntN(len(open))]
			event, filled := o.next(random, n)
			volume += int64(filled)
			now := Stamp(start.Add(time.Duration(n) * (6 * time.Hour / time.Duration(reports))))
			body := fmt.Sprintf("35=8|34=%d|49=VENUE|52=%s|56=DESK|1=ACC%d|11=DESK-%d-%08d|14=%d|17=EX%012d|37=ORD%010d|"+
				"38=%d|40=2|44=%d.50|54=%d|55=SYM%c%c|59=0|60=%s|%s|151=%d|453=1|448=TRADER1|447=D|452=11",
				n, now, o.id%20, day, o.id, o.filled, n, o.id, o.qty, 100+o.symbol, o.side,
				'A'+o.symbol/20, 'A'+o.symbol%20, now, event, o.qty-o.filled)
			if _, err := fmt.Fprintf(w, "%s : %s\n", now, Message("FIX.4.4", body)); err != nil {
				return 0, err
			}
		}
	}
	return volume, nil
}

// next advances an order, or replaces one that is finished, and returns the tags of the event.
func (o *order) next(random *rand.Rand, n int) (tags string, filled int) {
	if o.filled == o.qty {
		*o = order{id: n, qty: 100 * (1 + random.IntN(10)), symbol: random.IntN(500), side: 1 + random.IntN(2)}
		return "6=0|39=0|150=0", 0
	}
	filled = min(100*(1+random.IntN(3)), o.qty-o.filled)
	o.filled += filled
	status := 1
	if o.filled == o.qty {
		status = 2
	}
	px := fmt.Sprintf("%d.%02d", 100+o.symbol, random.IntN(50))
	return fmt.Sprintf("6=%s|30=XNAS|31=%s|32=%d|39=%d|150=F", px, px, filled, status), filled
}
