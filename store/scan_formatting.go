package store

import "context"

// A formatter is a context value with which a server asks a scan for more records per iteration. A server that formats
// records in parallel needs this, because the default batches are too small to divide among goroutines.
type formatter struct {
	begin func(workers int) (records int)
}

type formatterKey struct{}

// WithFormatter returns a context that lets the caller choose how many records a scan reads at a time (a page). Before
// each page, the scan calls the callback with its number of worker goroutines. The callback returns the number of
// records for the page and for each iteration, or 0 for the default.
func (internalAPI) WithFormatter(ctx context.Context, begin func(workers int) (records int)) context.Context {
	return context.WithValue(ctx, formatterKey{}, formatter{begin})
}

// wantedRecords returns the number of records that the formatter in ctx asks for, or 0 if there is no formatter.
func wantedRecords(ctx context.Context, workers int) int {
	if f, ok := ctx.Value(formatterKey{}).(formatter); ok {
		return f.begin(workers)
	}
	return 0
}
