package host

import (
	"io"
	"log/slog"
	"slices"
	"testing"
)

func TestFailureLogIsQuietForAHealthyStore(t *testing.T) {
	var got []string
	log := FailureLog(func(r slog.Record) { got = append(got, r.Message) })
	log.Info("ledger: recovered")
	log.Warn("ledger: write_stall", "from", 0, "to", 8)
	log.With("stream", "s").Warn("ledger: write_stall", "error", io.ErrShortWrite)
	log.Error("tier", "err", io.EOF)
	log.Warn("ledger: resumed")
	if want := []string{"ledger: write_stall", "tier", "ledger: resumed"}; !slices.Equal(got, want) {
		t.Errorf("the log has %q, want %q", got, want)
	}
}
