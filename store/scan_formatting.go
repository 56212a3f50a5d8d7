package store

import "context"

// A formatter lets a server that formats records on several goroutines ask a scan for larger steps. The default steps
// are too small to share among goroutines.
type formatter struct {
	begin func(workers int) (records int)
}

type formatterKey struct{}

// WithFormatter returns a context that lets the caller size a scan's pages. Before each page, the scan passes its
// number of workers to begin. begin returns the number of records for the page and for each step, or 0 for the default.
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
