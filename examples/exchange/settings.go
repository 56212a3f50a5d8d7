package main

import (
	"errors"
	"fmt"
	"math"
	"os"
	"time"
	_ "time/tzdata" // so that time zones don't depend on the machine

	"example.com/ledger/examples/exchange/flow"
	"example.com/ledger/stream"
	"github.com/spf13/cobra"
)

// settings are the command's flags.
type settings struct {
	dir       string
	input     string
	preset    string
	date      string
	tz        string
	orders    int
	symbols   int
	names     symbolNames
	seed      uint64
	flow      string
	batch     int
	killAfter int
	keep      int
	trades    bool
	quotes    bool
	quiet     bool

	day         time.Time // noon of date in tz, because daylight saving can skip midnight
	booksStream bool

	preventsSelfTrades bool
}

// The generator's day, unless --date says another.
const dateDefault = "2026-01-05"

// ordersDefault is how many orders the generator makes, unless --orders says.
const ordersDefault = flow.SessionRecords

func (s *settings) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVarP(&s.dir, "dir", "d", "", "directory of the day; made if there is none (required)")
	f.StringVarP(&s.input, "input", "i", "", "file of orders, instead of the generator")
	f.StringVar(&s.preset, "preset", "", "what the file is: lobster")
	f.StringVar(&s.date, "date", "",
		"the trading day, YYYY-MM-DD; needed with --input (generator: "+dateDefault+")")
	f.StringVar(&s.tz, "tz", "America/New_York", "time zone of the market")
	f.IntVarP(&s.orders, "orders", "n", 0,
		fmt.Sprintf("stop after so many orders; 0: the whole file (generator: %d)", ordersDefault))
	f.IntVar(&s.symbols, "symbols", 8, "generator: number of symbols")
	f.StringSliceVar((*[]string)(&s.names), "names", nil,
		"comma-separated symbol names, which also set --symbols; one name with --input")
	f.Uint64Var(&s.seed, "seed", 1, "generator: another seed is another day")
	f.StringVar(&s.flow, "flow", "",
		"generator: market, or steady for an even pace and flat prices (default: as the day began, or market)")
	f.IntVar(&s.batch, "batch", 256, "orders journaled together")
	f.IntVar(&s.killAfter, "kill-after", 0,
		"kill this process (SIGKILL) after so many acknowledged orders; 0: never")
	f.IntVar(&s.keep, "keep", 2,
		"retention at the end of the day: full segments to keep of each journal; 0 drops none")
	f.BoolVar(&s.trades, "trades", false, "also write the stream trades: the fills with their accounts")
	f.BoolVar(&s.quotes, "quotes", false, "also write the stream quotes: each change of the best bid and ask")
	f.BoolVar(&s.preventsSelfTrades, "prevent-self-trades", false,
		"generator: cancel a resting order that would trade with its own account")
	f.BoolVar(&s.booksStream, "snapshot-stream", false, "keep the snapshots in the stream books, not in a folder")
	f.BoolVarP(&s.quiet, "quiet", "q", false, "print only the end state, and what is wrong")
	cmd.MarkFlagRequired("dir")
}

// check reports all that is wrong with the settings, and works out the day.
func (s *settings) check(given func(flag string) bool) error {
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if (s.input == "") != (s.preset == "") {
		bad("--input and --preset go together")
	}
	if s.preset != "" && s.preset != "lobster" {
		bad("--preset %q: there is only lobster", s.preset)
	}
	if s.input != "" && s.date == "" {
		bad("--date: a LOBSTER file has times of day only: say of which day")
	}
	if s.input != "" && (given("symbols") || given("seed") || given("flow")) {
		bad("--symbols, --seed and --flow are the generator's, and --input replaces it")
	}
	if s.input != "" && s.preventsSelfTrades {
		bad("--prevent-self-trades: a LOBSTER file has no accounts")
	}
	if given("flow") && s.flow != marketFlow && s.flow != steadyFlow {
		bad("--flow %q: want %s or %s", s.flow, marketFlow, steadyFlow)
	}
	between := func(flag string, v, low, high int) {
		if v < low || v > high {
			bad("--%s %d: want %d to %d", flag, v, low, high)
		}
	}
	if given("names") {
		switch n := len(s.names); {
		case n < 1 || n > math.MaxUint16:
			bad("--names has %d names: want 1 to %d", n, math.MaxUint16)
		case s.input != "" && n != 1:
			bad("--names has %d names: a LOBSTER file has one symbol", n)
		case given("symbols") && n != s.symbols:
			bad("--names has %d names, but --symbols is %d: omit --symbols", n, s.symbols)
		default:
			s.symbols = n
			errs = append(errs, s.names.check())
		}
	}
	between("orders", s.orders, 0, math.MaxInt32)
	between("symbols", s.symbols, 1, 1<<16)
	between("batch", s.batch, 1, ordersCapacity)
	between("kill-after", s.killAfter, 0, math.MaxInt32)
	between("keep", s.keep, 0, math.MaxInt32)
	if s.input == "" && s.orders == 0 {
		s.orders = ordersDefault
	}
	if s.date == "" {
		s.date = dateDefault
	}
	if zone, err := time.LoadLocation(s.tz); err != nil {
		bad("--tz: %w", err)
	} else if s.day, err = time.ParseInLocation(time.DateTime, s.date+" 12:00:00", zone); err != nil {
		bad("--date %q: want YYYY-MM-DD", s.date)
	}
	return errors.Join(errs...)
}

// gateway opens where the orders come from, and tells the scale of their prices.
func (s *settings) gateway() (_ *gateway, scale uint8, close func() error, err error) {
	g := &gateway{settings: s, acknowledged: make(chan stream.Seq, 1)}
	if s.input == "" {
		if g.generator, err = s.generator(); err != nil {
			return nil, 0, nil, err
		}
		g.source = g.generator
		return g, flow.GeneratorScale, func() error { return nil }, nil
	}
	f, err := os.Open(s.input)
	if err != nil {
		return nil, 0, nil, err
	}
	g.source = flow.NewLobster(f, s.day)
	if s.orders > 0 {
		g.source = flow.Limit(g.source, s.orders)
	}
	return g, flow.LobsterScale, f.Close, nil
}

// flowKey is equal for settings that give the same orders.
func (s *settings) flowKey() string { return fmt.Sprint(s, s.day.Unix(), len(s.names)) }

// String says in a few words where the orders come from.
func (s *settings) String() string {
	if s.input != "" {
		return fmt.Sprintf("%s, a LOBSTER file of %s", s.input, s.date)
	}
	if s.flow == marketFlow {
		return fmt.Sprintf("generated, %d symbols, seed %d, market flow", s.symbols, s.seed)
	}
	return fmt.Sprintf("generated, %d symbols, seed %d", s.symbols, s.seed)
}
