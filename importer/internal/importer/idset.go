package importer

import "github.com/RoaringBitmap/roaring/v2/roaring64"

// An idSet is a set of numbers that mostly come one after another, as a venue's ids of
// trades do. It takes about two bits for each number that is near others.
type idSet struct {
	bits roaring64.Bitmap
	// The newest run of numbers, all above those in bits; none if first is above last.
	first, last uint64
	any         bool
}

// add puts a number into the set, and reports whether it was there.
func (s *idSet) add(id uint64) bool {
	switch {
	case !s.any:
		s.any, s.first, s.last = true, id, id
	case id > s.last:
		if id != s.last+1 {
			s.keep()
			s.first = id
		}
		s.last = id
	case id >= s.first:
		return true
	default:
		return !s.bits.CheckedAdd(id)
	}
	return false
}

// has reports whether a number is in the set.
func (s *idSet) has(id uint64) bool {
	return s != nil && s.any && id <= s.last && (id >= s.first || s.bits.Contains(id))
}

// keep puts the newest run into bits.
func (s *idSet) keep() {
	s.bits.AddRange(s.first, s.last) // without the last, whose successor may not exist
	s.bits.Add(s.last)
}
