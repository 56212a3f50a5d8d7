package ledger

import (
	"iter"

	"example.com/ledger/internal/engine/tape"
	"example.com/ledger/stream"
)

// An Entry is one record of a tape.
type Entry struct {
	Stream int        // index of its snapshot in the call to Tape
	Seq    stream.Seq // with Stream, the record's identity
	Time   int64      // in its stream's unit
	Record []byte     // in the form of docs/spec/format.md; valid until the loop's next turn
}

// Tape yields the records of several snapshots as one, by time: of partitions
// by symbol, say. Among equal times the earlier snapshot comes first. The
// records of one stream stay in its own order, also where its times go back: an
// entry is placed by the next record of its stream. The units of the streams
// must be the same for the order to mean anything.
//
// Ranges that are gone are passed over; every other error is the last pair, whose entry has no more than
// its stream. The exception is stream.ErrTiered: tiered ranges that a snapshot cannot read are
// reported first, and the loop may continue after them.
func Tape(snapshots ...*stream.Snapshot) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		for e, err := range tape.All(snapshots) {
			if !yield(Entry(e), err) {
				return
			}
		}
	}
}
