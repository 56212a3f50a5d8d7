package index

import (
	"errors"
	"io/fs"
	"slices"
	"sort"
	"sync"
)

// A Source is one state of a stream. It answers without asking a bucket.
type Source interface {
	// Holds reports whether a read of the segment's range would get that very segment.
	Holds(Segment) bool
	// State returns a comparable value. Two sources with the same value hold the same segments in [from, to).
	State(from, to uint64) any
	// Local reports whether [from, to) can be read without a bucket.
	Local(from, to uint64) bool
}

// A proof lists the segments of a run that a source holds. It is kept for later sources in the same state, so that a
// lookup does not visit every segment.
type proof struct {
	state     any
	stretches []stretch
}

// A stretch is consecutive segments of one length. Most runs are a single one.
type stretch struct {
	first, end uint64
	each       uint64 // records in a segment
	position   int    // of the first one
}

func (s stretch) positionAt(seq uint64) int { return s.position + int((seq-s.first)/s.each) }

// proven returns the segments of the run that the source holds.
func (r *run) proven(source Source) ([]stretch, error) {
	state := source.State(r.First, r.End)
	if p := r.proof.Load(); p != nil && p.state == state {
		return p.stretches, nil
	}
	var list []Segment
	err := r.read(func(in *runReader) (err error) {
		list, err = in.segments()
		return err
	})
	if err != nil {
		return nil, err
	}
	var held []stretch
	for i, s := range list {
		switch last := len(held) - 1; {
		case !source.Holds(s):
		case last >= 0 && held[last].end == s.First && held[last].each == s.Count:
			held[last].end = s.End()
		default:
			held = append(held, stretch{first: s.First, end: s.End(), each: s.Count, position: i})
		}
	}
	r.proof.Store(&proof{state: state, stretches: held})
	return held, nil
}

func stretchAt(list []stretch, seq uint64) (stretch, bool) {
	i := sort.Search(len(list), func(i int) bool { return list[i].end > seq })
	if i == len(list) || list[i].first > seq {
		return stretch{}, false
	}
	return list[i], true
}

// A View is the index as it applies to one Source. The zero value has no runs.
type View struct {
	cache  *Cache
	runs   []*run
	source Source
}

// Fields returns the fields that some run has.
func (v View) Fields() (fields Fields) {
	for _, r := range v.runs {
		fields |= r.Fields
	}
	return fields
}

// Coverage returns the number of records for which all the fields are indexed, and the size of the runs.
func (v View) Coverage(fields Fields) (records uint64, bytes int64) {
	for _, r := range v.runs {
		bytes += r.file.Size
		if r.Fields&fields != fields || r.damaged.Load() {
			continue
		}
		held, _ := r.proven(v.source) // an unreadable run covers nothing
		for _, s := range held {
			records += s.end - s.first
		}
	}
	return records, bytes
}

// A Match is a condition that each wanted record meets. It has one of three forms.
type Match struct {
	All []*Match
	Any []*Match

	Field  int      // a stored one, which has one of some values
	Hashes []uint64 // of those values, in order
}

// hashes counts those of all terms.
func (m *Match) hashes() int {
	n := len(m.Hashes)
	for _, term := range m.All {
		n += term.hashes()
	}
	for _, term := range m.Any {
		n += term.hashes()
	}
	return n
}

// A Lookup finds the segments in which no record meets a Match. It searches a run when it is first asked about it.
// It is safe for concurrent use.
type Lookup struct {
	// ScanShortRuns gives up the search in short local runs if a list is long. Set it before the first use, and only
	// if the list's values are expected in most segments.
	ScanShortRuns bool

	view  View
	match *Match

	mu    sync.Mutex
	last  *run      // the one that was asked about last
	held  []stretch // of last
	found map[*run]candidates
	pairs []pair // scratch
}

// candidates are the segments of a run that must be read.
type candidates struct {
	all       bool
	positions []int // in order
}

// Lookup begins a lookup.
func (v View) Lookup(m *Match) *Lookup {
	return &Lookup{view: v, match: m, found: make(map[*run]candidates, len(v.runs))}
}

// Skip returns how far the records from seq on exist and cannot match, at most to end, and the number of their
// segments. That is 0 if the record seq must be read. l may be nil.
func (l *Lookup) Skip(seq, end uint64) (to uint64, segments int) {
	if l == nil {
		return seq, 0
	}
	r := runAt(l.view.runs, seq)
	if r == nil {
		return seq, 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.enter(r)
	s, held := stretchAt(l.held, seq)
	if c.all || !held {
		return seq, 0
	}
	position := s.positionAt(seq)
	to = min(s.end, end)
	if i, _ := slices.BinarySearch(c.positions, position); i < len(c.positions) {
		to = min(to, s.first+uint64(c.positions[i]-s.position)*s.each)
	}
	if to <= seq {
		return seq, 0
	}
	return to, s.positionAt(to-1) - position + 1
}

// enter makes r the last run, and returns its candidates. After any failure, those are all segments.
func (l *Lookup) enter(r *run) candidates {
	if l.last != r {
		l.last = r
		l.held, _ = r.proven(l.view.source)
	}
	c, known := l.found[r]
	if known {
		return c
	}
	r.noteLookup(l.match.hashes())
	err := r.read(func(in *runReader) (err error) {
		c, err = l.search(in, l.match)
		return err
	})
	if errors.Is(err, fs.ErrNotExist) { // it was merged
		l.view.cache.Expire()
	}
	c.all = c.all || err != nil
	l.found[r] = c
	return c
}

func (l *Lookup) search(in *runReader, m *Match) (candidates, error) {
	if m.All == nil && m.Any == nil {
		return l.searchField(in, m)
	}
	c := candidates{all: m.All != nil}
	for _, term := range m.All {
		other, err := l.search(in, term)
		if err != nil {
			return c, err
		}
		if c.all {
			c = other
		} else if !other.all {
			c.positions = slices.DeleteFunc(c.positions, func(position int) bool {
				_, both := slices.BinarySearch(other.positions, position)
				return !both
			})
		}
	}
	for _, term := range m.Any {
		other, err := l.search(in, term)
		if err != nil || other.all {
			return other, err
		}
		c.positions = inOrder(append(c.positions, other.positions...))
		if len(c.positions) == int(in.Segments) {
			break
		}
	}
	return c, nil
}

// scannedPerHash is how many records can be scanned in the time that the search for one hash takes, at least.
const scannedPerHash = 256

// costsMoreThanScan reports whether a list is too long for a run. A segment in a bucket is always worth ruling out.
func (l *Lookup) costsMoreThanScan(r *run, hashes int) bool {
	short := hashes >= longList && r.End-r.First <= uint64(hashes)*scannedPerHash
	return l.ScanShortRuns && short && l.view.source.Local(r.First, r.End)
}

func (l *Lookup) searchField(in *runReader, m *Match) (c candidates, err error) {
	if !in.Fields.Has(m.Field) || l.costsMoreThanScan(in.run, len(m.Hashes)) {
		return candidates{all: true}, nil
	}
	for rest := m.Hashes; len(rest) > 0 && len(c.positions) < int(in.Segments); {
		slot, n := in.slotOf(rest[0]), 1
		for n < len(rest) && in.slotOf(rest[n]) == slot {
			n++
		}
		if l.pairs, err = in.search(l.pairs, rest[:n]); err != nil {
			return c, err
		}
		for _, p := range l.pairs {
			if at, known := slices.BinarySearch(c.positions, positionOf(p)); !known {
				c.positions = slices.Insert(c.positions, at, positionOf(p))
			}
		}
		rest = rest[n:]
	}
	return c, nil
}

func inOrder(positions []int) []int {
	slices.Sort(positions)
	return slices.Compact(positions)
}
