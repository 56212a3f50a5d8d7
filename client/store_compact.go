package client

import (
	"context"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/stream"
)

// Compact implements store.Log.
func (p *part) Compact(ctx context.Context) (report stream.CompactReport, err error) {
	err = p.d.change(ctx, p.request(wirecall.OpCompact), &report)
	return report, err
}
