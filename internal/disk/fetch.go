package disk

import "context"

// A Fetcher is a Mapping whose bytes come from elsewhere when they are wanted, as those of a
// file in object storage. Bytes that weren't fetched are zeros.
type Fetcher interface {
	Mapping
	// Fetch returns when bytes [off, off+n) are there. again fetches them although they
	// are: they were found damaged. The wait ends with ctx.
	Fetch(ctx context.Context, off, n int, again bool) error
	// FetchAhead is WillNeed for a request, which wants the bytes until ctx ends.
	FetchAhead(ctx context.Context, off, n int)
}
