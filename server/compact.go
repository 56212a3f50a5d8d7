package server

import (
	"context"

	"example.com/ledger/stream"
)

// Compact implements store.Log. A pass may take longer than other changes, so only ctx limits it.
func (l *log) Compact(ctx context.Context) (report stream.CompactReport, err error) {
	err = l.maintain(ctx, func(m maintainer) (err error) {
		report, err = m.Compact(ctx)
		return err
	})
	return report, err
}

// Compact implements maintainer.
func (s replicatedStream) Compact(ctx context.Context) (stream.CompactReport, error) {
	reports, err := s.node.Compact(ctx, s.h.Name())
	return single(reports, err)
}

// compactedFrom returns the rest of the compacted range if next is in it. A Records frame holds consecutive
// records, so it cannot carry those of a base file.
func compactedFrom(snap *stream.Snapshot, next stream.Seq) error {
	if r, ok := snap.Compacted(); ok && r.From <= next && next < r.To {
		return &r
	}
	return nil
}
