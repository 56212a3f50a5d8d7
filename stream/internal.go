package stream

import (
	"context"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

// internalAPI has the operations that cannot be public. The comment of each gives the reason.
type internalAPI struct{}

// FS returns the file system of s, which follows the locked directory if that is moved.
//
// Not public: programs could then call an interface that must remain free to change.
func (internalAPI) FS(s *Stream) disk.FS { return s.fsys }

// AwaitIdle is awaitIdle.
//
// Not public: it is only for tests, and which work it waits for changes with the engine's goroutines.
func (internalAPI) AwaitIdle(s *Stream) { s.awaitIdle() }

// Append is Stream.Append that survives a truncated WAL file also for a single record.
//
// Not public: programs have Stream.AppendWith for that, which costs two more calls than the hot paths of packages store
// and libledger can afford.
func (internalAPI) Append(s *Stream, recs []byte) (first, end Seq, err error) {
	return s.appendWait(anySeq, recs, nil)
}

// AppendFor is appendWith for a request.
//
// Not public: without flush it breaks the promise that an asynchronous append survives the death of the process. Only a
// caller that awaits the sync before it responds may pass false.
func (internalAPI) AppendFor(ctx context.Context, s *Stream, recs []byte, o *AppendOptions,
	flush bool) (first, end Seq, repeated bool, err error) {
	return s.appendingFor(ctx).appendWith(recs, o, flush)
}

// AppendChain is appendChain.
//
// Not public: it calls stored under the stream's mutex.
func (internalAPI) AppendChain(s *Stream, recs []byte, counts []uint32, o *AppendOptions,
	stored func(first Seq, repeated bool)) (remembered int, err error) {
	return s.appendChain(recs, counts, o, stored)
}

// Begin is beginAction, for the actions that package tier performs in the bucket.
//
// Not public: it would let a program record actions that never happened, under the writer's key.
func (internalAPI) Begin(s *Stream, a Action) (done func(error), err error) { return s.beginAction(a) }
