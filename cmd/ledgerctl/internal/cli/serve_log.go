package cli

import (
	"log"
	"log/slog"
	"time"

	"example.com/ledger/cmd/ledgerctl/internal/terminal"
	"example.com/ledger/internal/base/logqueue"
	"example.com/ledger/tier"
)

// logPatience is how long a server that has ended waits for the reader of its last lines.
const logPatience = 2 * time.Second

var logLevels = map[string]slog.Level{
	"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError,
}

// queueErrors makes all later output on standard error independent of its reader: the log, notes, warnings, and the
// error with which the command ends.
func (a *app) queueErrors() {
	a.queue = logqueue.New(terminal.Direct(a.errs))
	a.errs = terminal.Escaping(a.queue)
	if a.ownsProcess {
		log.SetOutput(a.errs) // which slog.Default writes to
	}
}

// newLog returns the log of a server. Packages that were given no logger then use it too.
func (a *app) newLog(f *serveFlags) (*slog.Logger, error) {
	level, known := logLevels[f.logLevel]
	if !known {
		return nil, usagef("--log-level: %q is not debug, info, warn or error", f.logLevel)
	}
	var handler slog.Handler
	switch options := (&slog.HandlerOptions{Level: level}); f.logFormat {
	case "text":
		handler = slog.NewTextHandler(a.errs, options)
	case "json":
		handler = slog.NewJSONHandler(a.errs, options)
	default:
		return nil, usagef("--log: %q is neither text nor json", f.logFormat)
	}
	if a.quiet {
		return slog.New(slog.DiscardHandler), nil
	}
	logger := slog.New(handler)
	a.queue.OnDropped(func(lines uint64) {
		logger.Error("log lines were dropped, because standard error was not read in time", "lines", lines)
	})
	if a.ownsProcess {
		slog.SetDefault(logger)
		tier.SetDefaultLogger(logger)
	}
	return logger, nil
}
