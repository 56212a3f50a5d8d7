package httpapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/server"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// A statusError is an error with its HTTP status and a code for programs.
type statusError struct {
	status int
	code   string
	err    error
}

func (e *statusError) Error() string { return e.err.Error() }

// Unwrap returns the cause.
func (e *statusError) Unwrap() error { return e.err }

func badRequest(format string, args ...any) error {
	return &statusError{http.StatusBadRequest, "invalid", fmt.Errorf(format, args...)}
}

// inParam makes a mistake in a parameter's text one of the request.
func inParam(name string, err error) error {
	return badRequest("%s: %s", name, wording.WithoutPrefix(err, "query: ", "invalid: "))
}

// A problem is an error as application/problem+json (RFC 9457).
type problem struct {
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail"`
	Code   string `json:"code"`             // for programs: one of those in docs/reference/http.md
	Fate   string `json:"fate,omitempty"`   // "unknown" if an append may have been applied
	Oldest string `json:"oldest,omitempty"` // of what was dropped: the first number that is there after it
	Newest string `json:"newest,omitempty"` // of a producer: its newest number
	Line   int    `json:"line,omitempty"`   // of the request's body

	Leader        string `json:"leader,omitempty"`         // the URL of the leader's HTTP API
	LeaderAddress string `json:"leader_address,omitempty"` // its address for the wire protocol
}

func toProblem(err error) problem {
	var p problem
	var own *statusError
	var line *records.LineError
	var dropped *stream.DroppedError
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &own):
		p.Status, p.Code = own.status, own.code
	case errors.As(err, &tooLarge):
		p.Status, p.Code = http.StatusRequestEntityTooLarge, "body_too_large"
	case errors.As(err, &line):
		p.Status, p.Code, p.Line = http.StatusUnprocessableEntity, "record", line.Line
	default:
		p.Code, p.Status = server.Classify(err)
	}
	if number := (*stream.ProducerError)(nil); errors.As(err, &number) {
		p.Newest = strconv.FormatUint(number.Newest, 10)
	}
	if errors.As(err, &dropped) {
		p.Oldest = strconv.FormatUint(uint64(dropped.To), 10)
	}
	p.Title, p.Detail = http.StatusText(p.Status), withoutDashes(wording.Plain(err))
	if leader, ok := errors.AsType[*wire.LeaderError](err); ok {
		p.LeaderAddress = leader.Service
	}
	if hint, ok := errors.AsType[*leaderHint](err); ok {
		p.Leader, p.Detail = hint.url, "this node is not the leader: send the request to "+hint.url
	}
	return p
}

// A pathError is an error whose text names files without the server's root.
type pathError struct {
	error
	root string
}

func (e *pathError) Error() string { return wording.ReplaceAll(e.error, e.root, "") }

// Unwrap returns the error with full names.
func (e *pathError) Unwrap() error { return e.error }

// withoutRoot keeps from clients where the root is on the server.
func (h *Handler) withoutRoot(err error) error {
	return &pathError{err, strings.TrimRight(h.registry.Root(), `/\`) + "/"}
}

// problemFor is toProblem in the wording that the client of a response has asked for.
func problemFor(w http.ResponseWriter, err error) problem {
	p := toProblem(err)
	if rec, ok := w.(*recorder); ok && rec.keepsFlags && p.Leader == "" {
		p.Detail = wording.Plain(err)
	}
	return p
}

func writeProblem(w http.ResponseWriter, err error) {
	p := problemFor(w, err)
	if rec, ok := w.(*recorder); ok {
		rec.refusal = p.Code
	}
	var unknown *fateError
	if errors.As(err, &unknown) {
		p.Fate = "unknown"
	}
	switch p.Status {
	case http.StatusUnauthorized:
		w.Header().Set("WWW-Authenticate", `Bearer realm="ledger"`)
	case http.StatusServiceUnavailable, http.StatusTooManyRequests:
		w.Header().Set("Retry-After", "1")
	}
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(p.Status)
	b, _ := json.Marshal(p) // strings and numbers only
	_, _ = w.Write(append(b, '\n'))
}

// A leaderHint is wire.ErrNotLeader with the URL of the leader's HTTP API.
type leaderHint struct {
	error
	url string
}

// Unwrap returns the cause.
func (e *leaderHint) Unwrap() error { return e.error }

// locateLeader adds to a follower's refusal where to send the request instead. The status stays 421:
// clients drop the Authorization header when they follow a redirect to another host.
func (c *call) locateLeader(err error) error {
	if !errors.Is(err, wire.ErrNotLeader) {
		return err
	}
	url := ""
	if c.h.o.LeaderURL != nil {
		url = strings.TrimSuffix(c.h.o.LeaderURL(c.r.Context()), "/")
	}
	if url == "" {
		c.w.Header().Set("Retry-After", "1")
		return err
	}
	c.w.Header().Set("Ledger-Leader", url)
	c.w.Header().Set("Location", url+c.r.URL.RequestURI())
	return &leaderHint{err, url}
}
