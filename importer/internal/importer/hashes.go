package importer

import (
	"hash/maphash"
	"slices"

	"example.com/ledger/importer/internal/hashtable"
)

// seen remembers the hashes of the newest records, at least size of them. Equal records have equal times,
// so while times only rise or only fall, a record is compared with its neighbours and needs no table.
type seen struct {
	seed     maphash.Seed
	size     int
	now, old hashtable.Table[struct{}]

	span    span       // of all times so far
	pending [][]uint64 // blocks of hashes that are in no table yet
	count   int        // of those
	run     []uint64   // the hashes of the newest time, if no record before them had it
	runTime int64
}

// add remembers a record without its sequence number, and reports whether it was there.
func (s *seen) add(ts int64, record []byte) bool {
	const runMax = 256
	h := maphash.Bytes(s.seed, record)
	switch {
	case !s.span.contains(ts):
		s.span.add(ts)
		s.endRun()
		s.run, s.runTime = append(s.run, h), ts
		return false
	case ts == s.runTime && len(s.run) > 0 && len(s.run) < runMax:
		there := slices.Contains(s.run, h)
		s.run = append(s.run, h)
		return there
	}
	s.endRun()
	for _, block := range s.pending {
		for _, h := range block {
			s.put(h)
		}
	}
	s.pending, s.count = nil, 0
	return s.put(h)
}

func (s *seen) endRun() {
	const blockSize = 8192
	if len(s.run) == 0 {
		return
	}
	last := len(s.pending) - 1
	if last < 0 {
		s.pending, last = [][]uint64{nil}, 0
	} else if len(s.pending[last])+len(s.run) > blockSize {
		s.pending, last = append(s.pending, make([]uint64, 0, blockSize)), last+1
	}
	s.pending[last] = append(s.pending[last], s.run...)
	if s.count += len(s.run); s.count-len(s.pending[0]) >= s.size {
		s.count -= len(s.pending[0])
		s.pending[0], s.pending = nil, s.pending[1:]
	}
	s.run = s.run[:0]
}

func (s *seen) put(h uint64) bool {
	if s.now.Len() >= s.size {
		s.old, s.now = s.now, hashtable.Table[struct{}]{}
	}
	_, there := s.now.Put(h)
	return there || s.old.Find(h) != nil
}

// A span is a closed range of times. Its zero value is empty.
type span struct {
	lo, hi int64
	any    bool
}

func (s *span) add(ts int64) {
	if !s.any {
		*s = span{ts, ts, true}
	}
	s.lo, s.hi = min(s.lo, ts), max(s.hi, ts)
}

func (s span) contains(ts int64) bool { return s.any && s.lo <= ts && ts <= s.hi }

func (s span) meets(o span) bool { return s.any && o.any && s.lo <= o.hi && o.lo <= s.hi }
