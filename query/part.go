package query

import (
	"errors"
	"math"
	"sync/atomic"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

var streamAPI = stream.Internal(access.Key{})

// A part is a run of records in one segment, and what is known of it without
// reading a value.
type part struct {
	stream.Part
	h      segment.Header // of a sealed one
	sealed bool
	err    error // instead of records: why they can't be read

	snapshot uint32       // its place among those of an execution
	counted  *atomic.Bool // shared by the pieces that a shuffle cuts it into; else nil

	// The edits of amendments: see amend_view.go.
	cutOff    int              // records before First that the stored part had
	corrected *segment.Segment // if not nil, the part's only record
}

// parts appends the parts of a snapshot that hold records of [from, to) to dst,
// in order. A range that is not there is a part with an error. Tiered parts come from the catalogue,
// so their headers and bounds may rule them out, but only Acquire shows that they still exist.
func parts(dst []part, v *stream.Snapshot, from, to uint64) []part {
	return candidateParts(dst, v, from, to, always, nil)
}

// candidateParts is parts without those that the times of a condition or its lookup, which may be nil, rule out.
func candidateParts(dst []part, v *stream.Snapshot, from, to uint64, where *tree, lookup *index.Lookup) []part {
	first, last := where.times()
	for p, err := range streamAPI.Snapshots().PartsWhere(v, stream.Seq(from), stream.Seq(to),
		index.Filter{First: first, Last: last, Lookup: lookup, Unsealed: unsealedMatch(v, where)}, nil) {
		if err != nil {
			dst = append(dst, part{err: within(err, from, to)})
			continue
		}
		dst = append(dst, partOf(p))
	}
	return dst
}

// times returns the first and the last ts for which t may hold.
func (t *tree) times() (first, last int64) {
	times := domain(schema.I64)
	if s, ok := t.conjunct(colTime); ok {
		times = s.hull()
	}
	return int64(order(times.lo, true)), int64(order(times.hi, true))
}

// startByTime moves from past the segments that end before the times of a condition, and past the gaps among them.
func startByTime(v *stream.Snapshot, from, to uint64, where *tree) uint64 {
	first, _ := where.times()
	filter := index.Filter{First: first, Last: math.MaxInt64, Uncounted: true}
	for p, err := range streamAPI.Snapshots().PartsWhere(v, stream.Seq(from), stream.Seq(to), filter, nil) {
		if err == nil {
			return uint64(p.First)
		}
		if !errors.Is(err, stream.ErrDropped) {
			return from
		}
	}
	return to
}

// unlisted returns how many records of [from, to) are neither in the parts nor in their gaps.
func unlisted(list []part, from, to uint64) int {
	n := int64(to - from)
	for i := range list {
		n -= int64(list[i].Len())
		if d, ok := errors.AsType[*stream.DroppedError](list[i].err); ok {
			n -= int64(d.To - d.From)
		}
	}
	return int(min(n, math.MaxInt))
}

func partOf(p stream.Part) part {
	h, ok := p.Header()
	return part{Part: p, h: h, sealed: ok}
}

// within cuts the range that a *stream.DroppedError names down to [from, to).
func within(err error, from, to uint64) error {
	d, ok := errors.AsType[*stream.DroppedError](err)
	if !ok {
		return err
	}
	return &stream.DroppedError{From: max(d.From, stream.Seq(from)),
		To: min(d.To, stream.Seq(to)), Reason: d.Reason}
}

// front returns what retention or a known loss has taken of [from, to) before the
// snapshot's first record.
func front(v *stream.Snapshot, from, to uint64) []stream.DroppedError {
	var gone []stream.DroppedError
	for _, d := range v.Dropped() {
		if d.From = max(d.From, stream.Seq(from)); d.From >= v.First() {
			break
		}
		if d.To = min(d.To, stream.Seq(to)); d.From < d.To {
			gone = append(gone, d)
		}
	}
	return gone
}

// sorted reports whether times never go backwards.
func (p *part) sorted() bool { return p.sealed && p.h.Sorted() }

// whole reports whether all bounds that are known are those of these very records.
func (p *part) whole() bool { return p.sealed && p.h.Count == uint64(p.Len()) }

// bounds returns the order numbers between which a column's values are, if that
// is known without reading them. Those of fields cost a read of the footer.
func (p *part) bounds(id int, k schema.Kind) (span, bool) {
	var lo, hi int64
	known := true
	switch id {
	case colSeq:
		lo, hi = int64(p.First), int64(p.End-1)
	case colTime:
		lo, hi, known = p.h.MinTime, p.h.MaxTime, p.sealed
	default:
		lo, hi, known = p.Bounds(id)
	}
	return span{order(uint64(lo), k.Signed()), order(uint64(hi), k.Signed())}, known
}
