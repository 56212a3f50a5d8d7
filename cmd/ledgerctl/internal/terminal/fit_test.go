package terminal_test

import (
	"strings"
	"testing"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/text/listing"
)

var orderColumns = []listing.Column{
	{Name: "order", Kind: listing.Exact}, {Name: "sym"}, {Name: "ts", Kind: listing.Time}, {Name: "note"},
}

// fitted writes rows, whose cells are separated by "|", as a table. The row "flush" flushes the table.
func fitted(t *testing.T, width int, rows ...string) string {
	t.Helper()
	var b strings.Builder
	w := terminal.New(&b, listing.Table, orderColumns, terminal.Options{Width: width, Hint: "See CSV"})
	for _, cells := range rows {
		var row listing.Row
		for cell := range strings.SplitSeq(cells, "|") {
			row.Text(cell)
		}
		var err error
		if cells == "flush" {
			err = w.Flush()
		} else {
			err = w.Write(&row)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return "\n" + b.String()
}

func TestFit(t *testing.T) {
	const (
		first  = "1|ACME|2026-10-12T09:30:00.123456789Z|"
		second = "2|BRK B|2026-10-12T09:30:01.999999999Z|"
	)
	for name, c := range map[string]struct {
		width int
		rows  []string
		want  string
	}{
		"a table that fits stays whole": {50, []string{first, second}, `
order  sym    ts                              note
    1  ACME   2026-10-12T09:30:00.123456789Z
    2  BRK B  2026-10-12T09:30:01.999999999Z
`},
		"empty columns go first": {49, []string{first, second}, `
order  sym    ts
    1  ACME   2026-10-12T09:30:00.123456789Z
    2  BRK B  2026-10-12T09:30:01.999999999Z
(Empty columns: note. See CSV.)
`},
		"zeros need no note": {44, []string{"1|ACME|2026-10-12T09:30:00.120000000Z|late"}, `
order  sym   ts                        note
    1  ACME  2026-10-12T09:30:00.120Z  late
`},
		"the date goes before any digit": {43, []string{first, second}, `
order  sym    ts
    1  ACME   09:30:00.123456789
    2  BRK B  09:30:01.999999999
(Times are on 2026-10-12 UTC. Empty
columns: note. See CSV.)
`},
		"digits are cut and not rounded": {28, []string{first, second}, `
order  sym    ts
    1  ACME   09:30:00.123
    2  BRK B  09:30:01.999
(Times are on 2026-10-12
UTC, cut to milliseconds.
Empty columns: note. See
CSV.)
`},
		"two dates stay": {40, []string{first + "a", "2|B|2026-10-13T09:30:01.999999999Z|"}, `
order  sym   ts                    note
    1  ACME  2026-10-12T09:30:00Z  a
    2  B     2026-10-13T09:30:01Z
(Times are cut to seconds. See CSV.)
`},
		"two zones stay": {44, []string{"1|A|2026-11-01T01:30:00.000-04:00|a", "2|B|2026-11-01T01:30:00.000-05:00|"}, `
order  sym  ts                         note
    1  A    2026-11-01T01:30:00-04:00  a
    2  B    2026-11-01T01:30:00-05:00
`},
		"the note has the zone": {40, []string{"1|A|2026-10-12T09:30:00.000-04:00|a"}, `
order  sym  ts        note
    1  A    09:30:00  a
(Times are on 2026-10-12 UTC-04:00. See
CSV.)
`},
		"names and numbers stay whole": {60, []string{
			"18446744073709551615|Berkshire Hathaway Class-B|2026-10-12T09:30:00Z|",
			"2|ACME|2026-10-12T09:30:00Z|start missing"}, `
               order  sym                         ts
  ↳ note
18446744073709551615  Berkshire Hathaway Class-B  09:30:00
                   2  ACME                        09:30:00
  ↳ start missing
(Times are on 2026-10-12 UTC. See CSV.)
`},
		"one row that does not fit is a block": {30, []string{first + "start missing"}, `
order  1
sym    ACME
ts     2026-10-12T09:30:00.123456789Z
note   start missing
`},
		"a later value brings its column back": {48, []string{first, "flush", first, "flush", second + "late"}, `
(Empty columns: note. See CSV.)
order  sym   ts
    1  ACME  2026-10-12T09:30:00.123456789Z
    1  ACME  2026-10-12T09:30:00.123456789Z

order  sym    ts                  note
    2  BRK B  09:30:01.999999999  late
(Times are on 2026-10-12 UTC. See CSV.)
`},
		"a later date is shown": {39, []string{first + "a", "flush", "2|B|2026-10-13T00:00:00.000000000Z|"}, `
(Times are on 2026-10-12 UTC. See CSV.)
order  sym   ts                  note
    1  ACME  09:30:00.123456789  a

order  sym   ts                    note
    2  B     2026-10-13T00:00:00Z
(Times are cut to seconds. See CSV.)
`},
		"later digits are shown": {44, []string{"1|A|2026-10-12T09:30:00.000000000Z|a", "flush",
			"2|B|2026-10-12T09:30:00.001000000Z|"}, `
order  sym  ts                    note
    1  A    2026-10-12T09:30:00Z  a

order  sym  ts                        note
    2  B    2026-10-12T09:30:00.001Z
`},
	} {
		if got := fitted(t, c.width, c.rows...); got != c.want {
			t.Errorf("%s:%s\nwant%s", name, got, c.want)
		}
	}
}
