package server

import (
	"context"
	"errors"
	"net/http"

	"example.com/ledger/evidence"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// classes are the engine's errors, the first that matches counts.
var classes = []struct {
	err    error
	status int
	code   string
}{
	{wire.ErrUnauthorized, http.StatusUnauthorized, "unauthenticated"},
	{ErrAccess, http.StatusForbidden, "access"},
	{ErrReadOnly, http.StatusForbidden, "read_only"},
	{ErrScanTime, http.StatusServiceUnavailable, "scan_time"},
	{ErrScanQueue, http.StatusTooManyRequests, "too_many_scans"},
	{query.ErrMemoryBusy, http.StatusTooManyRequests, "query_memory"},
	{ErrVerifying, http.StatusTooManyRequests, "verifying"},
	{ErrExpression, http.StatusBadRequest, "invalid"},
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
	{report.ErrUndecided, http.StatusUnprocessableEntity, "undecided"},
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

// reasonOther is that of an error without a class.
const reasonOther = "failed"

// Classify returns the word by which metrics and the HTTP API name the reason for an error, and its HTTP status.
func Classify(err error) (reason string, status int) {
	for _, c := range classes {
		if errors.Is(err, c.err) {
			return c.code, c.status
		}
	}
	return reasonOther, http.StatusServiceUnavailable
}

// wireClasses are the errors for which the HTTP API has no code.
var wireClasses = []struct {
	err    error
	reason string
}{
	{wire.ErrOverloaded, "overloaded"},
	{store.ErrDuplicate, "duplicate"},
	{store.ErrKeysGone, "keys_gone"},
	{wire.ErrFenced, "fenced"},
	{wire.ErrAborted, "aborted"},
	{wire.ErrProtocol, "protocol"},
	{wire.ErrChecksum, "protocol"},
	{wire.ErrNoHandle, "protocol"},
	{stream.ErrExists, "exists"},
	{errors.ErrUnsupported, "unsupported"},
}

// wireReason returns the reason for an error of the wire protocol.
func wireReason(err error) string {
	if reason, _ := Classify(err); reason != reasonOther {
		return reason
	}
	for _, c := range wireClasses {
		if errors.Is(err, c.err) {
			return c.reason
		}
	}
	if errors.As(err, new(*report.ArgumentError)) {
		return "invalid"
	}
	return reasonOther
}
