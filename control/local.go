package control

import (
	"example.com/ledger/stream"
)

// Local returns the Stream for a writer of this process. Closing the result closes the writer.
func Local(s *stream.Stream) *Stream { return &Stream{dir: s.Info().Dir, here: s} }
