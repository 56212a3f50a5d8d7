package stream

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"weak"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/segment"
)

// This file is the reading side of the index: it tells package index which segments a snapshot holds.

func (g *gapLookup) indexPlace() index.Place {
	return index.Place{FS: g.fsys, Dir: g.dir, Stream: g.id}
}

// An indexSource adapts a snapshot to index.Source. It looks up tiered segments in the bucket's catalogue.
type indexSource struct{ snap *Snapshot }

func (s indexSource) Holds(g index.Segment) bool {
	if g.First < uint64(s.snap.Horizon()) {
		return false
	}
	p, at := s.snap.find(g.First, 0)
	if at < g.End() {
		return p.file != nil && index.SegmentOf(p.file.Header()) == g
	}
	h, ok := s.snap.bucketCatalogue().headerAt(g.First)
	return ok && index.SegmentOf(h) == g
}

// An indexState is a comparable cache key that identifies the segments of a range without visiting each segment.
type indexState struct {
	local    weak.Pointer[sealed] // the first local file; file lists are immutable, so the address identifies the list
	files    int
	from, to uint64 // the range, without compacted or unsealed records
	tiered   uint64 // a hash of the bucket catalogue's groups in the range
}

func (s indexSource) State(from, to uint64) any {
	v := s.snap.v
	state := indexState{from: max(from, uint64(s.snap.Horizon())), to: min(to, s.snap.end)}
	if len(v.mems) > 0 {
		state.to = min(state.to, v.mems[0].first)
	}
	if files := filesIn(v.files, journal.Range{From: from, To: to}); len(files) > 0 {
		state.local, state.files = weak.Make(&files[0]), len(files)
	}
	if len(v.drops) == 0 && state.files > 0 {
		return state
	}
	if c := s.snap.bucketCatalogue(); c != nil {
		for k := c.Archive.Find(from); k < len(c.Groups) && c.Groups[k].First < to; k++ {
			g := &c.Groups[k]
			state.tiered = index.Hash(0, state.tiered, g.First, g.End, uint64(g.Digest), g.FileID)
		}
	}
	return state
}

func (s indexSource) Local(from, to uint64) bool {
	return !slices.ContainsFunc(s.snap.drops(), func(d metafile.Drop) bool {
		return d.Tiered() && d.From < to && from < d.To
	})
}

// Index returns a view of the snapshot's index. The view is empty with ReadOptions.Recheck, which trusts no index.
//
// Not public: the view takes the index's hashes, which are internal.
func (internalAPI) Index(snap *Snapshot) index.View {
	if snap.base != nil { // the snapshot was taken with Recheck (snap.base is not compaction's base file)
		return index.View{}
	}
	return snap.v.owner.index.View(snap.gone.indexPlace(), indexSource{snap})
}

// IndexStatus describes the index of one copy of a stream.
type IndexStatus struct {
	Fields  []string `json:"fields"`  // empty if the index is off, or if there is nothing to index
	Records uint64   `json:"records"` // the number of indexed records; lookups scan the others
	Bytes   int64    `json:"bytes"`
}

// IndexStatus returns the status of the snapshot's index. It does not contact the bucket.
func (snap *Snapshot) IndexStatus() (status IndexStatus) {
	place, history := snap.gone.indexPlace(), snap.Versions()
	settings, _ := place.ReadSettings() // package verify reports unreadable settings
	fields := settings.Fields(history)
	if fields == 0 {
		return status
	}
	for _, m := range history.Newest().Stored.Members() {
		if fields.Has(m.Index) {
			status.Fields = append(status.Fields, m.Name)
		}
	}
	cache := &snap.v.owner.index
	cache.Expire()
	status.Records, status.Bytes = cache.View(place, indexSource{snap}).Coverage(fields)
	return status
}

// checkIndex returns an error if the index would hide records of a file from a query.
func (snap *Snapshot) checkIndex(ctx context.Context, f *segment.File) error {
	snap.indexChecker.CompareAndSwap(nil, new(index.Checker))
	err := snap.indexChecker.Load().Check(ctx, snap.gone.indexPlace(), f)
	if !errors.Is(err, index.ErrWrong) {
		return err
	}
	return &CorruptError{Path: filepath.Join(snap.gone.dir, index.Folder), Offset: -1,
		From: f.Header().First, To: f.Header().End(), Detail: err.Error() + "; run ledgerctl index --rebuild"}
}

// goneForGood returns a function that reports whether a range has no segment left, locally or in the bucket.
func (snap *Snapshot) goneForGood() func(from, to uint64) bool {
	tiered := snap.Tiered()
	var expired uint64
	if len(tiered) > 0 {
		if c := snap.readBucketCatalogue(); c != nil {
			expired = c.Floor
		}
	}
	return func(from, to uint64) bool {
		if len(filesIn(snap.v.files, journal.Range{From: from, To: to})) > 0 {
			return false
		}
		return to <= expired || !slices.ContainsFunc(tiered, func(r DroppedError) bool {
			return uint64(r.From) < to && from < uint64(r.To)
		})
	}
}
