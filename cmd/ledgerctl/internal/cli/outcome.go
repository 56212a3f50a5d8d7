package cli

import (
	"errors"

	"example.com/ledger/client"
	"example.com/ledger/stream"
)

// errPartlyAppended: a batch failed in one partition after others had accepted their records.
var errPartlyAppended = errors.New("some partitions accepted their records of the batch")

// mayBeAppended reports whether records of the batch that failed with err can be in the stream.
// A message must then neither say that nothing was appended nor advise sending the batch again.
func mayBeAppended(err error) bool {
	return errors.Is(err, client.ErrFateUnknown) || errors.Is(err, stream.ErrPoisoned) ||
		errors.Is(err, stream.ErrProducerWindow) || errors.Is(err, errPartlyAppended)
}
