package wirecall

import (
	"errors"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/wording"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/partition"
	"example.com/ledger/query"
	"example.com/ledger/report"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// sentinels are the errors that a protocol.Code does not identify. Never rename one.
var sentinels = map[string]error{
	"unsupported":     errors.ErrUnsupported,
	"invalid":         query.ErrInvalid,
	"incomplete":      query.ErrIncomplete,
	"undecided":       report.ErrUndecided,
	"too_many":        query.ErrTooMany,
	"memory":          query.ErrMemory,
	"memory_busy":     query.ErrMemoryBusy,
	"unknown_option":  report.ErrUnknownOption,
	"state":           report.ErrState,
	"dictionary":      report.ErrDictionary,
	"closed_field":    dictionary.ErrClosed,
	"unverified":      dictionary.ErrUnverified,
	"key":             partition.ErrKey,
	"policy":          retention.ErrPolicy,
	"option":          stream.ErrOption,
	"range":           stream.ErrRange,
	"not_found":       stream.ErrNotFound,
	"corrupt":         stream.ErrCorrupt,
	"compacted":       stream.ErrCompacted,
	"not_compacted":   stream.ErrNotCompacted,
	"tiered":          stream.ErrTiered,
	"replicated":      stream.ErrReplicated,
	"schema_mismatch": stream.ErrSchemaMismatch,
	"schema":          schema.ErrSchema,
	"schema_range":    schema.ErrRange,

	"evidence_tampered":   evidence.ErrTampered,
	"evidence_signature":  evidence.ErrSignature,
	"evidence_malformed":  evidence.ErrMalformed,
	"evidence_key":        evidence.ErrKey,
	"evidence_disabled":   evidence.ErrDisabled,
	"evidence_not_signed": evidence.ErrNotSigned,
	"evidence_anchor":     evidence.ErrAnchor,
}

// A Failure is an error that keeps its message, and its identity for errors.Is and errors.As.
type Failure struct {
	Message string         `json:"message"`
	Wire    protocol.Error `json:"error"`
	Kinds   []string       `json:"kinds,omitempty"` // keys of sentinels
	Limit   bool           `json:"limit,omitzero"`  // the request exceeds a limit that only servers have

	Parts    []wording.Part        `json:"parts,omitempty"` // of Message, if it names parameters
	Argument *report.ArgumentError `json:"argument,omitzero"`
	Corrupt  *stream.CorruptError  `json:"corrupt,omitzero"`  // without Err
	Producer *stream.ProducerError `json:"producer,omitzero"` // without Err
	Unserved report.UnservedError  `json:"unserved,omitempty"`
}

// NewFailure converts an error, which may be nil. redact removes what a client must not see.
func NewFailure(err error, redact func(string) string) *Failure {
	if err == nil {
		return nil
	}
	f := &Failure{Message: err.Error(), Wire: *protocol.NewError(err)}
	if !errors.As(err, &f.Argument) { // which quotes only the client's input
		f.Message, f.Wire.Text = redact(f.Message), redact(f.Wire.Text)
	}
	f.Parts = wording.Parts(f.Message)
	for name, sentinel := range sentinels {
		if errors.Is(err, sentinel) {
			f.Kinds = append(f.Kinds, name)
		}
	}
	slices.Sort(f.Kinds)
	if e, ok := errors.AsType[*stream.CorruptError](err); ok {
		f.Corrupt = new(*e)
		f.Corrupt.Path, f.Corrupt.Detail, f.Corrupt.Err = redact(e.Path), redact(e.Detail), nil
	}
	if e, ok := errors.AsType[*stream.ProducerError](err); ok {
		f.Producer = new(*e)
		f.Producer.Err = nil
	}
	if e, ok := errors.AsType[report.UnservedError](err); ok {
		f.Unserved = report.UnservedError(redact(string(e)))
	}
	return f
}

// Err returns f as an error, which is nil if f is.
func (f *Failure) Err() error {
	if f == nil {
		return nil
	}
	return f
}

// Error returns the server's message.
func (f *Failure) Error() string { return f.Message }

// Unwrap returns what the server's error wrapped.
func (f *Failure) Unwrap() (errs []error) {
	if a := f.Argument; a != nil && a.Pos >= 0 && a.Pos <= len(a.Text) {
		errs = append(errs, f.Argument)
	}
	if f.Corrupt != nil {
		errs = append(errs, f.Corrupt)
	}
	if e, ok := errors.AsType[*stream.ProducerError](&f.Wire); ok && f.Producer != nil {
		e.Producer, e.First, e.End = f.Producer.Producer, f.Producer.First, f.Producer.End
		errs = append(errs, e)
	}
	if f.Unserved != "" {
		errs = append(errs, f.Unserved)
	}
	for _, name := range f.Kinds {
		if err := sentinels[name]; err != nil {
			errs = append(errs, err)
		}
	}
	return append(errs, &f.Wire)
}
