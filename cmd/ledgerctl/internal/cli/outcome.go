package cli

import (
	"errors"

	"example.com/ledger/client"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// mayBeAppended reports whether records of the batch that failed with err can be in the stream.
// A message must then neither say that nothing was appended nor advise sending the batch again.
func mayBeAppended(err error) bool {
	return errors.Is(err, client.ErrFateUnknown) || errors.Is(err, stream.ErrPoisoned) ||
		errors.Is(err, stream.ErrProducerWindow) || errors.Is(err, store.ErrPartial)
}
