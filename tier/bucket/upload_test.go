package bucket_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/tier/bucket"
)

// slowContent takes a moment for each read, as under a bandwidth limit. It counts the reads that end
// after its owner has released it.
type slowContent struct {
	bucket.Content
	released atomic.Bool
	late     atomic.Int64
	reading  atomic.Int64
}

func (c *slowContent) ReadAt(b []byte, off int64) (int, error) {
	c.reading.Add(1)
	defer c.reading.Add(-1)
	time.Sleep(5 * time.Millisecond)
	if c.released.Load() {
		c.late.Add(1)
	}
	return c.Content.ReadAt(b, off)
}

// TestResponseDuringUpload: a server may refuse an upload before it has the body. Put then reports the
// server's reason, and nothing reads the content after Put has returned.
func TestResponseDuringUpload(t *testing.T) {
	for status, code := range map[int]string{301: "PermanentRedirect", 307: "TemporaryRedirect",
		403: "AccessDenied", 503: "SlowDown"} {
		t.Run(code, func(t *testing.T) {
			var serving atomic.Int64
			b := mustOpen(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
				serving.Add(1)
				defer serving.Add(-1)
				control := http.NewResponseController(w)
				_ = control.EnableFullDuplex()
				text := "<Error><Code>" + code + "</Code><Message>why</Message></Error>"
				w.Header().Set("Content-Length", fmt.Sprint(len(text)))
				w.WriteHeader(status)
				_ = control.Flush()
				time.Sleep(10 * time.Millisecond) // the reason arrives after the headers
				_, _ = w.Write([]byte(text))
				_ = control.Flush()
				_, _ = io.Copy(io.Discard, r.Body)
			}))
			body := &slowContent{Content: bytes.NewReader(make([]byte, 16<<20))}
			err := b.Put(t.Context(), "key", body, bucket.PutOptions{})
			body.released.Store(true)
			if err == nil || !strings.Contains(err.Error(), code+": why") {
				t.Errorf("Put returned %v", err)
			}
			poll.Until(t, "the request and its reads have ended", func() bool {
				return serving.Load() == 0 && body.reading.Load() == 0
			})
			if n := body.late.Load(); n > 0 {
				t.Errorf("%d reads ended after Put had returned", n)
			}
		})
	}
}

// TestCancelDuringResponse: an upload that is canceled in the middle of its response reports the cancellation.
func TestCancelDuringResponse(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	b := mustOpen(t, mock(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", "9999")
		refuse(w, r, http.StatusServiceUnavailable, "SlowDown", "why")
		_ = http.NewResponseController(w).Flush()
		time.Sleep(20 * time.Millisecond) // lets the client begin to read the response's body
		cancel()
		<-r.Context().Done()
	}))
	err := b.Put(ctx, "key", strings.NewReader("body"), bucket.PutOptions{})
	if !errors.Is(err, context.Canceled) || bucket.Temporary(err) {
		t.Errorf("Put returned %v", err)
	}
}
