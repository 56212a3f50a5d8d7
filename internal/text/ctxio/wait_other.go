//go:build !unix

package ctxio

import (
	"context"
	"io"
)

// waiter has no way to find out whether a file can be read without waiting.
func waiter(context.Context, io.ReadCloser) (wait func() error, stop func()) { return nil, nil }
