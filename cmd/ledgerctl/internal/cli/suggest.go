package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"example.com/ledger/internal/base/wording"
)

// otherCommands says how Ledger does what other tools have a command for.
var otherCommands = []struct{ words, advice string }{
	{"head", "ledgerctl dump DIR --limit 10 prints the first records"},
	{"cat show print read scan view less", "ledgerctl dump DIR prints the records"},
	{"sql select", "ledger-sql LOCATION 'select …' runs SQL, and comes with the Python package"},
	{"count wc", "ledgerctl query DIR counts the records"},
	{"grep find search where filter", "ledgerctl dump DIR --where CONDITION prints the records that match: " +
		"see ledgerctl help filters"},
	{"follow watch", "ledgerctl tail DIR --follow prints new records as they arrive"},
	{"list streams", "ledgerctl ls lists the streams below a directory"},
	{"info describe schema status", "ledgerctl stat DIR shows a stream's schema, settings and statistics"},
	{"check fsck validate", "ledgerctl verify DIR checks a stream for corruption"},
	{"vwap", "ledgerctl query DIR --select 'vwap(px,qty)' computes the VWAP"},
	{"ohlc ohlcv", "ledgerctl candles DIR --every 1m prints candles"},
	{"pnl", "ledgerctl positions DIR prints positions and profit"},
	{"diff compare", "ledgerctl reconcile LEFT RIGHT --key FIELDS compares two streams"},
	{"load ingest insert", "ledgerctl import DIR FILE appends the rows of a file to a stream"},
	{"version", "ledgerctl --version prints the version"},
}

// otherFlags gives Ledger's spellings for the flags of other tools. The first one whose flag a command has counts.
var otherFlags = map[string][]string{
	"filter": {"--where"}, "sym": {"--symbol", `--where 'sym == "NAME"'`}, "symbol": {`--where 'sym == "NAME"'`},
	"from": {"--since"}, "start": {"--since"}, "begin": {"--since"}, "after": {"--since"},
	"to": {"--until"}, "end": {"--until"}, "before": {"--until"},
	"head": {"--limit"}, "lines": {"--limit"}, "rows": {"--limit"}, "limit": {"--lines"},
	"fields": {"--field", "--columns"}, "cols": {"--columns"}, "select": {"--columns"},
	"group": {"--by"}, "group-by": {"--by"}, "groupby": {"--by"}, "interval": {"--every"},
	"timezone": {"--tz"}, "time-zone": {"--tz"}, "zone": {"--tz"},
	"csv": {"--format csv"}, "json": {"--format json"}, "jsonl": {"--format jsonl"},
}

// harmlessCommands change no data, like all commands of the reading groups.
var harmlessCommands = []string{"verify", "status", "list", "read", "log", "check", "prove"}

func isHarmless(cmd *cobra.Command) bool {
	return isReading(cmd) || cmd.GroupID == groupHelp || cmd.HasSubCommands() ||
		slices.Contains(harmlessCommands, cmd.Name())
}

// missingCommand is the check of the arguments of a command that only has subcommands.
func missingCommand(cmd *cobra.Command, _ []string) error {
	return usagef("missing %s command", cmd.Name())
}

// unknownCommand returns the error for the word of the command line that follows parent, or nil if none follows.
func unknownCommand(parent *cobra.Command, args []string) error {
	words := slices.DeleteFunc(slices.Clone(args), func(arg string) bool {
		return arg == "-q" || arg == "--quiet" || arg == "--no-color" // they may stand anywhere
	})
	at := len(strings.Fields(commandName(parent)))
	if at >= len(words) || strings.HasPrefix(words[at], "-") {
		return nil
	}
	err := usagef("unknown command %q for %q", words[at], parent.CommandPath())
	return withAdvice(err, commandAdvice(parent, words[at]))
}

func withAdvice(err error, advice string) error {
	if advice == "" {
		return err
	}
	return fmt.Errorf("%w; %s", err, advice)
}

// commandAdvice says what to type in place of a word that is no subcommand of parent. It is "" if nothing is likely.
func commandAdvice(parent *cobra.Command, word string) string {
	word = strings.ToLower(word)
	for _, other := range otherCommands {
		if !parent.HasParent() && slices.Contains(strings.Fields(other.words), word) {
			return other.advice
		}
	}
	var likely []string
	for _, c := range parent.Commands() {
		isLikely := isSureTypo(word, c.Name())
		if isHarmless(c) {
			isLikely = isTypo(word, c.Name())
		}
		if isLikely && !c.Hidden {
			likely = append(likely, c.Name())
		}
	}
	for _, t := range topics {
		if !parent.HasParent() && isTypo(word, t.name) {
			likely = append(likely, "ledgerctl help "+t.name)
		}
	}
	return didYouMean(likely)
}

func didYouMean(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "did you mean " + strings.Join(names, " or ") + "?"
}

// adviseOnFlag adds a suggestion to the error of an unknown flag.
func (a *app) adviseOnFlag(cmd *cobra.Command, err error) error {
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		return withAdvice(err, didYouMean(likelyFlags(cmd.Flags(), a.typedFlag(unknown))))
	}
	return flagError(err)
}

// flagError names a number that is too large, which pflag would call no integer.
func flagError(err error) error {
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok || !slices.Contains([]string{"int", "int64", "uint", "uint64"}, invalid.GetFlag().Value.Type()) {
		return err
	}
	if _, parsed := strconv.ParseUint(invalid.GetValue(), 10, 63); !errors.Is(parsed, strconv.ErrRange) {
		return err
	}
	return errors.New(wording.Replace(err, invalid.Unwrap().Error(), "it is too large"))
}

// typedFlag returns the name of an unknown flag. pflag takes a name with one dash, such as -format, for a row of
// short flags, and reports only the letters from the first unknown one.
func (a *app) typedFlag(unknown *pflag.NotExistError) string {
	letters := unknown.GetSpecifiedShortnames()
	for _, arg := range a.args {
		if letters != "" && strings.HasPrefix(arg, "-") && !strings.HasPrefix(arg, "--") && strings.HasSuffix(arg, letters) {
			name, _, _ := strings.Cut(arg[1:], "=")
			return name
		}
	}
	return unknown.GetSpecifiedName()
}

// likelyFlags returns what a user may have meant by the name of a flag.
func likelyFlags(flags *pflag.FlagSet, typed string) (likely []string) {
	typed = strings.ToLower(strings.ReplaceAll(typed, "_", "-"))
	if len(typed) == 1 && flags.ShorthandLookup(typed) != nil {
		return []string{"-" + typed}
	}
	for _, spelling := range slices.Concat([]string{"--" + typed}, otherFlags[typed]) {
		name, _, _ := strings.Cut(strings.TrimPrefix(spelling, "--"), " ")
		if flags.Lookup(name) != nil {
			return []string{spelling}
		}
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && isTypo(typed, f.Name) {
			likely = append(likely, "--"+f.Name)
		}
	})
	return likely
}

// shortName is the length up to which a name is one letter away from many other words.
const shortName = 4

// isTypo reports whether typed is plausibly meant as name: it is the start of the name, or differs in one place, or
// in two places of a long name. One or two letters are near to too many names, and so is a short name without its
// first letter.
func isTypo(typed, name string) bool {
	const shortest, long = 3, 7
	if len(typed) < shortest || (len(name) <= shortName && typed[0] != name[0]) {
		return typed == name
	}
	edits := editDistance(typed, name)
	return strings.HasPrefix(name, typed) || edits <= 1 || (edits == 2 && len(name) >= long)
}

// isSureTypo is isTypo for a command that changes data. The two words must begin alike and differ in one place. In
// a short name such as seal, only two swapped letters count.
func isSureTypo(typed, name string) bool {
	if typed == "" || typed[0] != name[0] || editDistance(typed, name) > 1 {
		return false
	}
	sameLetters := slices.Equal(slices.Sorted(slices.Values([]byte(typed))), slices.Sorted(slices.Values([]byte(name))))
	return len(name) > shortName || sameLetters
}

// editDistance counts the letters to add, remove or replace, and the neighbours to swap, that turn a into b.
func editDistance(a, b string) int {
	// d[i][j] is the distance between a[:i] and b[:j].
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			if i == 0 || j == 0 {
				d[i][j] = i + j
				continue
			}
			replaced := d[i-1][j-1]
			if a[i-1] != b[j-1] {
				replaced++
			}
			d[i][j] = min(replaced, d[i-1][j]+1, d[i][j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				d[i][j] = min(d[i][j], d[i-2][j-2]+1)
			}
		}
	}
	return d[len(a)][len(b)]
}
