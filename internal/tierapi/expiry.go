package tierapi

import (
	"log/slog"
	"time"

	"example.com/ledger/stream"
)

// How often a server expires records. While something holds that back it looks more often, so that the alert ends
// soon after the remedy.
const (
	ExpireEvery     = 24 * time.Hour
	expireHeldEvery = time.Hour
)

// NoteExpiry adds what held back a server's expiry to its figures and its log, and returns when the next one is due.
func NoteExpiry(r Report, s *stream.TierStats, log *slog.Logger, name string) (pause time.Duration) {
	if r.Held != "" && r.Held != s.ExpiryHeld {
		log.Warn("the expiry in the bucket is held back", "stream", name, "by", r.Held)
	}
	s.ExpiryHeld = r.Held
	if r.Held != "" && r.Locked == 0 { // a lock has no remedy
		return expireHeldEvery
	}
	return ExpireEvery
}

// Reinstatement returns the action that brings back expired records.
func Reinstatement(back stream.Range) stream.Action {
	return stream.Action{Kind: stream.ActionReinstate, Reason: "kept by the bucket's setting",
		Ranges: []stream.Range{back}}
}
