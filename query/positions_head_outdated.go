package query

import (
	"context"
	"encoding/binary"
	"maps"
	"math"
	"slices"

	"github.com/klauspost/crc32"

	"example.com/ledger/stream"
)

// This file finds the positions of a head that newer records have changed.

// A headEdit is a position that has, or would have, a record of the head that does not count as it is stored.
type headEdit struct {
	Snapshot uint32
	Sum      uint32 // of the values that count in place of the stored ones
	Seq      stream.Seq
	Time     int64
	Key      holdingKey
}

func (e headEdit) place() recordPlace { return recordPlace{int(e.Snapshot), e.Seq} }

// findOutdated returns the selected positions that cannot be continued, except for those with a late fill after
// Head.Since. It also returns the edits for a new head. The error is errNoHead if any position may be outdated.
func (h *headRun) findOutdated(ctx context.Context) (outdated map[holdingKey]bool, _ []headEdit, _ error) {
	outdated = map[holdingKey]bool{}
	if err := h.checkDirection(ctx); err != nil {
		return nil, nil, err
	}
	if err := h.addOpeningChanges(ctx, outdated); err != nil {
		return nil, nil, err
	}
	edits, err := h.compareEdits(ctx, outdated)
	maps.DeleteFunc(outdated, func(key holdingKey, _ bool) bool { return !h.selects(key) })
	return outdated, edits, err
}

// checkDirection fails if the newer records show that some fills are stored newest first.
func (h *headRun) checkDirection(ctx context.Context) error {
	if h.RunsForward { // which spares a reading of the whole day after a late fill
		return nil
	}
	ends, times := h.old.ends(), noTimes
	for i, v := range h.q.snapshots() {
		own := selectedTimes{earliest: math.MaxInt64, latest: h.old.Newest}
		err := From(v).Seqs(ends[i], v.End()).eachRows(ctx, []string{"ts"}, func(rows *Rows) error {
			own.observe(rows.Bits(0))
			return nil
		})
		if err != nil {
			return err
		}
		times.include(own)
	}
	if !times.unsorted {
		return nil
	}
	earliest, latest, err := h.timesOf(ctx, picksFrom(ends))
	if err != nil {
		return err
	}
	line := h.newTimeline()
	if err := line.judge(ctx, earliest, latest, h.q.env.FileEnds); err != nil || !line.anyFalling() {
		return err
	}
	return errNoHead
}

// addOpeningChanges adds the positions in which a newer record is, or amends, a fill from before Head.Since.
func (h *headRun) addOpeningChanges(ctx context.Context, outdated map[holdingKey]bool) error {
	if h.Since == math.MinInt64 {
		return nil
	}
	ends := h.old.ends()
	late := h.stored(picksFrom(ends)).Where(Lt("ts", h.Since))
	err := h.eachKey(ctx, late, func(_ recordPlace, _ int64, key holdingKey) error {
		if outdated[key] = true; len(outdated) > outdatedMax {
			return errNoHead
		}
		return nil
	})
	if err != nil {
		return err
	}
	earlier := h.stored(nil).Where(Lt("ts", h.Since)).WatchAmendments(ends)
	earlier.env.History, earlier.env.reports = h.q.env.History, h.q.env.reports
	isUnknown := false
	earlier.env.OnOutdated = func(o Outdated) {
		isUnknown = isUnknown || o.Fill == nil || !o.Bust
		for _, key := range h.keysOf(o.Fill) {
			outdated[key] = true
		}
	}
	mode := AmendmentOptions{Mode: h.amendmentMode()}
	net, err := earlier.withHistory().amended(ctx, &mode, h.wholeFields(), ends)
	if err != nil {
		return err
	}
	if isUnknown {
		return errNoHead
	}
	for i, v := range h.q.snapshots() { // a correction may give a newer late fill to another position
		for _, edit := range net.edits[v] {
			if edit.seq < ends[i] {
				continue
			}
			for _, key := range h.keysOf(edit.rec) {
				outdated[key] = true
			}
		}
	}
	return nil
}

// An editedRecord has what the run books in place of a stored record.
type editedRecord struct {
	rec []byte // nil if the record is left out, or if only its fee is edited
	sum uint32
}

// editedRecords returns the records that the run amends or omits, or whose fee another record gives, each with a
// checksum of that change.
func (h *headRun) editedRecords() map[recordPlace]editedRecord {
	all := map[recordPlace]editedRecord{}
	for i, v := range h.q.snapshots() {
		for _, edit := range h.all.edits[v] {
			values := []byte{'e'}
			for _, name := range h.fields {
				if field, ok := h.q.s.Index(name); ok && edit.rec != nil {
					values = binary.AppendVarint(values, storedBits(h.q.s, edit.rec, field))
				}
			}
			all[recordPlace{i, edit.seq}] = editedRecord{edit.rec, crc32.Checksum(values, castagnoli)}
		}
	}
	for field, fees := range h.memoFees {
		for at, fee := range fees {
			edited := all[at]
			edited.sum = crc32.Update(edited.sum, castagnoli, binary.AppendVarint([]byte{byte(field)}, fee))
			all[at] = edited
		}
	}
	return all
}

// compareEdits adds the positions to outdated whose fills in the head have other edits now. It returns the edits for a
// new head. It reads only the records whose edits are new.
func (h *headRun) compareEdits(ctx context.Context, outdated map[holdingKey]bool) (edits []headEdit, _ error) {
	now, isKnown := h.editedRecords(), map[recordPlace]bool{}
	var ends openingEnds
	if h.old != nil {
		ends = h.old.ends()
		for _, e := range h.old.edits {
			if edited, ok := now[e.place()]; ok && edited.sum == e.Sum {
				edits, isKnown[e.place()] = append(edits, e), true
			} else if e.Time >= h.Since { // otherwise the opening has the fill, as it was edited
				outdated[h.empty.presentKey(e.Key)] = true
			}
		}
	}
	unknown := slices.DeleteFunc(slices.Collect(maps.Keys(now)), func(at recordPlace) bool {
		return isKnown[at] || (!h.mayLeave && at.seq >= ends.end(at.stream))
	})
	if len(unknown) == 0 {
		return edits, nil
	}
	records := h.stored(picksOf(len(h.q.snapshots()), unknown))
	err := h.eachKey(ctx, records, func(at recordPlace, ts int64, stored holdingKey) error {
		edited := now[at]
		for _, key := range slices.Compact(append([]holdingKey{stored}, h.keysOf(edited.rec)...)) {
			edits = append(edits, headEdit{Snapshot: uint32(at.stream), Sum: edited.sum, Seq: at.seq, Time: ts, Key: key})
			if at.seq < ends.end(at.stream) {
				outdated[key] = true
			}
		}
		return nil
	})
	return edits, err
}
