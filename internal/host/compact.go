package host

import (
	"context"

	"example.com/ledger/control"
	"example.com/ledger/stream"
)

// Compact implements store.Log.
func (l *log) Compact(ctx context.Context) (report stream.CompactReport, err error) {
	err = l.maintain(ctx, func(s *control.Stream) (err error) {
		report, err = s.Compact(ctx)
		return err
	})
	return report, err
}
