// Command desk is a small trading desk of four programs, each a file of a page or two,
// which run side by side on one directory for as long as you like:
//
//	desk gateway DIR    takes orders into a journal, and keeps the journal in order meanwhile
//	desk matcher DIR    makes fills of them, in partitions by symbol
//	desk risk DIR       follows the fills, and keeps the exposure of each symbol
//	desk endofday DIR   reports and backs up alongside the others, again and again
//	desk soak DIR TIME  runs all four, kills them at random, and checks what they wrote
//
// Kill any of them at any time, and start it again: nothing is lost, nothing comes twice.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"example.com/ledger/control"
	"example.com/ledger/partition"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := run(ctx, os.Stdout, os.Args[1:])
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(os.Stderr, "desk:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer, args []string) error {
	if len(args) == 3 && args[0] == "soak" {
		d, err := time.ParseDuration(args[2])
		if err != nil {
			return err
		}
		return soak(ctx, out, args[1], d)
	}
	if len(args) == 2 {
		switch args[0] {
		case "gateway":
			return gateway(ctx, out, args[1])
		case "matcher":
			return matcher(ctx, args[1])
		case "risk":
			return risk(ctx, args[1])
		case "endofday":
			return endOfDay(ctx, out, args[1])
		}
	}
	return errors.New("usage: desk gateway|matcher|risk|endofday DIR, or desk soak DIR TIME")
}

// Where the desk's journals are.
func ordersDir(dir string) string { return filepath.Join(dir, "orders") }
func fillsDir(dir string) string  { return filepath.Join(dir, "fills") }

// openOrders opens the journal of orders for writing, or makes it. While it is open it takes
// requests: ledgerctl seal, retain and alter work on it, and so does the end of the day.
func openOrders(dir string) (*stream.Stream, error) {
	s, err := stream.Open(ordersDir(dir), stream.OpenOptions{Schema: shapes.OrderSchema(),
		Control: control.Serve})
	if errors.Is(err, stream.ErrNotFound) {
		return stream.Create(ordersDir(dir), stream.Options{Schema: shapes.OrderSchema(),
			Capacity: 8192, AppendTime: true, Control: control.Serve})
	}
	return s, err
}

const fillPartitions = 4

// openFills opens the partitions of fills for writing, or makes them. They take requests, too.
func openFills(dir string) (*partition.Stream, error) {
	s, err := partition.Open(fillsDir(dir), partition.OpenOptions{
		OpenOptions: stream.OpenOptions{Control: control.Serve}})
	if errors.Is(err, stream.ErrNotFound) {
		return partition.Create(fillsDir(dir), partition.Options{Partitions: fillPartitions, Key: "sym",
			Options: stream.Options{Schema: shapes.FillSchema(), Capacity: 8192, AppendTime: true,
				Control: control.Serve}})
	}
	return s, err
}

// await calls open until what another program makes is there, and nobody else has it.
func await[T any](ctx context.Context, open func() (T, error)) (T, error) {
	for {
		x, err := open()
		if !errors.Is(err, stream.ErrNotFound) && !errors.Is(err, stream.ErrLocked) {
			return x, err
		}
		if err := pause(ctx, 50*time.Millisecond); err != nil {
			return x, err
		}
	}
}

// pause waits, at most until ctx ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
