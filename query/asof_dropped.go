package query

import (
	"math"
	"slices"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// Quotes are often kept for a shorter time than fills. Of the dropped quotes only the latest time is known, so a match
// is certain only if it is not older than that:
//
//	dropped          stored quote   fill     result
//	until 10:00      10:05          10:10    the stored quote
//	until 10:00      10:15          10:10    ErrIncomplete, unless the tolerance ends after 10:00
//
// The join therefore reads no older right record, and each selected record without a match is checked.

// droppedMatches describes what retention has dropped of the right stream.
type droppedMatches struct {
	gaps   []stream.DroppedError // as the right query reports them
	latest int64                 // in the unit of the right stream
	known  []map[uint64]bool     // by key: the left codes whose strings the right stream has, or nil
}

func (d *droppedMatches) has(gap stream.DroppedError) bool {
	return d != nil && slices.ContainsFunc(d.gaps, func(known stream.DroppedError) bool { return covers(known, gap) })
}

// noteDropped collects the ranges that retention has dropped from the right stream, in j.dropped. It also leaves out
// the right records that are older than a dropped record, because the dropped record may have been the later match.
func (j *joinPlan) noteDropped() {
	d := &droppedMatches{latest: math.MinInt64}
	for i, v := range j.right.snapshots() {
		for _, gap := range v.Dropped() {
			if metafile.KindOf(gap.Reason).ByRetention() {
				d.gaps, d.latest = append(d.gaps, *j.right.of(i).placed(&gap)), max(d.latest, v.GoneUntil(gap.From))
			}
		}
	}
	if !j.strict || d.gaps == nil {
		return
	}
	d.known = make([]map[uint64]bool, len(j.keys))
	for i, key := range j.keys {
		if key.codes != nil {
			d.known[i] = map[uint64]bool{0: true}
		}
		for _, code := range key.codes {
			d.known[i][code] = true
		}
	}
	j.dropped = d
	j.right.Where(Ge("ts", d.latest))
}

// checkDropped fails if a record at the positions sel of the block's window, or at any if that is nil, has no match,
// and a dropped record may have been its match.
func (m *joiner) checkDropped(b *block, sel []uint32) error {
	if m.dropped == nil || m.null == nil {
		return nil
	}
	count, latest := len(sel), m.dropped.latest*m.rightBy
	if sel == nil {
		count = b.n
	}
	for k := range count {
		i := selectedAt(sel, k)
		if !m.null[i] {
			continue
		}
		ts := int64(b.values64(colTime)[i])*m.leftBy + m.offset
		isWithinReach := ts <= latest || uint64(ts-latest) <= m.tolerance
		if isWithinReach && m.mayHaveKey(b, i) {
			gap := m.dropped.gaps[len(m.dropped.gaps)-1]
			gap.Reason += metafile.InJoinedStream
			return incomplete(&gap)
		}
	}
	return nil
}

// mayHaveKey is false if no right record can ever have had the key of a left one.
func (m *joiner) mayHaveKey(b *block, i int) bool {
	for c, key := range m.joinPlan.keys {
		if key.leftWords != nil {
			continue
		}
		value := b.values64(key.left)[i]
		isNull := key.null != nil && int64(value) == *key.null
		isUnknown := value < uint64(len(key.codes)) && !m.dropped.known[c][value]
		if isNull || isUnknown {
			return false
		}
	}
	isEmptyID := func(pair joinedID) bool {
		return !slices.ContainsFunc(pair.left.words(b.s), func(word column) bool { return b.values64(word.id)[i] != 0 })
	}
	return !slices.ContainsFunc(m.idPairs, isEmptyID)
}
