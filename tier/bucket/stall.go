package bucket

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

var errStalled = errors.New("no byte came or went")

// A transport cancels each request whose connection stalls. It also notes delete markers in
// responses, because the S3 client does not return the headers of a failed GET.
type transport struct {
	next          http.RoundTripper
	stall, answer time.Duration
}

// markerKey is the context key of a *bool that is set if a response reports a delete marker.
type markerKey struct{}

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(req *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(req.Context())
	// The last bytes of a request may wait in the socket while the response's timeout runs.
	limit := t.stall + t.answer
	timer := time.AfterFunc(limit, func() { cancel(fmt.Errorf("%w for %v", errStalled, limit)) })
	moved := func() { timer.Reset(limit) }
	stop := func() {
		timer.Stop()
		cancel(nil)
	}
	req = req.WithContext(ctx)
	if req.Body != nil && req.Body != http.NoBody {
		req.Body = &watched{req.Body, ctx, moved, func() {}}
	}
	resp, err := t.next.RoundTrip(req)
	if err != nil {
		defer stop()
		return nil, stallOr(ctx, err)
	}
	if marker, ok := ctx.Value(markerKey{}).(*bool); ok {
		*marker = resp.Header.Get("X-Amz-Delete-Marker") == "true"
	}
	moved()
	resp.Body = &watched{resp.Body, ctx, moved, stop}
	return resp, nil
}

// stallOr returns the stall that ended ctx, or else err.
func stallOr(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); errors.Is(cause, errStalled) {
		return cause
	}
	return err
}

// watched is a body whose reading counts as progress.
type watched struct {
	io.ReadCloser
	ctx           context.Context
	moved, closed func()
}

func (w *watched) Read(b []byte) (int, error) {
	n, err := w.ReadCloser.Read(b)
	if n > 0 {
		w.moved()
	}
	if err != nil && err != io.EOF {
		err = stallOr(w.ctx, err)
	}
	return n, err
}

func (w *watched) Close() error {
	defer w.closed()
	return w.ReadCloser.Close()
}
