package stream

import (
	"iter"
	"math/bits"
	"sync/atomic"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/journal"
)

// Every query of trades or executions must find the segments that may contain a bust or a correction. Checking each
// segment would make the lookup of one ID linear in the size of the stream. So the sequence numbers are divided into a
// few blocks, and the answer for each block is cached until its segments change.

const (
	flagBlocks   = 16
	flagFilesMin = 32 // with fewer segment files, checking each file is cheaper than using the cache
)

// A flagMemo caches the last answer for each block.
type flagMemo [flagBlocks]atomic.Pointer[unflagged]

// unflagged is a cached answer: the ranges of a block's segments in which no record has the requested flag bits.
type unflagged struct {
	question flagQuestion
	ranges   []journal.Range
}

type flagQuestion struct {
	segments any // an indexState, which identifies the block's segments
	slot     int
	mask     int64
}

// FlaggedRanges yields, in order, the subranges of [from, to) that may have a bit of mask set in field. It omits most
// of the segments whose min and max prove that no value has such a bit.
func (snap *Snapshot) FlaggedRanges(from, to uint64, field int, mask int64) iter.Seq2[uint64, uint64] {
	return func(yield func(from, to uint64) bool) {
		next, end := from, min(to, snap.end)
		isStored := snap.base == nil && snap.substitutes == nil
		worthwhile := isStored && (len(snap.v.files) >= flagFilesMin || len(snap.v.drops) > 0)
		shift := bits.Len64((snap.end - uint64(snap.Oldest())) / (flagBlocks / 2))
		for at := from; worthwhile && at < end; {
			block := journal.Range{From: at, To: min(at|(1<<shift-1), end-1) + 1}
			memo := &snap.v.owner.flags[at>>shift%flagBlocks]
			for _, r := range snap.unflaggedIn(block, field, mask, memo) {
				if next < r.From && !yield(next, r.From) {
					return
				}
				next = r.To
			}
			at = max(block.To, next)
		}
		if next < end {
			yield(next, end)
		}
	}
}

// unflaggedIn returns the ranges of the segments that begin in block and lack the flags. It caches the result in memo.
func (snap *Snapshot) unflaggedIn(block journal.Range, field int, mask int64,
	memo *atomic.Pointer[unflagged]) []journal.Range {
	slot, _ := snap.Versions().Slot(snap.Schema().Field(field).Name)
	question := flagQuestion{segments: indexSource{snap}.State(block.From, block.To), slot: slot, mask: mask}
	if known := memo.Load(); known != nil && known.question == question {
		return known.ranges
	}
	var ranges []journal.Range
	for p, err := range snap.Outline(Seq(block.From), Seq(block.To)) {
		if err != nil || !p.inIndexState() || !index.LacksBits(p, field, mask) {
			continue
		}
		h := p.file.Header()
		if last := len(ranges) - 1; last >= 0 && ranges[last].To == h.First {
			ranges[last].To = h.End()
		} else {
			ranges = append(ranges, journal.Range{From: h.First, To: h.End()})
		}
	}
	memo.Store(&unflagged{question: question, ranges: ranges})
	return ranges
}

// inIndexState reports whether a result about the part may be cached under an indexState key. The part must be the
// start of a local sealed segment or of one in the bucket's catalogue, because the key tracks no other segments.
func (p Part) inIndexState() bool {
	if p.file == nil || p.inBase || p.file.Header().First != uint64(p.First) {
		return false
	}
	return !p.far || p.file.Listed()
}
