// Package codes finds the dictionary codes that stored records hold. A dictionary file can be
// lost or replaced by an older copy, so only the records prove that a code is unused.
package codes

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// window is the number of codes that one search covers. It bounds the size of a Set.
const window = 1 << 20

// A Set lists the codes in [From, To) that records hold in one field.
type Set struct {
	From, To uint64
	Held     map[uint64]bool
	Sides    bool // the field is the side of executions, and has records: even its 0 is a code
}

// Any reports whether a record holds a code.
func (s Set) Any() bool { return len(s.Held) > 0 || s.Sides }

// Covers reports whether the search included a code.
func (s Set) Covers(code uint64) bool { return s.From <= code && code < s.To }

// Merge adds the codes of another search and narrows s to the range that both cover.
func (s *Set) Merge(other Set) {
	s.From, s.To = max(s.From, other.From), min(s.To, other.To)
	s.Sides = s.Sides || other.Sides
	for code := range other.Held {
		s.add(code)
	}
}

func (s *Set) add(code uint64) {
	if s.Covers(code) {
		s.Held[code] = true
	}
}

func newSet(from uint64) Set { return Set{From: from, To: from + window, Held: map[uint64]bool{}} }

// InDir searches the stream in dir and its bucket for codes starting at from. A directory without
// a stream holds no codes.
func InDir(dir, field string, from uint64) (set Set, err error) {
	if _, err := os.Stat(filepath.Join(dir, metafile.StreamFile)); errors.Is(err, fs.ErrNotExist) {
		return newSet(from), nil
	}
	err = withSnapshot(context.Background(), dir, nil, func(info stream.Info, snap *stream.Snapshot) (err error) {
		set, err = InSnapshot(info, snap, field, from)
		return err
	})
	return set, err
}

func withSnapshot(ctx context.Context, dir string, bucket stream.Remote,
	f func(stream.Info, *stream.Snapshot) error) error {
	r, err := stream.OpenReaderWith(dir, stream.ReadOptions{Remote: bucket})
	if err != nil {
		return err
	}
	stored, err := r.WithSchema(r.Info().Versions().Newest().Stored) // retired fields hold codes, too
	if err != nil {
		return errors.Join(err, r.Close())
	}
	snap, err := stored.WithContext(ctx).Snapshot()
	if err == nil {
		err = errors.Join(f(stored.Info(), snap), snap.Close())
	}
	return errors.Join(err, r.Close())
}

// InSnapshot is InDir for a snapshot of the stream's local records, which must be in the newest stored schema.
func InSnapshot(info stream.Info, snap *stream.Snapshot, field string, from uint64) (Set, error) {
	set := newSet(from)
	index, ok := snap.Versions().Index(snap.Schema(), field)
	if !ok {
		return set, nil
	}
	if value, _ := snap.Versions().Default(field); value > 0 { // any record that omits the field will hold it
		set.add(uint64(value))
	}
	// In another stream, 0 may also be the empty string of a program that has yet to write its first side.
	_, executions := snap.Versions().Member(snap.Schema(), "exec")
	set.Sides = executions && snap.Versions().Original(field) == "side" && hasRecords(snap, field)
	key, start := searchKey{dir: info.Dir, field: field, tier: info.Tier, id: info.ID}, stream.Seq(0)
	for _, d := range snap.Dropped() {
		if !isTiered(d) && !metafile.KindOf(d.Reason).ByRetention() {
			key.lost += d.To - d.From
		}
	}
	if last := searches.get(key); last.set.Covers(from) && last.end.Seq <= snap.End() && snap.Check(last.end) == nil {
		set.Merge(last.set)
		start = last.end.Seq
	}
	tiered, err := set.search(snap, index, start, snap.End())
	if err != nil {
		return Set{}, err
	}
	if err := set.searchTiered(info, index, start, tiered); err != nil {
		return Set{}, err
	}
	kept := newSet(from)
	kept.Merge(set)
	searches.put(key, searchResult{kept, snap.Position(snap.End())})
	return set, nil
}

// search adds the codes of the records [from, to). It skips segments that their bounds rule out,
// and returns the ranges that have moved to the bucket, including those that move during the search.
func (s *Set) search(snap *stream.Snapshot, field int, from, to stream.Seq) (tiered []stream.DroppedError, _ error) {
	for p, err := range snap.Parts(from, to) {
		if err == nil {
			if lo, hi, ok := bounds(p, field); !ok || hi >= s.From && lo < s.To {
				err = eachValue(p, field, s.add)
			}
		}
		if d, dropped := errors.AsType[*stream.DroppedError](err); dropped && isTiered(*d) {
			tiered = append(tiered, *d)
		} else if err != nil && !dropped {
			return nil, err
		}
	}
	return tiered, nil
}

// hasRecords reports whether a record, here or in the bucket, was written when the schema had a field.
func hasRecords(snap *stream.Snapshot, field string) bool {
	h, from := snap.Versions(), snap.End()
	for n := h.Len(); n >= 1; n-- {
		if _, ok := h.Index(h.Version(n).Stored, field); ok {
			from = min(from, stream.Seq(h.Version(n).From))
		}
	}
	for p, err := range snap.Parts(from, snap.End()) {
		d, dropped := errors.AsType[*stream.DroppedError](err)
		if err == nil && p.Len() > 0 || dropped && isTiered(*d) {
			return true
		}
	}
	return false
}

func isTiered(d stream.DroppedError) bool {
	return d.Is(stream.ErrTiered)
}

// bounds returns limits for the codes in a part. Values with the top bit set are never codes.
func bounds(p stream.Part, field int) (lo, hi uint64, ok bool) {
	least, most, ok := p.Bounds(field)
	if most < 0 && least >= 0 { // an unsigned field with values on both sides of the top bit
		most = math.MaxInt64
	}
	return uint64(max(least, 0)), uint64(max(most, 0)), ok
}

// eachValue calls f with every positive value of a field.
func eachValue(p stream.Part, field int, f func(uint64)) error {
	g, err := p.Acquire()
	if err != nil {
		return err
	}
	defer p.Release()
	values, err := g.Values(field)
	if err != nil {
		return err
	}
	return disk.Guard(func() error {
		for i := range values.Len() {
			if v := values.At(i); v > 0 {
				f(uint64(v))
			}
		}
		return nil
	})
}

// searches lets a process that loads a dictionary for each request search each record once.
var searches = searchCache{results: map[searchKey]searchResult{}}

const searchesMax = 1024

type searchKey struct {
	dir, field, tier string
	id               [16]byte
	lost             stream.Seq // number of lost records, which a repair can bring back
}

type searchResult struct {
	set Set
	end stream.Position
}

type searchCache struct {
	mu      sync.Mutex
	results map[searchKey]searchResult
}

func (c *searchCache) get(key searchKey) searchResult {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.results[key]
}

func (c *searchCache) put(key searchKey, r searchResult) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.results) >= searchesMax {
		clear(c.results)
	}
	c.results[key] = r
}
