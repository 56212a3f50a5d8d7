package budget

import (
	"fmt"
	"sync"
)

// Shares is a number of bytes that several users hold for long. None of them can take it all.
type Shares struct {
	limit, each int64

	mu   sync.Mutex
	used int64
	by   map[string]int64
}

// NewShares returns limit bytes, of which one user may hold each.
func NewShares(limit, each int64) *Shares {
	return &Shares{limit: limit, each: each, by: map[string]int64{}}
}

// Hold reserves bytes for a user until release is called. The error is ErrBusy.
func (s *Shares) Hold(user string, bytes int64) (release func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case bytes > s.each-s.by[user]:
		return nil, fmt.Errorf("%w: one principal may hold %s of it", ErrBusy, size(s.each))
	case bytes > s.limit-s.used:
		return nil, fmt.Errorf("%w of %s", ErrBusy, size(s.limit))
	}
	s.used += bytes
	s.by[user] += bytes
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.used -= bytes
		s.by[user] -= bytes
		if s.by[user] == 0 {
			delete(s.by, user)
		}
	}, nil
}

// Scarce reports whether more than half is held.
func (s *Shares) Scarce() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.used > s.limit/2
}
