package store

import "context"

// A formatter is the caller of a server's scan that can format the records of a step with several workers. The usual
// steps are too short for that.
type formatter struct {
	begin func(workers int) (records int)
}

type formatterKey struct{}

// WithFormatter returns a context under which a scan calls begin with the workers of each page. That returns how many
// records it wants in the page and in each step, or 0 for the usual numbers.
func (internalAPI) WithFormatter(ctx context.Context, begin func(workers int) (records int)) context.Context {
	return context.WithValue(ctx, formatterKey{}, formatter{begin})
}

// wantedRecords returns the result of the context's formatter, or 0.
func wantedRecords(ctx context.Context, workers int) int {
	if f, ok := ctx.Value(formatterKey{}).(formatter); ok {
		return f.begin(workers)
	}
	return 0
}
