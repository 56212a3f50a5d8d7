package query

import (
	"cmp"
	"context"
	"math"
	"slices"

	"example.com/ledger/internal/base/keytable"
	"example.com/ledger/internal/base/parallel"
)

// matches holds the joined fields for every record of a window.
type matches struct {
	values [][]uint64
	null   []bool // nil if every record has a match
}

// A joiner finds the matches of one snapshot's windows, which it receives in order.
type joiner struct {
	*joinPlan
	matches
	unmatched int64 // selected records

	keys    [][]uint64
	words   [][]uint64 // scratch: the keys that are matched by their words
	ids     []uint32
	missing []bool

	indexKeys *keytable.Table // reads those of the index, if there is one
	hints     *searchHints

	// The state of a merge. A key's value in latest is a flag, then its last record's time and fields.
	latest              *keytable.Table
	pull                func() (*rightBatch, error, bool)
	stop                func()
	batch               *rightBatch
	next                int
	ended               bool
	lastLeft, lastRight int64

	shuffled  bool       // the records come from a shuffle, which has checked their order
	converted rightBatch // the memory of batch then
}

func (j *joinPlan) newJoiner(mem *Budget) *joiner {
	m := &joiner{joinPlan: j, keys: make([][]uint64, len(j.keys)), batch: &rightBatch{}, ended: j.index != nil,
		lastLeft: math.MinInt64, lastRight: math.MinInt64}
	if j.index != nil {
		m.indexKeys, m.hints = j.index.keys.Reader(), new(searchHints)
	}
	m.matches.values = make([][]uint64, j.values())
	m.latest = keytable.New(len(j.keys), make([]uint64, 2+j.values()), mem)
	return m
}

// start returns a joiner that reads the right records itself, and must be closed.
func (j *joinPlan) start(ctx context.Context, mem *Budget) *joiner {
	m := j.newJoiner(mem)
	if j.leftIDs > 0 {
		m.latest.Expect(j.leftIDs)
	}
	m.pull, m.stop = parallel.Pull(j.read(ctx, m.latest))
	return m
}

func (m *joiner) close() {
	m.stop()
	m.latest.Free()
}

// drain reads the remaining right records: one of them may be older than a match that was made.
func (m *joiner) drain() (err error) {
	for !m.ended && err == nil {
		err = m.refill()
	}
	return err
}

func (m *joiner) refill() error {
	b, err, ok := m.pull()
	switch {
	case err != nil || !ok:
		m.ended, m.batch, m.next = true, &rightBatch{}, 0
		return err
	case !m.shuffled && (b.times[0] < m.lastRight || !slices.IsSorted(b.times)):
		return errUnordered
	}
	m.batch, m.next, m.lastRight = b, 0, b.times[len(b.times)-1]
	return nil
}

// match sets the matches at the positions sel of the block's window, or at all if that is nil. Those at other
// positions are undefined.
func (m *joiner) match(b *block, sel []uint32) error {
	selected := sel
	if 2*len(sel) > b.n { // to gather the records and scatter their matches would take longer
		sel = nil
	}
	for c, key := range m.joinPlan.keys {
		m.keys[c] = b.packed64(key.left, sel)
		if key.leftWords != nil {
			words := &sized(&m.words, len(m.keys))[c]
			m.keys[c] = key.leftWords.of(sized(words, len(m.keys[c])), m.keys[c])
		}
	}
	times := signed64(b.packed64(colTime, sel))
	for c := range m.matches.values {
		m.matches.values[c] = sized(&m.matches.values[c], b.n)
	}
	m.ids, m.missing, m.null, b.matches = sized(&m.ids, len(times)), sized(&m.missing, b.n), nil, &m.matches
	clear(m.missing)
	if m.index != nil {
		m.search(times)
	} else if err := m.mergeAll(times); err != nil {
		return err
	}
	for _, column := range m.matches.values {
		scatter(column, sel)
	}
	if m.null != nil {
		scatter(m.null, sel)
	}
	return m.checkDropped(b, selected)
}

// scatter moves the first items to the ascending positions sel.
func scatter[T any](items []T, sel []uint32) {
	for i, at := range slices.Backward(sel) {
		items[at] = items[i]
	}
}

// mergeAll matches records that are in time order.
func (m *joiner) mergeAll(times []int64) error {
	if !m.shuffled && (times[0] < m.lastLeft || !slices.IsSorted(times)) {
		return errUnordered
	}
	m.lastLeft = times[len(times)-1]
	err := m.latest.Insert(m.keys, m.ids)
	for i := 0; err == nil; err = m.refill() {
		if i = m.merge(times, i); i == len(times) {
			break
		}
	}
	return err
}

// merge matches the left records from i on, and returns the first that needs more right records.
func (m *joiner) merge(times []int64, i int) int {
	rows, stride := m.latest.Rows()[len(m.keys):], m.latest.Stride()
	right, next := m.batch, m.next
	for ; i < len(times); i++ {
		ts := times[i]*m.leftBy + m.offset
		for ; next < len(right.times) && right.times[next] <= ts; next++ {
			right.keep(next, rows, stride)
		}
		if next == len(right.times) && !m.ended {
			break
		}
		at := int(m.ids[i]) * stride
		if rows[at] == 0 || uint64(ts)-rows[at+1] > m.tolerance {
			m.missing[i], m.null = true, m.missing
		}
		for c, column := range m.matches.values {
			column[i] = rows[at+2+c]
		}
	}
	m.next = next
	return i
}

// keep makes record i the last of its key. rows begins with the first value of joiner.latest.
func (b *rightBatch) keep(i int, rows []uint64, stride int) {
	if id := b.ids[i]; id != keytable.Absent {
		at := int(id) * stride
		rows[at], rows[at+1] = 1, uint64(b.times[i])
		for c, column := range b.values {
			rows[at+2+c] = uint64(column[i])
		}
	}
}

// search matches records in any order.
func (m *joiner) search(times []int64) {
	x := m.index
	m.indexKeys.Lookup(m.keys, m.ids)
	for i, id := range m.ids {
		ts := times[i]*m.leftBy + m.offset
		at := x.find(id, ts, m.hints)
		if at < 0 || uint64(ts-x.columns[0][at]) > m.tolerance {
			m.missing[i], m.null = true, m.missing
			continue
		}
		for c, column := range m.matches.values {
			column[i] = uint64(x.columns[1+c][at])
		}
	}
}

// countUnmatched counts the selected records of the window that have no match.
func (m *joiner) countUnmatched(sel []uint32) {
	for i := 0; m.null != nil && i < cmp.Or(len(sel), len(m.null)); i++ {
		if sel == nil && m.null[i] || sel != nil && m.null[sel[i]] {
			m.unmatched++
		}
	}
}
