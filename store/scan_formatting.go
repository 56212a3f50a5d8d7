package store

import "context"

// A formatter lets a server that formats records on several goroutines ask a scan for larger steps. The default steps
// are too small to share among goroutines.
type formatter struct {
	begin func(workers int) (records int)
}

type formatterKey struct{}

// WithFormatter returns a context that makes a scan call begin with the number of workers for each page. begin returns
// how many records the page and each step should have, or 0 for the defaults.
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
