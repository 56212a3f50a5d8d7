package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/ledger/examples/exchange/book"
	"example.com/ledger/examples/exchange/flow"
	"example.com/ledger/internal/testkit/longtest"
	queries "example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/shapes"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const (
	daysInTest   = 5
	ordersPerDay = snapshotEvery + 10_000 // so that the replay lets retention take most of each day

	// asSession makes the test binary trade one day. Its value is the directory, the day and the order of a kill.
	asSession = "EXCHANGE_TEST_SESSION"
)

func settingsOfDays(dir string) (*settings, error) {
	s := &settings{dir: dir, orders: daysInTest * ordersPerDay, symbols: 3, seed: 7, batch: 256, tz: "UTC"}
	return s, s.check(func(string) bool { return false })
}

// untilClose ends a source with the last order of a day.
type untilClose struct {
	flow.Source
	left func() int // called at the first order, when the gateway has found its place
	n    *int
}

func (s *untilClose) Next(o *shapes.Order) error {
	if s.n == nil {
		s.n = new(s.left())
	}
	if *s.n == 0 {
		return io.EOF
	}
	*s.n--
	return s.Source.Next(o)
}

// runSession recovers the exchange, and trades to the end of a day.
func runSession(description string) error {
	var day, killAfter int
	dir, numbers, _ := strings.Cut(description, "\n")
	if _, err := fmt.Sscan(numbers, &day, &killAfter); err != nil {
		return err
	}
	s, err := settingsOfDays(dir)
	if err != nil {
		return err
	}
	g, scale, _, err := s.gateway()
	if err != nil {
		return err
	}
	g.source = &untilClose{Source: g.source, left: func() int { return day*ordersPerDay - int(g.next) }}
	x := &exchange{gateway: g, engine: book.Engine{RisingIDs: true}}
	if x.journals, err = openJournals(context.Background(), dir, scale, false); err != nil {
		return err
	}
	if x.acks, err = openAcks(filepath.Join(dir, "acks")); err != nil {
		return err
	}
	if killAfter > 0 {
		x.kill = &killer{after: killAfter, out: os.Stdout}
	}
	return errors.Join(x.trade(context.Background(), &report{w: io.Discard}), x.db.Close())
}

func session(t *testing.T, dir string, day, killAfter int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), os.Args[0])
	cmd.Env = append(os.Environ(), fmt.Sprintf("%s=%s\n%d %d", asSession, dir, day, killAfter))
	out, err := cmd.CombinedOutput()
	if isKilled := strings.Contains(string(out), "SIGKILL"); isKilled != (killAfter > 0) || isKilled != (err != nil) {
		t.Fatalf("day %d, with a kill after %d orders: %v\n%s", day, killAfter, err, out)
	}
}

// ownBooks are what the matching engine knows without any journal.
type ownBooks struct {
	source    flow.Source
	engine    book.Engine
	orders    []audited
	fills     []shapes.Fill
	positions map[[2]uint32]int64 // by account and symbol
}

// tradeDay returns the volume and the VWAP of each symbol in the next day.
func (b *ownBooks) tradeDay(t *testing.T) (totals []string) {
	first := len(b.fills)
	for range ordersPerDay {
		var o shapes.Order
		if err := b.source.Next(&o); err != nil {
			t.Fatal(err)
		}
		o.Seq = uint64(len(b.orders))
		b.orders = append(b.orders, audited{Order: o})
		b.fills, _ = b.engine.Apply(&o, b.fills)
	}
	var volume, value [3]int64
	for _, f := range b.fills[first:] {
		volume[f.Sym] += int64(f.Qty)
		value[f.Sym] += int64(f.Qty) * int64(f.Px)
		bought := int64(f.Qty) * (1 - 2*int64(f.Side))
		b.positions[[2]uint32{b.orders[f.Taker].Account, uint32(f.Sym)}] += bought
		if f.Flags&shapes.FlagHidden == 0 {
			b.positions[[2]uint32{b.orders[f.Maker].Account, uint32(f.Sym)}] -= bought
		}
	}
	for sym := range volume {
		totals = append(totals, fmt.Sprint(sym, " ", volume[sym], " ", big.NewRat(value[sym], volume[sym]).FloatString(2)))
	}
	return totals
}

func (b *ownBooks) openOrders() (rows []string) {
	for o := range b.engine.All() {
		rows = append(rows, fmt.Sprint(o.ID, " ", o.Sym, " ", o.Px, " ", o.Qty))
	}
	return rows
}

func (b *ownBooks) positionRows() (rows []string) {
	for key, quantity := range b.positions {
		rows = append(rows, fmt.Sprint(key[0], " ", key[1], " ", quantity))
	}
	return rows
}

// ask runs a query that must succeed without a note. It returns some columns of its rows, and what it has saved.
func ask(t *testing.T, s *store.Stream, name string, args queries.Args, columns ...string) (rows []string, saved string) {
	t.Helper()
	args["raw"] = "true"
	table, err := s.Query(t.Context(), name, args)
	if err != nil || len(table.Notes)+len(table.Gaps) > 0 {
		t.Fatalf("%s: %v, %+v", name, err, table)
	}
	for _, row := range table.Rows {
		var cells []string
		for _, name := range columns {
			cell := row[slices.IndexFunc(table.Columns, func(c queries.Column) bool { return c.Name == name })]
			if average, _ := new(big.Rat).SetString(cell); name == "vwap" {
				cell = average.FloatString(2)
			}
			cells = append(cells, cell)
		}
		rows = append(rows, strings.Join(cells, " "))
	}
	return rows, string(table.State)
}

func wantRows(t *testing.T, what string, got, want []string) {
	t.Helper()
	slices.Sort(got)
	slices.Sort(want)
	if len(got) != len(want) || len(want) == 0 {
		t.Fatalf("%s: %d rows, want %d", what, len(got), len(want))
	}
	for i := range want {
		if got[i] != want[i] {
			t.Fatalf("%s: got %s, want %s", what, got[i], want[i])
		}
	}
}

func TestFiveDaysWithRetentionAndKills(t *testing.T) {
	longtest.Slow(t)
	dir := t.TempDir()
	s, err := settingsOfDays(dir)
	if err != nil {
		t.Fatal(err)
	}
	own := &ownBooks{engine: book.Engine{RisingIDs: true}, positions: map[[2]uint32]int64{}}
	if own.source, err = s.generator(); err != nil {
		t.Fatal(err)
	}
	var savedOrders, savedPositions string
	for day := 1; day <= daysInTest; day++ {
		session(t, dir, day, 17_000*day)
		session(t, dir, day, 9_001)
		session(t, dir, day, 0)
		firstFill := stream.Seq(len(own.fills))
		totals := own.tradeDay(t)

		j, trades := closeDay(t, dir, own, firstFill)
		got, _ := ask(t, j.fills.Stream(), "query", queries.Args{"select": "sum(qty) as volume, vwap(px,qty) as vwap",
			"by": "sym", "from": strconv.FormatUint(uint64(firstFill), 10)}, "sym", "volume", "vwap")
		wantRows(t, fmt.Sprint("the totals of day ", day), got, totals)
		got, savedPositions = ask(t, trades, "positions", queries.Args{"opening": savedPositions, "save": "true"},
			"account", "sym", "quantity")
		wantRows(t, fmt.Sprint("the positions of day ", day), got, own.positionRows())
		got, savedOrders = ask(t, j.orders.Stream(), "orders",
			queries.Args{"fills": "fills", "open": "true", "opening": savedOrders, "save": "true"},
			"order", "sym", "px", "open")
		wantRows(t, fmt.Sprint("the open orders of day ", day), got, own.openOrders())

		dropHistory(t, j, trades)
	}
}

// closeDay opens the journals, and adds the fills from a number on to the stream of trades.
func closeDay(t *testing.T, dir string, own *ownBooks, from stream.Seq) (*journals, *store.Stream) {
	t.Helper()
	j, err := openJournals(t.Context(), dir, flow.GeneratorScale, false)
	if err != nil {
		t.Fatal(err)
	}
	trades, err := openOrCreate[shapes.Trade](t.Context(), j.db, "trade", flow.GeneratorScale, fillsCapacity, stream.Os)
	if err != nil {
		t.Fatal(err)
	}
	var batch []shapes.Trade
	err = read(t.Context(), j.fills, from, func(f *shapes.Fill) error {
		batch = append(batch, tradeOf(f, own.orders))
		return nil
	})
	for part := range slices.Chunk(batch, fillsCapacity) {
		_, appendErr := trades.Append(t.Context(), part)
		err = errors.Join(err, appendErr)
	}
	if err != nil {
		t.Fatal(err)
	}
	return j, trades.Stream()
}

// dropHistory drops all that the matcher's snapshots do not need, and closes the journals.
func dropHistory(t *testing.T, j *journals, trades *store.Stream) {
	t.Helper()
	// The matcher compares the fills since its snapshot with those that it makes again.
	keep := map[*store.Stream]uint64{j.orders.Stream(): 1, j.fills.Stream(): fillsCapacity + 1000, trades: 1}
	for s, records := range keep {
		if _, err := s.Retain(t.Context(), retention.Policy{KeepRecords: records}, false); err != nil {
			t.Fatal(err)
		}
	}
	_, isRefused := j.orders.Stream().Query(t.Context(), "orders", queries.Args{"fills": "fills"})
	first, err := trades.Locate(t.Context(), store.Start{})
	if end, _ := j.orders.Stream().Locate(t.Context(), store.Start{End: true}); end > 2*ordersPerDay && isRefused == nil {
		t.Errorf("retention has dropped none of %d orders", end)
	}
	if err = errors.Join(err, j.db.Close()); err != nil || first == 0 {
		t.Fatalf("the trades begin at %d: %v", first, err)
	}
}
