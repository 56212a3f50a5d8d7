package cli

import "testing"

func TestFoundVolumeMovesNoColumn(t *testing.T) {
	w := newWorkspace(t)
	rows := []string{"1s,10,1", "2s,14,3"}
	w.load("s", "px:i64 size:i64", "", rows...)
	w.load("own", "price:i64 size:i64", "", rows...)
	w.load("renamed", "px:i64 qty:i64", "", rows...)
	plot := w.run("candles renamed --every 1d --plot")
	w.run("alter renamed --rename qty=n")
	const last = "close,count,volume,vwap\n0,10,14,10,14,2,4,13.0000\n"
	const usual = "close,volume,vwap,count\n0,10,14,10,14,4,13.0000,2\n"
	for arguments, want := range map[string]string{
		"s": last, "renamed": last, "own --price price": last,
		"own": usual, "s --quantity size": usual, "s --role quantity=size": usual,
	} {
		w.exits(0, want, "candles --every 1d --raw-values "+arguments)
	}
	w.exits(0, "count,end_ts,complete,volume,vwap\n1000000000,10,14,10,14,2,2000000000,1,4,13.0000\n",
		"bars s --ticks 2 --raw-values")
	if got := w.run("candles s --every 1d --plot"); got != plot {
		t.Errorf("got the plot %s, want %s", got, plot)
	}
}

func TestSidesUnderOwnNames(t *testing.T) {
	const header = "ts,quantity,direction\n"
	const words = header + "2026-10-13T10:00:00Z,100,buy\n2026-10-13T11:00:00Z,-40,SELL\n"
	for _, c := range []struct{ line, input, want string }{
		{"append s in.csv", words, "100,0\n-40,1\n"},
		{"import s in.csv --preset csv --time-column ts", words, "100,0\n-40,1\n"},
		{"append s in.csv --signed-qty", words, "100,0\n40,1\n"},
		{"append s in.csv --signed-qty", "ts,quantity\n1s,100\n2s,-40\n", "100,0\n40,1\n"},
		// The field may also mean something else.
		{"append s in.csv", header + "1s,-1,true\n2s,2,7\n", "-1,1\n2,7\n"},
		{"append s in.csv --learn direction", header + "1s,1,up\n2s,2,buy\n", "1,up\n2,buy\n"},
	} {
		w := newWorkspace(t)
		w.run("create s --capacity 64 --field quantity:i64 --field direction:u8")
		w.write("in.csv", []byte(c.input))
		w.run(c.line)
		w.exits(0, "direction\n"+c.want, "dump s --columns quantity,direction")
	}
}
