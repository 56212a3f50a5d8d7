package cli

import (
	"errors"

	"example.com/ledger/internal/text/listing"
)

// errDiffer means that reconcile has printed differences.
var errDiffer = errors.New("the streams differ")

// A differenceListing records that it has received a row.
type differenceListing struct {
	listing.Writer
	found *bool
}

// Write implements listing.Writer.
func (l differenceListing) Write(row *listing.Row) error {
	*l.found = true
	return l.Writer.Write(row)
}

// verdict replaces success by errDiffer if there were differences, even if their reader has exited.
func (q *queryCommand) verdict(err error) error {
	if !q.differs {
		return err
	}
	if err == nil {
		err = q.out.Flush()
	}
	if err == nil || errors.Is(err, errPipe) {
		return errDiffer
	}
	return err
}
