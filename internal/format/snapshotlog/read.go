package snapshotlog

import (
	"errors"
	"iter"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
)

// A Stream is a *stream.Snapshot, which this package cannot name, because the engine imports it.
type Stream[S ~uint64, B Batch] interface {
	Schema() *schema.Schema
	Backward(from, to S) iter.Seq2[B, error]
}

// A Batch is a stream.Batch.
type Batch interface {
	Rows(dst []byte) ([]byte, error)
}

// Records yields the records in [from, to) of a stream of replay snapshots, newest first, omitting data chunks.
// It skips gaps and corruption, as a replay does. Each record is valid until the next iteration.
func Records[S ~uint64, B Batch](snap Stream[S, B], from, to S) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		var rows []byte
		width := snap.Schema().Width()
		for b, err := range snap.Backward(from, to) {
			if err == nil {
				rows, err = b.Rows(rows[:0])
			}
			if errors.Is(err, streamdir.ErrDropped) || errors.Is(err, disk.ErrCorrupt) {
				continue
			}
			if err != nil {
				yield(nil, err)
				return
			}
			for at := len(rows) - width; at >= 0; at -= width {
				if Kind(rows[at:]) != KindChunk && !yield(rows[at:at+width], nil) {
					return
				}
			}
		}
	}
}

// KeepsFrom returns the first sequence number that retention must keep, according to the newest replay snapshot
// in [from, to). It returns 0 if there is no snapshot, and math.MaxUint64 if the stream is not for replay snapshots.
func KeepsFrom[S ~uint64, B Batch](snap Stream[S, B], from, to S) (uint64, error) {
	if !Is(snap.Schema()) {
		return math.MaxUint64, nil
	}
	for record, err := range Records(snap, from, to) {
		if err != nil {
			return 0, err
		}
		if c, ok := DecodeCommit(record); ok && Kind(record) == KindCommit {
			return c.KeepFrom, nil
		}
	}
	return 0, nil
}
