package lease

import (
	"bytes"
	"fmt"
)

// poison fills a record that was taken back.
const poison = 0xdb

// Lend returns the record to yield to a loop body. In strict builds that is a copy, so that
// no later record overwrites the poison of Reclaim.
func Lend(record []byte) []byte {
	if Strict {
		return bytes.Clone(record)
	}
	return record
}

// Reclaim poisons a result of Lend in strict builds.
func Reclaim(record []byte) {
	if Strict {
		for i := range record {
			record[i] = poison
		}
	}
}

var errReclaimed = fmt.Errorf("%w: record read after its loop iteration; copy it inside the loop", ErrStale)

// CheckRecord returns ErrStale if Reclaim has poisoned the record, which must not be empty.
func CheckRecord(record []byte) error {
	if Strict && bytes.Count(record, []byte{poison}) == len(record) {
		return errReclaimed
	}
	return nil
}
