// Command ledger-dropcopy receives a FIX drop copy, and appends its execution reports to a stream at any location.
// docs/drop-copy.md is its manual. It is a module of its own so that ledgerctl does not link a FIX engine.
//
// A message passes a link (link.go), the engine (engine.go, receiver.go), its session (session.go, gaps.go) and the
// queue (queue.go), whose worker stores it. ADR 0063 gives the reasons.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/pflag"

	"example.com/ledger/importer/internal/importer"
	"example.com/ledger/importer/internal/source"
	"example.com/ledger/internal/base/logqueue"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
)

const usage = `usage: ledger-dropcopy [flags] SETTINGS STREAM

Run the FIX sessions of a QuickFIX settings file, and append their execution
reports to STREAM, a directory or a URL, as "ledgerctl import --preset fix" does.
A sequence number is saved only after the reports below it are durable. If a
report cannot be stored, the program exits with 1, and the sender repeats it
next time.

`

// logPatience is how long the program waits for the reader of its last lines.
const logPatience = 2 * time.Second

type arguments struct {
	settingsFile, location string
	mapping                source.Settings
	rejects, http          string
	retry                  time.Duration
}

func main() {
	log.SetFlags(log.LstdFlags | log.LUTC)
	args, options, err := parseArguments(os.Args[1:])
	if errors.Is(err, pflag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "ledger-dropcopy:", err)
		os.Exit(2)
	}
	signal.Ignore(syscall.SIGPIPE) // a log whose reader has ended must not end the sessions
	stderr := logqueue.New(os.Stderr)
	stderr.OnDropped(func(lines uint64) {
		log.Printf("%d log lines were dropped, because standard error was not read in time", lines)
	})
	log.SetOutput(stderr)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = run(ctx, args, options)
	stop()
	code := 0
	if err != nil {
		_, _ = fmt.Fprintln(stderr, "ledger-dropcopy:", err) // the queue never fails
		code = 1
	}
	stderr.Flush(logPatience)
	os.Exit(code)
}

func parseArguments(words []string) (arguments, importer.Options, error) {
	args := arguments{mapping: source.Settings{Preset: "fix"}}
	flags := pflag.NewFlagSet("ledger-dropcopy", pflag.ContinueOnError)
	flags.Usage = func() { fmt.Print(usage, flags.FlagUsagesWrapped(80)) }
	flags.StringArrayVar(&args.mapping.Maps, "map", nil, "map `FIELD=TAG`, as in market=30:text; repeatable")
	flags.StringArrayVar(&args.mapping.Sets, "set", nil, "set `FIELD=VALUE` in all records")
	flags.StringVar(&args.mapping.Multileg, "multileg", "", "`reports` that count as fills: legs or summary (legs)")
	flags.BoolVar(&args.mapping.Values.Round, "round", false, "round values that have too many decimals")
	flags.StringVar(&args.rejects, "rejects", "", "append bad reports to this `file` as JSON lines, and continue")
	flags.StringVar(&args.mapping.Rules, "rules", "", "`file` with the senders' habits, one rule on each line")
	flags.StringVar(&args.http, "http", "", "serve /healthz and /metrics at this `address`, as in 127.0.0.1:9881")
	flags.DurationVar(&args.retry, "retry", 30*time.Second, "how long to try to store a report")
	if err := flags.Parse(words); err != nil {
		return args, importer.Options{}, err
	}
	if flags.NArg() != 2 {
		return args, importer.Options{}, errors.New("expected a settings file and a stream; --help says more")
	}
	if args.retry <= 0 {
		return args, importer.Options{}, errors.New("--retry must be above 0")
	}
	args.settingsFile, args.location = flags.Arg(0), flags.Arg(1)
	options, err := importer.Resolve(&args.mapping, []string{args.settingsFile}, nil)
	options.Note = log.Printf
	return args, options, err
}

func run(ctx context.Context, args arguments, options importer.Options) (err error) {
	settings, err := readSettings(args.settingsFile)
	if err != nil {
		return fmt.Errorf("%s: %w", args.settingsFile, err)
	}
	if args.rejects != "" {
		// A session advances past a rejected report too, so the line must be durable.
		options.Rejects = lineFile(args.rejects)
		if _, err := options.Rejects.Write(nil); err != nil {
			return err
		}
	}
	r, err := newReceiver(settings, newQueue(args))
	if err != nil {
		return err
	}
	parent, name, err := connect.Split(args.location)
	if err != nil {
		return err
	}
	open := func(ctx context.Context) (*store.Store, error) {
		return connect.Open(ctx, parent, connect.Options{OnNote: func(text string) { log.Print(text) }})
	}
	live, err := r.openLive(ctx, name, importer.LiveOptions{Options: options, Connect: open})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, live.Close()) }()
	r.queue.live = live
	if args.http != "" {
		if err := r.serveHealth(ctx, args.http); err != nil {
			return err
		}
	}
	return receive(ctx, settings, r)
}

// errFinished ends the queue after an orderly stop.
var errFinished = errors.New("the program has stopped")

// receive runs the sessions until ctx ends or a report cannot be stored.
func receive(ctx context.Context, settings *settings, r *receiver) error {
	e, err := newEngine(settings, r)
	if err != nil {
		return err
	}
	if err := e.Start(); err != nil {
		return err
	}
	log.Print("started")
	q := r.queue
	for _, s := range r.sessions {
		go s.watch(ctx)
	}
	// After a failure the exit closes the connections. The stores refuse the Logout that Stop would wait for.
	cancelStop := context.AfterFunc(ctx, func() {
		e.Stop()
		for _, s := range r.sessions {
			s.finish()
		}
		if q.flush() == nil {
			q.fail(errFinished)
		}
	})
	defer cancelStop()
	q.work()
	if cause := context.Cause(q.failed); !errors.Is(cause, errFinished) {
		err = cause
	}
	for _, s := range r.sessions {
		err = errors.Join(err, s.close())
	}
	return err
}
