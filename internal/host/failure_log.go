package host

import (
	"context"
	"log/slog"

	"example.com/ledger/stream"
)

// FailureLog returns a logger that passes on only what has failed in the background, or has stopped failing. It is
// for a program that has not asked for a log, and so must get no line from a healthy store.
func FailureLog(write func(slog.Record)) *slog.Logger { return slog.New(failureHandler{write: write}) }

// toDefaultLog looks the logger up for each record, because a program may set it after it has opened a store.
func toDefaultLog(r slog.Record) {
	if h := slog.Default().Handler(); h.Enabled(context.Background(), r.Level) {
		_ = h.Handle(context.Background(), r) // as slog.Logger does
	}
}

type failureHandler struct {
	write func(slog.Record)
	attrs []slog.Attr
}

func (failureHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

func (h failureHandler) Handle(_ context.Context, r slog.Record) error {
	if isOnlyWait := r.Message == "ledger: "+string(stream.EventWriteStall) && !HasError(r); !isOnlyWait {
		r = r.Clone()
		r.AddAttrs(h.attrs...)
		h.write(r)
	}
	return nil
}

func (h failureHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return failureHandler{h.write, append(h.attrs[:len(h.attrs):len(h.attrs)], attrs...)}
}

func (h failureHandler) WithGroup(string) slog.Handler { return h }

// HasError reports whether a record names a cause.
func HasError(r slog.Record) (found bool) {
	r.Attrs(func(a slog.Attr) bool {
		_, found = a.Value.Any().(error)
		return !found
	})
	return found
}
