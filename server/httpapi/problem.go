package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"example.com/ledger/evidence"
	"example.com/ledger/internal/text/records"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/server"
	"example.com/ledger/store"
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
	text := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "query: "), "invalid: ")
	return badRequest("%s: %s", name, text)
}

// classes are the engine's errors, the first that matches counts.
var classes = []struct {
	err    error
	status int
	code   string
}{
	{wire.ErrUnauthorized, http.StatusUnauthorized, "unauthenticated"},
	{server.ErrAccess, http.StatusForbidden, "access"},
	{server.ErrReadOnly, http.StatusForbidden, "read_only"},
	{server.ErrScanTime, http.StatusServiceUnavailable, "scan_time"},
	{server.ErrScanQueue, http.StatusTooManyRequests, "too_many_scans"},
	{query.ErrMemoryBusy, http.StatusTooManyRequests, "query_memory"},
	{server.ErrVerifying, http.StatusTooManyRequests, "verifying"},
	{server.ErrExpression, http.StatusBadRequest, "invalid"},
	{store.ErrPartial, http.StatusConflict, "partial"},
	{partition.ErrKey, http.StatusUnprocessableEntity, "partition_key"},
	{wire.ErrNotLeader, http.StatusMisdirectedRequest, "not_leader"},
	{wire.ErrDiverged, http.StatusServiceUnavailable, "diverged"},
	{wire.ErrStale, http.StatusServiceUnavailable, "stale"},
	{wire.ErrShutdown, http.StatusServiceUnavailable, "closing"},
	{wire.ErrFateUnknown, http.StatusServiceUnavailable, "unknown"},
	{evidence.ErrDisabled, http.StatusNotFound, "no_evidence"},
	{evidence.ErrNotSigned, http.StatusConflict, "not_signed"},
	{evidence.ErrTampered, http.StatusConflict, "tampered"},
	{stream.ErrName, http.StatusNotFound, "not_found"},
	{stream.ErrPoisoned, http.StatusServiceUnavailable, "poisoned"},
	{stream.ErrConsumerRemoved, http.StatusConflict, "consumer_removed"}, // before ErrNotFound, which it is, too
	{stream.ErrConsumerMoved, http.StatusConflict, "consumer_moved"},
	{stream.ErrNotFound, http.StatusNotFound, "not_found"},
	{query.ErrIncomplete, http.StatusGone, "incomplete"},
	{stream.ErrDropped, http.StatusGone, "dropped"},
	{stream.ErrCompacted, http.StatusGone, "compacted"},
	{stream.ErrRewound, http.StatusConflict, "rewound"},
	{stream.ErrStreamChanged, http.StatusConflict, "stream_changed"},
	{stream.ErrSeqMismatch, http.StatusPreconditionFailed, "seq_mismatch"},
	{stream.ErrSchemaMismatch, http.StatusPreconditionFailed, "schema_mismatch"},
	{stream.ErrSchemaChanged, http.StatusConflict, "schema_changed"},
	{stream.ErrProducerWindow, http.StatusConflict, "producer_window"},
	{stream.ErrProducerGap, http.StatusConflict, "producer_gap"},
	{stream.ErrProducerUnknown, http.StatusConflict, "producer_unknown"},
	{wire.ErrProducerBusy, http.StatusConflict, "producer_busy"},
	{stream.ErrConsumerBusy, http.StatusConflict, "consumer_busy"},
	{stream.ErrProducer, http.StatusConflict, "producer"},
	{stream.ErrBatchTooLarge, http.StatusRequestEntityTooLarge, "batch_too_large"},
	{stream.ErrNoSpace, http.StatusInsufficientStorage, "no_space"},
	{stream.ErrBusy, http.StatusServiceUnavailable, "busy"},
	{stream.ErrLocked, http.StatusServiceUnavailable, "locked"},
	{stream.ErrClosed, http.StatusServiceUnavailable, "closed"},
	{stream.ErrCorrupt, http.StatusServiceUnavailable, "corrupt"},
	{stream.ErrFault, http.StatusServiceUnavailable, "fault"},
	{stream.ErrVersion, http.StatusServiceUnavailable, "version"},
	{stream.ErrRange, http.StatusUnprocessableEntity, "range"},
	{stream.ErrOption, http.StatusUnprocessableEntity, "option"},
	{query.ErrTooMany, http.StatusUnprocessableEntity, "too_many"},
	{report.ErrState, http.StatusBadRequest, "invalid"},
	{query.ErrInvalid, http.StatusBadRequest, "invalid"},
	{context.Canceled, http.StatusServiceUnavailable, "canceled"},
	{context.DeadlineExceeded, http.StatusServiceUnavailable, "timeout"},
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
	p := problem{Status: http.StatusServiceUnavailable, Code: "failed"}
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
		for _, c := range classes {
			if errors.Is(err, c.err) {
				p.Status, p.Code = c.status, c.code
				break
			}
		}
	}
	if number := (*stream.ProducerError)(nil); errors.As(err, &number) {
		p.Newest = strconv.FormatUint(number.Newest, 10)
	}
	if errors.As(err, &dropped) {
		p.Oldest = strconv.FormatUint(uint64(dropped.To), 10)
	}
	p.Title, p.Detail = http.StatusText(p.Status), withoutDashes(plain(err))
	if leader, ok := errors.AsType[*wire.LeaderError](err); ok {
		p.LeaderAddress = leader.Service
	}
	if hint, ok := errors.AsType[*leaderHint](err); ok {
		p.Leader, p.Detail = hint.url, "this node is not the leader: send the request to "+hint.url
	}
	return p
}

// plain is an error's text on one line, without the prefix that the engine's
// packages put before theirs.
func plain(err error) string {
	text := strings.Join(strings.FieldsFunc(err.Error(), func(r rune) bool { return r == '\n' || r == '\r' }),
		"; ")
	return strings.ReplaceAll(strings.TrimPrefix(text, "ledger: "), ": ledger: ", ": ")
}

// A pathError is an error whose text names files without the server's root.
type pathError struct {
	error
	root string
}

func (e *pathError) Error() string { return strings.ReplaceAll(e.error.Error(), e.root, "") }

// Unwrap returns the error with full names.
func (e *pathError) Unwrap() error { return e.error }

// withoutRoot keeps from clients where the root is on the server.
func (h *Handler) withoutRoot(err error) error {
	return &pathError{err, strings.TrimRight(h.registry.Root(), `/\`) + "/"}
}

func writeProblem(w http.ResponseWriter, err error) {
	p := toProblem(err)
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
