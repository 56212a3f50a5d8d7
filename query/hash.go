package query

import (
	"slices"

	"example.com/ledger/internal/base/kernel"
	"example.com/ledger/internal/base/keytable"
)

// A hashAggregation adds records to groups whatever the keys are, through a hash
// table of the groups.
type hashAggregation struct {
	c      *cursor
	p      *plan
	groups *groups
	worker int             // its number among those of a scan
	known  *keytable.Table // reads p.known
	key    []uint64
	keys   [][]uint64 // of the selected records of a window, for each word of the key
	bucket []uint64   // of the same: their intervals
	gids   []uint32   // of the same: their groups

	watcher       *execution // if not nil, it limits the groups: see errManyKeys
	scanned       int        // for the watcher: the records of this worker's parts, with the open one
	join          *joiner    // may be nil
	kept, keptIDs []uint32   // scratch: the records that are not null
	extremes      [2]uint64  // scratch
	best          []uint64   // scratch: extremes by group
	bestIDs       []uint32   // scratch: their groups
}

// reset gets it ready for a query.
func (h *hashAggregation) reset(p *plan) {
	h.p, h.scanned = p, 0
	h.key = slices.Grow(h.key[:0], p.width)[:p.width]
}

// add adds records to groups whatever the keys are: it finds the group of
// each record, then adds up accumulator by accumulator. If timed, the interval is that of each
// record's time, else it is n.
func (h *hashAggregation) add(lo, hi int, t *tree, timed bool, n int64) error {
	early := t
	if h.join != nil {
		early = t.beforeJoin()
	}
	for i, next := lo, 0; i < hi; i = next {
		end := h.c.b.windowEnd(i, min(hi, i+h.c.windowFor(windowComputed)))
		next = end
		if h.p.stride > 0 {
			end = min(end, i+sampleRun)
			next = i + min(h.p.stride, hi-i)
		}
		if err := h.c.proceed(); err != nil {
			return err
		}
		sel, count := h.c.pick(i, end, early)
		if count > 0 && h.join != nil {
			if err := h.join.match(h.c.b, sel); err != nil {
				return err
			}
		}
		if count > 0 && early != t {
			sel, count = h.c.pick(i, end, t)
		}
		if count == 0 {
			continue
		}
		if err := h.window(sel, count, timed, n); err != nil {
			return err
		}
		if h.watcher != nil && h.watcher.outgrows(h.groups, h.scanned) {
			return errManyKeys
		}
	}
	return nil
}

// window adds the selected records of the window.
func (h *hashAggregation) window(sel []uint32, count int, timed bool, n int64) error {
	if h.join != nil {
		h.join.countUnmatched(sel)
	}
	if h.p.ranking != nil {
		return h.p.ranking.add(h.c.b, sel)
	}
	all, different := batch{sel: sel, same: len(h.p.keys) == 0 && !timed}, count
	if all.same {
		different = 1
	}
	h.keys = h.keys[:0]
	if h.p.cut != nil {
		h.keys = append(h.keys, h.buckets(sel, different, timed, n))
	}
	for _, k := range h.p.keys {
		h.keys = append(h.keys, h.c.b.packed64(k.id, sel))
	}
	if !h.p.general && !all.same && len(h.groups.table.Rows()) > cachedWords {
		return h.inPieces(all, count)
	}
	var err error
	if all.ids, err = h.find(different); err != nil {
		return err
	}
	if all.same {
		all.ids = fillWith(sized(&h.gids, count), all.ids[0])
	}
	if h.p.visit != nil {
		return h.p.visit(h, all)
	}
	return h.accumulate(all)
}

// cachedWords is the size up to which all groups stay in a core's own cache.
const cachedWords = kernel.CachedBytes / 8

// inPieces adds a few records at a time, so that only the first access to a group's row is slow.
func (h *hashAggregation) inPieces(piece batch, count int) (err error) {
	for ; piece.from < count && err == nil; piece.from += len(piece.ids) {
		if piece.ids, err = h.find(min(keytable.Batch, count-piece.from)); err == nil {
			err = h.accumulate(piece)
		}
		for c := range h.keys {
			h.keys[c] = h.keys[c][len(piece.ids):]
		}
	}
	return err
}

// find returns the groups of the first n keys.
func (h *hashAggregation) find(n int) ([]uint32, error) {
	if h.p.known == nil {
		return h.groups.find(h.keys, n)
	}
	ids := sized(&h.gids, n)
	h.known.Lookup(h.keys, ids)
	if _, most := kernel.MinMax(ids, false); most == keytable.Absent {
		return nil, errChanged
	}
	return ids, nil
}

// buckets returns the interval of each selected record.
func (h *hashAggregation) buckets(sel []uint32, count int, timed bool, n int64) []uint64 {
	if cap(h.bucket) < count {
		h.bucket = make([]uint64, max(count, h.c.b.size))
	}
	out := h.bucket[:count]
	if !timed {
		for i := range out {
			out[i] = uint64(n)
		}
		return out
	}
	cut := h.p.cut
	from, to := int64(1), int64(0)
	for i, bits := range h.c.b.packed64(colTime, sel) {
		if ts := int64(bits); ts < from || ts > to {
			n = cut.number(ts)
			from, to = cut.bounds(n)
		}
		out[i] = uint64(n)
	}
	return out
}
