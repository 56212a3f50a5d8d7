package stream

import "fmt"

// A store locks its writer around each operation, so that an import can have the stream alone. For a single record
// that lock would cost as much as the engine's own. So the store lends out handles instead, and recalls them when it
// needs the stream. An append checks its loan under the mutex that it takes anyway.

var errRecalled = fmt.Errorf("%w: the handle was recalled", ErrClosed)

// Lend returns a handle whose appends fail with ErrClosed after the next Recall.
func (internalAPI) Lend(s *Stream) *Stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	lent := *s
	lent.loan = s.recalls + 1
	return &lent
}

// Recall ends all loans. When it returns, readers see what was appended through them.
func (internalAPI) Recall(s *Stream) error {
	s.mu.Lock()
	s.recalls++
	if s.commit && s.appended > s.durable {
		return s.awaitAndUnlock(s.appended)
	}
	s.mu.Unlock()
	return nil
}
