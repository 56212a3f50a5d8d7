package bucket

import (
	"bytes"
	"io"
	"net/http"
	"sync"
)

// readAheadMax bounds the part of a response to an upload that is buffered. S3 sends a short error or nothing.
const readAheadMax = 1 << 20

// uploads is a transport that has finished with a request's body when RoundTrip returns.
//
// If a server responds before it has the whole body, net/http keeps reading the body in the background.
// Meanwhile the caller releases the content, and after a redirect http.Client closes the body, which makes
// the S3 client's signing reader panic.
type uploads struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t uploads) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.Body == nil || req.Body == http.NoBody {
		return t.next.RoundTrip(req)
	}
	body := &exclusiveBody{body: req.Body}
	defer func() { _ = body.Close() }()
	req = req.WithContext(req.Context())
	req.Body = body
	resp, err := t.next.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	// Closing an unfinished body breaks the connection, so the response is read first.
	ahead, err := io.ReadAll(io.LimitReader(resp.Body, readAheadMax))
	if err != nil {
		_ = resp.Body.Close()
		return nil, err
	}
	resp.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(ahead), resp.Body), resp.Body}
	return resp, nil
}

// An exclusiveBody closes its body once, between two reads, and does not read it afterwards.
type exclusiveBody struct {
	mu   sync.Mutex
	body io.ReadCloser // nil after Close
}

func (b *exclusiveBody) Read(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.body == nil {
		return 0, http.ErrBodyReadAfterClose
	}
	return b.body.Read(p)
}

func (b *exclusiveBody) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	body := b.body
	if b.body = nil; body == nil {
		return nil
	}
	return body.Close()
}
