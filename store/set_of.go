package store

import (
	"example.com/ledger/internal/base/access"
	"example.com/ledger/partition"
)

// Internal returns operations for Ledger's own packages. It is not part of the supported API.
func Internal(access.Key) internalAPI { return internalAPI{} }

type internalAPI struct{}

// SetOf returns the layout of the set that s belongs to, and s's partition index. ok is false if s is not a partition.
func (internalAPI) SetOf(s *Stream) (l partition.Layout, index int, ok bool) {
	l = s.driver.Layout()
	l.Key = internalAPI{}.KeyIn(l, s.Versions(), s.Schema())
	return l, s.member, s.member != whole
}
