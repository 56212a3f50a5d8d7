package cli

import (
	"fmt"
	"strings"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
)

// fillsAt returns CSV of fills that are written as SECOND:ACCOUNT:WHAT. In the order a, b, c they realise 200
// by FIFO, and in most others 100.
func fillsAt(fills string) string {
	trades := map[string]string{"a": "0,10,10", "b": "0,10,20", "c": "1,10,30"}
	var text strings.Builder
	text.WriteString(fillHeader)
	for fill := range strings.FieldsSeq(fills) {
		parts := strings.Split(fill, ":")
		fmt.Fprintf(&text, "%ss,%s,%s\n", parts[0], parts[1], trades[parts[2]])
	}
	return text.String()
}

func TestPositionsTellLateFromNewestFirst(t *testing.T) {
	longtest.Slow(t)
	w := newWorkspace(t)
	const forward = "1:2:a 2:2:a 3:2:a 4:2:a 5:2:a 6:2:a "
	for i, c := range []struct{ name, create, fills, flags, realised string }{
		{"a late fill of another account", "", "5:1:a 5:1:b 5:1:c 4:2:a", "", "200"},
		{"three late fills", "", forward + "10:2:a 9:3:a 8:4:a 7:5:a 11:1:a 11:1:b 11:1:c", "", "200"},
		{"clocks that differ", "", forward + "9:1:a 8:1:b 10:1:c", "", "100"},
		{"the same as stored", "", forward + "9:1:a 8:1:b 10:1:c", " --order seq", "200"},
		{"a fill that is an hour late", "", forward + "3609:1:b 9:1:a 3610:1:c", "", "200"},
		{"newest first", "", "6:1:c 5:1:b 5:1:a", "", "200"},
		{"a day's trades in a statement", "", "86400:1:c 86400:1:b 86400:1:a 0:2:a", "", "200"},
		{"a statement after a feed", "", forward + "900:1:c 900:1:b 900:1:a 800:2:a 700:2:a", "", "200"},
		{"a feed after a statement", "", "6:2:a 5:2:a 4:2:a 3:2:a 7:1:a 7:1:b 7:1:c", "", "200"},
		{"partitions", " --partitions 16 --key taker_acct", "10:2:a 9:2:a 8:2:a 7:1:c 7:1:b 7:1:a", "", "200"},
	} {
		name := fmt.Sprint("s", i)
		w.run("create " + name + fillFields + c.create)
		w.wantPiped(fillsAt(c.fills), "append "+name, "")
		if got := strings.Fields(w.run("positions " + name + c.flags))[1]; !strings.HasSuffix(got,
			","+c.realised+".00,20,10,3") {
			t.Errorf("%s: %s, want %s realised", c.name, got, c.realised)
		}
	}
	w.run("positions s2 --order seq --save seq.json")
	w.run("positions s2 --save time.json")
	w.wantPiped(fillsAt("7:1:a 11:1:c"), "append s2", "")
	for order, other := range map[string]string{"seq": "time", "time": "seq"} {
		line := "positions s2 --order " + order
		if got, want := w.run(line+" --opening "+order+".json"), w.run(line); got != want {
			t.Errorf("by %s: %s, want %s", order, got, want)
		}
		w.wantPiped("", line+" --opening "+other+".json", "!another order")
	}
}
