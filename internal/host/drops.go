package host

import (
	"log/slog"

	"example.com/ledger/stream"
)

// LoggingDrops returns a hook that logs each drop, and passes all events on to next unless that is nil.
func LoggingDrops(log *slog.Logger, next func(stream.Event)) func(stream.Event) {
	return func(e stream.Event) {
		if e.Kind == stream.EventRetained && e.Err == nil {
			log.Info("ledger: retained", "dir", e.Dir, "from", e.From, "to", e.To, "records", e.Records, "rule", e.Rule)
		}
		if next != nil {
			next(e)
		}
	}
}
