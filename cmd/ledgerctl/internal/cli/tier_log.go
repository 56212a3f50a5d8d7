package cli

import (
	"context"
	"log/slog"
	"sync"
)

// bucketLog returns a logger that prints the warnings of package tier, even with --quiet.
func (a *app) bucketLog() *slog.Logger { return slog.New(&bucketWarnings{a: a}) }

// retryLog is bucketLog for a command that reports damage itself.
func (a *app) retryLog() *slog.Logger { return slog.New(&bucketWarnings{a: a, only: "retrying"}) }

// bucketWarnings is a slog.Handler that prints each record as one warning.
type bucketWarnings struct {
	a    *app
	only string // the message to print; "" is all

	mu sync.Mutex
}

func (*bucketWarnings) Enabled(_ context.Context, l slog.Level) bool { return l >= slog.LevelWarn }
func (h *bucketWarnings) WithAttrs([]slog.Attr) slog.Handler         { return h }
func (h *bucketWarnings) WithGroup(string) slog.Handler              { return h }

func (h *bucketWarnings) Handle(_ context.Context, r slog.Record) error {
	if h.only != "" && r.Message != h.only {
		return nil
	}
	text := r.Message
	for attr := range r.Attrs {
		if err, ok := attr.Value.Any().(error); ok {
			text += ": " + oneLine(err)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.a.warnTier("%s", printable(text))
	return nil
}
