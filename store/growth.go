package store

import (
	"context"
	"math/bits"
	"slices"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/format/dictfile"
)

// A warner is a Backend that can pass a warning to its user or operator.
type warner interface{ Warn(text string) }

// isMilestone reports whether code is 10,000 (dictfile.GrowthFirst), 20,000, 40,000 and so on. Dictionary codes are
// sequential, so each milestone means that the dictionary has doubled. The writer then checks for excessive growth.
func isMilestone(code uint64) bool {
	return code%dictfile.GrowthFirst == 0 && bits.OnesCount64(code/dictfile.GrowthFirst) == 1
}

// watchGrowth warns if the field seems to hold unique IDs, which would make its dictionary grow without limit.
func (s *Stream) watchGrowth(ctx context.Context, field string, codes []uint64) {
	w, canWarn := s.store.backend.(warner)
	if !canWarn || !slices.ContainsFunc(codes, isMilestone) {
		return
	}
	highest := slices.Max(codes)
	before := highest - min(highest, uint64(len(codes))) // exclude the new codes, whose records are not appended yet
	records, err := s.appended(ctx)
	if err != nil && highest < dictfile.GrowthLarge {
		return
	}
	if err != nil { // counting records needs read access, which a writer can lack; assume one record per string
		records = before
	}
	if dictfile.GrowsWithRecords(field, before, records) {
		w.Warn(s.name + ": " + dictfile.GrowthWarning(field, highest))
	}
}

// watchLookalikes warns of the first string that looks like another, such as a name with an invisible character.
func (s *Stream) watchLookalikes(field string, entries []dictionary.Entry) {
	w, canWarn := s.store.backend.(warner)
	var stated map[string]string // the field's values that Meanings defines, such as FIX's "0" for a new order
	if h := s.Versions(); h.Meanings() != nil {
		stated = h.Meanings().Values[h.Original(field)]
	}
	for _, e := range entries {
		if stated[e.Text] != "" {
			continue
		}
		if warning := dictfile.LookalikeWarning(field, e.Text); warning != "" && canWarn {
			w.Warn(s.name + ": " + warning)
			return
		}
	}
}

// appended returns the number of records that all partitions have ever received.
func (s *Stream) appended(ctx context.Context) (uint64, error) {
	set := *s
	set.member = whole
	parts, err := set.Parts(ctx)
	if err != nil {
		return 0, err
	}
	var total uint64
	for _, part := range parts {
		end, err := part.Locate(ctx, Start{End: true})
		if err != nil {
			return 0, err
		}
		total += uint64(end)
	}
	return total, nil
}
