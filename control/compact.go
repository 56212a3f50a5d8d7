package control

import (
	"context"

	"example.com/ledger/stream"
)

// Compact is stream.Stream.Compact. A pass in another process continues after ctx ends.
func (s *Stream) Compact(ctx context.Context) (stream.CompactReport, error) {
	if s.here != nil {
		return s.here.Compact(ctx)
	}
	a, err := (&Stream{dir: s.dir, ctx: ctx}).ask(request{Do: "compact"})
	return a.Compacted, err
}
