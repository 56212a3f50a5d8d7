package host

import (
	"context"

	"example.com/ledger/internal/access"
	"example.com/ledger/stream"
)

var streams = stream.Internal(access.Key{})

// For returns a handle of v whose waits for a bucket end with ctx. A view that is neither a
// *stream.Stream nor a *stream.Reader comes back as it is.
func For[V View](ctx context.Context, v V) V {
	switch handle := any(v).(type) {
	case *stream.Stream:
		return any(streams.StreamFor(ctx, handle)).(V)
	case *stream.Reader:
		return any(streams.ReaderFor(ctx, handle)).(V)
	}
	return v
}
