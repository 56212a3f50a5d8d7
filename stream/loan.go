package stream

import "fmt"

// Package store locks its writer around each operation, so that an import can get exclusive access. For a single
// record, that lock would cost as much as the engine's mutex. So store lends out handles instead, and revokes (recalls)
// them when it needs exclusive access. An append checks its handle under the mutex that it takes anyway.

var errRecalled = fmt.Errorf("%w: the handle was recalled", ErrClosed)

// Lend returns a handle whose appends fail with ErrClosed after the next Recall.
//
// Not public: such a handle also refuses to wait for consumers, and its caller must then know another route.
func (internalAPI) Lend(s *Stream) *Stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	lent := *s
	lent.loan = s.recalls + 1
	return &lent
}

// Recall revokes all handles from Lend. When it returns, all records appended through them are visible to readers.
//
// Not public: a program would revoke the handles of the store that has the writer.
func (internalAPI) Recall(s *Stream) error {
	s.mu.Lock()
	s.recalls++
	if s.commit && s.appended > s.durable {
		return s.awaitAndUnlock(s.appended)
	}
	s.mu.Unlock()
	return nil
}
