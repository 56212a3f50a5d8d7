// Package cli is the command ledgerctl: its verbs, its exit codes, and what it
// prints where. Data goes to standard output, all else to standard error.
package cli

import (
	"cmp"
	"context"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/base/logqueue"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/store"
	"example.com/ledger/tier"
)

// An app is one run of the command.
type app struct {
	in   *os.File
	out  *output
	errs io.Writer // escapes control characters once the run has begun

	inTerminal, outTerminal, errTerminal bool
	width                                int // of the terminal that shows standard output; 0: any

	imported sync.Map // by *store.Stream: a function that reports whether an import has written to it

	outFile bool // out is a file that the user named
	quiet   bool
	noColor bool
	ctx     context.Context           // of the run: it ends with a signal
	began   bool                      // a verb has accepted its flags and arguments
	stream  string                    // the directory it is about, for hints
	part    *partListing              // where a verb is run for each partition; nil elsewhere
	stores  map[string]*store.Store   // that the command has opened, by location
	version flagValue[int]            // --schema-version
	stale   *flagValue[time.Duration] // --max-staleness
	anyAge  bool                      // without that flag, the command accepts a node that lags
	zone    flagValue[*time.Location] // --tz, in which listings have their times
	args    []string                  // as they were given
	signing *signingFlags             // of the running command; nil if it has none
	signers map[*cobra.Command]*signingFlags
	shared  bool // stores belongs to a Runner and outlives the command

	diesOfInterrupt bool          // Ctrl-C has ended a dialogue
	notedBound      bool          // see parseBound
	patience        time.Duration // for tests; 0 is importPatience

	ownsProcess bool             // it may set the process's default loggers
	queue       *logqueue.Writer // below errs in a server; otherwise nil
}

// Main runs the command with the process's arguments and returns its exit code.
func Main() int {
	// A closed pipe is to be an error of the write, not the end of the process:
	// an append has a stream to close.
	signal.Ignore(syscall.SIGPIPE)
	ctx, stop := signal.NotifyContext(context.Background(), endings()...)
	defer stop()
	context.AfterFunc(ctx, stop) // a second Ctrl-C ends the process at once

	a := &app{
		in: os.Stdin, out: newOutput(os.Stdout), errs: os.Stderr,
		inTerminal:  term.IsTerminal(int(os.Stdin.Fd())),
		outTerminal: term.IsTerminal(int(os.Stdout.Fd())),
		errTerminal: term.IsTerminal(int(os.Stderr.Fd())),
		ownsProcess: true,
	}
	a.width = terminalWidth(os.Stdout, a.outTerminal)
	tier.SetDefaultLogger(a.bucketLog())
	memo.Process.UseDirectory(memo.UserDirectory())
	code := a.run(ctx, os.Args[1:])
	if a.diesOfInterrupt {
		stop()
		dieOfInterrupt()
	}
	return code
}

// dieOfInterrupt ends the process by SIGINT. A shell continues its loop after a command that has only exited.
func dieOfInterrupt() {
	self, err := os.FindProcess(os.Getpid())
	if err == nil && self.Signal(os.Interrupt) == nil {
		time.Sleep(time.Second) // another thread may get the signal
	}
}

// endings are the signals that end a verb in order. One that was ignored when
// the process began, as nohup does, stays so.
func endings() []os.Signal {
	var list []os.Signal
	for _, s := range []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP} {
		if !signal.Ignored(s) {
			list = append(list, s)
		}
	}
	return list
}

func (a *app) run(ctx context.Context, args []string) int {
	a.ctx, a.errs, a.args = ctx, terminal.Escaping(a.errs), args
	root := newRootFor(a, args)
	defer releaseFlags(root)
	root.SetArgs(args)
	root.SetIn(a.in)
	root.SetOut(a.out)
	root.SetErr(a.errs)
	cmd, err := root.ExecuteContextC(ctx)
	if err != nil && cmd.HasSubCommands() {
		err = cmp.Or(unknownCommand(cmd, args), err)
	}
	if ferr := a.out.Flush(); err == nil {
		err = ferr
	}
	code := a.exit(cmd, err)
	if a.queue != nil {
		a.queue.Flush(logPatience)
	}
	return code
}

// color reports whether w's terminal may be sent escape sequences.
func (a *app) color(terminal bool) bool {
	return terminal && !a.noColor && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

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
