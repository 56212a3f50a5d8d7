package records

import "sync/atomic"

// SideForms tells how an input has given its sides so far. A sign counts as a word.
type SideForms struct{ hasWord, hasNumber atomic.Bool }

// AreWords reports whether all sides were words. A number among them may follow any convention.
func (s *SideForms) AreWords() bool { return s.hasWord.Load() && !s.hasNumber.Load() }
