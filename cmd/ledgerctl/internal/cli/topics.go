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
}

const filtersTopic = `  ledgerctl dump data/fills --where 'sym == "BTC-USD" && px >= 64000.00'
  ledgerctl dump data/fills --where 'sym == ? && ts >= 10m' --param BTC-USD

A condition compares fields, seq and ts with values or with each other:

  comparison   px >= 64000.00          == != < <= > >=, with decimals as printed
  list, range  sym in [1, 2]           not in [1, 2], between 1 and 5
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

func hasAnyFlag(names ...string) func(*cobra.Command) bool {
	return func(cmd *cobra.Command) bool {
		return slices.ContainsFunc(names, func(name string) bool { return cmd.Flags().Lookup(name) != nil })
	}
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
