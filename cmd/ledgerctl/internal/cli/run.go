package cli

import (
	"context"
	"io"
	"os"

	"example.com/ledger/store"
)

// Run runs one command in this process, without a terminal, and returns its exit code.
// Canceling ctx has the effect of an interrupt.
func Run(ctx context.Context, args []string, stdin *os.File, stdout, stderr io.Writer) int {
	a := &app{in: stdin, out: newOutput(stdout), errs: stderr}
	return a.run(ctx, args)
}

// A Runner runs commands one at a time and keeps their streams open and mapped, as a server does.
type Runner struct{ stores map[string]*store.Store }

// Run is like the function Run.
func (r *Runner) Run(ctx context.Context, args []string, stdin *os.File, stdout, stderr io.Writer) int {
	if r.stores == nil {
		r.stores = map[string]*store.Store{}
	}
	a := &app{in: stdin, out: newOutput(stdout), errs: stderr, stores: r.stores, shared: true}
	return a.run(ctx, args)
}

// Close closes the streams of all commands.
func (r *Runner) Close() error { return (&app{stores: r.stores}).closeStores() }
