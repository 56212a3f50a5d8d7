package book

import (
	"math/bits"
	"slices"

	"example.com/ledger/internal/base/idtable"
)

// An idSet is a set of ids that mostly arrive in rising order. An id is a member if it is in
// exactly one of rising and flipped.
type idSet struct {
	rising  []uint64
	highest uint64                  // the last of rising, or 0
	flipped idtable.Table[struct{}] // bitmaps of 64 ids, none above highest
}

func (s *idSet) has(id uint64) bool {
	if id > s.highest {
		return false
	}
	return containsSorted(s.rising, id) != s.isFlipped(id)
}

// containsSorted starts by interpolating, because ids mostly grow evenly.
func containsSorted(ids []uint64, id uint64) bool {
	if len(ids) == 0 || id < ids[0] {
		return false
	}
	last := float64(len(ids) - 1)
	density, at := last/(float64(ids[len(ids)-1]-ids[0])+1), 0
	for range 4 {
		at = int(max(0, min(last, float64(at)+float64(int64(id-ids[at]))*density)))
	}
	if near := ids[max(0, at-4):min(len(ids), at+5)]; near[0] <= id && id <= near[len(near)-1] {
		return slices.Contains(near, id)
	}
	_, found := slices.BinarySearch(ids, id)
	return found
}

func (s *idSet) isFlipped(id uint64) bool {
	if s.flipped.Len == 0 {
		return false
	}
	word, _ := s.flipped.Find(id / 64)
	return word.Amount>>(id%64)&1 != 0
}

// flip adds an id that is not a member, or removes one that is.
func (s *idSet) flip(id uint64) {
	if id > s.highest {
		s.rising, s.highest = append(s.rising, id), id
		return
	}
	word, i := s.flipped.Find(id / 64)
	s.flipped.Set(i, id/64, word.Amount^1<<(id%64))
}

// sorted returns the members.
func (s *idSet) sorted() []uint64 {
	ids := slices.DeleteFunc(slices.Clone(s.rising), s.isFlipped)
	for word := range s.flipped.All {
		for rest := uint64(word.Amount); rest != 0; rest &= rest - 1 {
			if id := word.ID*64 + uint64(bits.TrailingZeros64(rest)); s.has(id) {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return ids
}
