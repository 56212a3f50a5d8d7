package host

import (
	"context"
	"iter"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A View is a *stream.Stream or a *stream.Reader, with its bucket attached.
type View interface {
	Info() stream.Info
	Stats() (stream.Stats, error)
	Consumers() ([]stream.ConsumerInfo, error)
	Snapshot() (*stream.Snapshot, error)
	Tail(ctx context.Context, from stream.Seq) iter.Seq2[stream.Batch, error]
}

var streams = stream.Internal(access.Key{})

// For returns a handle of v whose waits for a bucket end with ctx. A view that is neither a
// *stream.Stream nor a *stream.Reader comes back as it is.
func For[V View](ctx context.Context, v V) V {
	switch handle := any(v).(type) {
	case *stream.Stream:
		return any(handle.WithContext(ctx)).(V)
	case *stream.Reader:
		return any(handle.WithContext(ctx)).(V)
	}
	return v
}

// InVersion returns a writer or reader in the version s of its schema.
func InVersion(v View, s *schema.Schema) (View, error) {
	if w, ok := v.(*stream.Stream); ok {
		return w.WithSchema(s)
	}
	return v.(*stream.Reader).WithSchema(s)
}

// spinning returns a writer or reader whose tails wait in a busy loop.
func spinning(v View) View {
	if w, ok := v.(*stream.Stream); ok {
		return w.Spinning()
	}
	return v.(*stream.Reader).Spinning()
}
