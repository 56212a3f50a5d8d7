package cli

import (
	"errors"
	"strings"
	"testing"

	"example.com/ledger/report"
)

// TestPoint: the caret stands below the place, also where the text is long or has
// what a terminal would act on.
func TestPoint(t *testing.T) {
	long := strings.Repeat("n == 1 || ", 20)
	for _, c := range []struct {
		text string
		pos  int
		want string
	}{
		{"n = 1", 2, "  n = 1\n    ^\n"},
		{"n ==", 4, "  n ==\n      ^\n"},
		{"", 0, ""},
		{"n ==\n\t1 1", 8, "  n ==  1 1\n          ^\n"},
		{"\x1b[31m '日本' !", 15, "  \ufffd[31m '日本' !\n               ^\n"},
		{long + "!" + long, 200, "  …" + long[len(long)-49:] + "!" + long[:24] + "…\n  " +
			strings.Repeat(" ", 50) + "^\n"},
	} {
		var b strings.Builder
		a := &app{errs: &b}
		a.point(&report.ArgumentError{Text: c.text, Pos: c.pos})
		if b.String() != c.want {
			t.Errorf("%q at %d is shown as\n%swant\n%s", c.text, c.pos, b.String(), c.want)
		}
		a.point(errors.New("another"))
		if b.String() != c.want {
			t.Error("another error shows a place")
		}
	}
}

// TestWayOut: what queries don't do is said with the tool that does it, and positions that
// are none with what they need.
func TestWayOut(t *testing.T) {
	_, errs, code := importFiles(t, "-p kraken", file{"XBTUSD.csv", "1700000000,1.5,2\n"})
	if code != 0 {
		t.Fatal(errs)
	}
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"query", "s", "--select", "mode(px)"}, "ledger-sql"},
		{[]string{"query", "s", "--select", "count()", "--by", "hour(ts)"}, "ledger-sql"},
		{[]string{"positions", "s"}, "neither buy nor sell"},
	} {
		if _, _, errs := command(t, c.args...); !strings.Contains(errs, c.want) {
			t.Errorf("%q: %s, want %s", c.args, errs, c.want)
		}
	}
}
