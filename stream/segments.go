package stream

import (
	"cmp"
	"errors"
	"slices"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// SegmentInfo describes one segment.
type SegmentInfo struct {
	File             string // name in the stream's directory; "" for a segment in memory
	First            Seq
	Count            uint64
	MinTime, MaxTime int64 // in the stream's unit; 0 for an empty segment
	SealedAt         int64 // Unix milliseconds; 0 for a segment in memory
	Bytes            int64 // the size of the file, or of the rows in memory
	Layout           segment.Layout
	State            string // "sealed", "sealing", "active", or StateTiered from TieredSegments
}

// Segments describes the local segments, oldest first. It scans in-memory segments to find their time ranges.
func (snap *Snapshot) Segments() ([]SegmentInfo, error) {
	if snap.closed.Load() {
		return nil, ErrClosed
	}
	if err := snap.firstUnread(); err != nil {
		return nil, err
	}
	out := slices.Grow([]SegmentInfo(nil), len(snap.v.files)+len(snap.v.mems))
	for _, f := range snap.v.files {
		h := f.Header()
		if h.First >= snap.end {
			break
		}
		out = append(out, SegmentInfo{File: segment.Name(h.First), First: Seq(h.First),
			Count: h.Count, MinTime: h.MinTime,
			MaxTime: h.MaxTime, SealedAt: h.SealedAt, Bytes: f.Size(), Layout: f.Layout(), State: "sealed"})
	}
	for k, m := range snap.v.mems {
		end, state := snap.memEnd(k), "active"
		if k+1 < len(snap.v.mems) {
			state = "sealing"
		}
		if m.first > end {
			continue
		}
		rows := m.rows[:(end-m.first)*uint64(snap.v.stored.Width())]
		lo, hi := timeBounds(snap.v.stored, rows)
		out = append(out, SegmentInfo{First: Seq(m.first), Count: end - m.first, MinTime: lo, MaxTime: hi,
			Bytes: int64(len(rows)), Layout: segment.Rows, State: state})
	}
	slices.SortStableFunc(out, func(a, b SegmentInfo) int { return cmp.Compare(a.First, b.First) })
	return out, nil
}

// timeBounds returns the smallest and largest time of rows, 0 and 0 if there are none.
func timeBounds(s *schema.Schema, rows []byte) (lo, hi int64) {
	w := s.Width()
	for i := 0; i+w <= len(rows); i += w {
		t := schema.Time(rows[i:])
		if i == 0 {
			lo, hi = t, t
		}
		lo, hi = min(lo, t), max(hi, t)
	}
	return lo, hi
}

// firstUnread returns the error of the first segment file that the operating system could not read, or nil.
func (snap *Snapshot) firstUnread() error {
	if len(snap.v.unread)+len(snap.v.bad) == 0 {
		return nil
	}
	for _, err := range snap.Parts(max(snap.First(), snap.Horizon()), snap.End()) {
		if errors.Is(err, ErrFault) {
			return err
		}
	}
	return nil
}
