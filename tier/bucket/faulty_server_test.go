package bucket_test

import (
	"bytes"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync/atomic"
)

// A Fault is what an S3 server does wrong with a request.
type Fault int

const (
	// None: nothing.
	None Fault = iota
	// Late: it does what it was asked to, and answers when the client has given up.
	Late
	// Cut: it does so, and the connection ends in the middle of the answer.
	Cut
	// Full: it has no room for what is put.
	Full
	// ReadOnly: it refuses what would change something.
	ReadOnly
	// Forget: it says that it has stored an object, and hasn't.
	Forget
	// Garble: one bit of the answer's body is another one.
	Garble
	// Busy: it says 503, and does nothing.
	Busy
)

// Faulty lets a server fail: Wrap is for storetest.Fake. Choose is asked about each request, numbered from 0,
// by any number of goroutines; nil is None.
type Faulty struct {
	Choose   atomic.Pointer[func(n int, r *http.Request) Fault]
	requests atomic.Int64
}

// Set chooses from now on.
func (f *Faulty) Set(choose func(n int, r *http.Request) Fault) {
	f.requests.Store(0)
	f.Choose.Store(&choose)
}

// Always returns a choice of one fault for all requests.
func Always(x Fault) func(int, *http.Request) Fault {
	return func(int, *http.Request) Fault { return x }
}

// Wrap returns a handler that fails.
func (f *Faulty) Wrap(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fault := None
		if choose := f.Choose.Load(); choose != nil {
			fault = (*choose)(int(f.requests.Add(1)-1), r)
		}
		changes := r.Method == http.MethodPut || r.Method == http.MethodDelete
		switch {
		case fault == Busy:
			w.WriteHeader(http.StatusServiceUnavailable)
		case fault == Full && r.Method == http.MethodPut:
			_, _ = io.Copy(io.Discard, r.Body)
			w.WriteHeader(http.StatusInsufficientStorage)
		case fault == ReadOnly && changes:
			_, _ = io.Copy(io.Discard, r.Body)
			w.WriteHeader(http.StatusForbidden)
		case fault == Forget && r.Method == http.MethodPut:
			_, _ = io.Copy(io.Discard, r.Body)
			w.Header().Set("ETag", `"00000000000000000000000000000000"`)
		case fault == Late || fault == Cut || fault == Garble:
			fail(w, r, h, fault)
		default:
			h.ServeHTTP(w, r)
		}
	})
}

// fail carries a request out, and spoils the answer.
func fail(w http.ResponseWriter, r *http.Request, h http.Handler, fault Fault) {
	answer := httptest.NewRecorder()
	h.ServeHTTP(answer, r)
	if fault == Late {
		<-r.Context().Done()
		return
	}
	body := bytes.Clone(answer.Body.Bytes())
	if fault == Garble && len(body) > 0 {
		body[len(body)/2] ^= 1
	}
	maps.Copy(w.Header(), answer.Header())
	if r.Method != http.MethodHead {
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	}
	if fault == Cut {
		if len(body) > 0 {
			w.WriteHeader(answer.Code)
			_, _ = w.Write(body[:len(body)/2])
		}
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(answer.Code)
	_, _ = w.Write(body)
}
