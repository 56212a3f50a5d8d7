package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// A topic is help that several commands share. Each of those commands points to it.
type topic struct {
	name, summary, text string
	concerns            func(*cobra.Command) bool
}

var topics = []topic{
	{"filters", "The syntax of conditions, as in --where", filtersTopic, hasAnyFlag("where", "tombstone")},
	{"locations", "Streams in directories, on servers and in clusters", locationsTopic, takesURL},
	{"intervals", "Where the intervals of --every begin and end", intervalsTopic, hasAnyFlag("every")},
	{"prices", "Which records and symbols a price is computed from", pricesTopic,
		isAnyOf("query", "candles", "bars", "levels")},
	{"corrections", "How busts and corrections change a result", correctionsTopic, hasAnyFlag("amendments")},
	{"missing", "Dropped or lost records, and --partial", missingTopic, hasAnyFlag("partial")},
	{"meanings", "Declaring what fields and values mean", meaningsTopic, hasAnyFlag("values")},
}

const filtersTopic = `  ledgerctl dump data/fills --where 'sym == "BTC-USD" && px >= 64000.00'
  ledgerctl dump data/fills --where 'sym == ? && ts >= 10m' --param BTC-USD

A condition compares fields, seq and ts with values or with each other:

  comparison   px >= 64000.00          == != < <= > >=, with decimals as printed
  list, range  qty in [1, 2]           not in [1, 2], between 1 and 5
  logic        qty > 0 && !(px < 10)   && || ! and brackets
  arithmetic   flags & 512 != 0        + - * / % & |, on both sides
  time         ts >= 2026-10-12        ts >= 10m, ts - venue_ts > 5ms
  side, kind   side == buy             by name
  string, ID   sym == "BTC-USD"        == != in and not in; "" is no ID
  absent       fee is null             is not null

A string that is not in the stream's dictionary is an error. The conditions of
--having, --asof-where, --right-where and --tombstone have the same syntax.
docs/reference/queries.md has the exact rules.`

const locationsTopic = `Most commands accept any of these locations in place of a stream's directory:

  data/fills                           a stream or a partition set on this disk
  data/fills@3                         one partition of a set
  ledger://HOST:PORT/NAME              a stream on a server
  ledger+unix:///PATH/NAME             the same, through a Unix socket
  https://HOST:PORT/NAME               the same, through the HTTP port
  ledger://HOST:PORT,HOST:PORT/NAME    a stream in a cluster with these nodes

ledgerctl reads the server's token from the file that LEDGER_TOKEN_FILE names.
A local server that runs as the same user needs no setup. Connections to other
machines use TLS. docs/locations.md lists what works at each location.

Commands that read a directory take no lock, and work while another process
writes the stream. seal, retain, compact and alter send their request to that
writer through its control socket. ledgerctl append, import and serve accept
these requests, as do Go programs that open the stream with control.Serve.`

const intervalsTopic = `  ledgerctl candles data/fills --every 1h --tz Asia/Tokyo --session 09:00-15:00

Intervals begin at multiples of their length since 1970. Weeks begin on Mondays,
and months and years follow the calendar.

--tz sets the time zone of days. --offset moves the start of the day, and
intervals that are shorter than a day start again with each day. --session
selects a part of each day, and the intervals then begin at the start of that
part.

If --since or retention has cut off a part of an interval, that interval is left
out, unless you pass --partial.`

const pricesTopic = `These rules apply to query, candles, bars and levels.

In a stream of order events, only records of the kinds execute and print count
as trades, unless --where lists other kinds. Executions of hidden orders have
the kind print.

A price belongs to one symbol. If a row would mix the prices of several symbols,
the symbol is added to --by. To mix symbols on purpose, pass --role symbol=. A
VWAP and a candle's volume use the absolute value of a negative quantity.

If a row belongs to one symbol, through --by sym or a condition such as sym ==
"BTC-USD", its px and qty have that symbol's decimals, as in dump. Averages and
rows that mix symbols have the field's decimals.`

const correctionsTopic = `  ledgerctl dump data/trades --amendments apply

A bust is a record with the flag 512, which voids an earlier trade. A correction
has the flag 256, and replaces the trade at the trade's original time. In the
shapes trade and mbo, a bust or correction refers to the trade with the same
trade, sym and venue. In the shape execution, it names its fill in ref.

Queries apply busts and corrections: they leave out busts and the voided trades,
and give corrected trades their final values. --where, --since and --until
select among the corrected trades, while --to hides later busts and corrections.
--amendments ignore takes all records as they are stored. In query and latest,
so does a filter that selects the flags 256 or 512.

dump, tail and export print records as they are stored, with a note if there are
busts or corrections, unless you pass --amendments apply.`

const missingTopic = `Retention drops old records, and a repair may mark records as lost. A read
without a range begins at the oldest record that retention has left.

If a command needs records that were dropped or lost, it names them and exits
with 5. With --partial, the command skips those records, and their effect is
missing from the result. docs/locations.md says which records each query needs.`

const meaningsTopic = `  ledgerctl alter data/fills --role price=paid --values 'side:{1=buy,0=sell}'

The flags --role, --values, --null and --holds of create and alter declare how
every query reads the fields. They change no record. --values has these words:

  side           buy, sell, none
  status         open, filled, cancelled, rejected, expired
  kind           new, execute, cancel and the other kinds of the shapes
  time in force  gtc, day, gtd, ioc, fok, post-only

alter replaces only the declarations that you name. To withdraw one, pass
--values 'side:{}', --null price= or --holds auto. See docs/meanings.md.`

func hasAnyFlag(names ...string) func(*cobra.Command) bool {
	return func(cmd *cobra.Command) bool {
		return slices.ContainsFunc(names, func(name string) bool { return cmd.Flags().Lookup(name) != nil })
	}
}

func isAnyOf(names ...string) func(*cobra.Command) bool {
	return func(cmd *cobra.Command) bool { return slices.Contains(names, commandName(cmd)) }
}

func takesURL(cmd *cobra.Command) bool { return kindOfArg(cmd, 0) == streamArg }

func findTopic(name string) (topic, bool) {
	at := slices.IndexFunc(topics, func(t topic) bool { return t.name == name })
	if at < 0 {
		return topic{}, false
	}
	return topics[at], true
}

// topicsOf returns the topics to which a command's help points. The root points to all of them.
func topicsOf(cmd *cobra.Command) []topic {
	return slices.DeleteFunc(slices.Clone(topics), func(t topic) bool { return cmd.HasParent() && !t.concerns(cmd) })
}

// topicsSection returns the part of a command's help that points to topics, or "".
func topicsSection(cmd *cobra.Command) string {
	var lines []string
	for _, t := range topicsOf(cmd) {
		lines = append(lines, fmt.Sprintf("  ledgerctl help %-11s  %s", t.name, t.summary))
	}
	return section("Help topics:", strings.Join(lines, "\n"))
}
