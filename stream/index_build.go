package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/schema"
)

// IndexOptions configure BuildIndex. The zero value turns the index on, and keeps the current list of indexed fields.
type IndexOptions struct {
	// Integers, if not nil, replaces the list of integer fields that are indexed in addition to the ID fields.
	Integers []string
	// Off deletes the index, and keeps writers from building one.
	Off bool
	// Rebuild builds all of the index again. Each old file stays until its replacement is complete.
	Rebuild bool
	// Progress, if not nil, is called with the number of records processed so far and the total.
	Progress func(done, total int64)
}

// BuildIndex indexes the sealed segments that the stream's index lacks, including those of ReadOptions.Remote, and
// replaces damaged index files. It needs write access to the directory, and may run beside the writer. It waits for
// other work on the index. After an interruption, the next call continues.
//
// A writer indexes local segments automatically. Use BuildIndex to index segments in a bucket, or to change the index
// settings, which apply only to this copy of the stream. Errors: ErrOption; ErrNoSpace, early enough to leave room for
// a few segments; and the error of the first unreadable segment, after all other segments are indexed.
func (r *Reader) BuildIndex(ctx context.Context, o IndexOptions) (IndexStatus, error) {
	status, err := r.buildIndex(ctx, o)
	if err != nil {
		return status, fmt.Errorf("ledger: index %s: %w", r.dir, err)
	}
	return status, nil
}

func (r *Reader) buildIndex(ctx context.Context, o IndexOptions) (none IndexStatus, _ error) {
	info := r.Info()
	if err := o.check(info.Versions().Newest().Schema); err != nil {
		return none, err
	}
	place := index.Place{FS: r.fsys, Dir: r.dir, Stream: info.ID}
	lock, err := awaitIndexLock(ctx, place)
	if err != nil {
		return none, err
	}
	defer lock.Close()
	snap, err := r.confirmedSnapshot() // under the lock, so that no index file is newer than the snapshot
	if err != nil {
		return none, err
	}
	defer snap.Close()
	snap.SetContext(ctx)
	settings, err := o.save(place)
	if err != nil {
		return none, err
	}
	place.Awaited = true
	b := &index.Builder{Place: place, Cache: &snap.v.owner.index, Source: indexSource{snap},
		Fields: settings.Fields(snap.Versions()), Capacity: info.Capacity, KeepFree: lowDiskBelow(info), Pause: ctx.Err}
	defer b.Cache.Expire()
	if b.Fields != 0 {
		snap.updateBucketCatalogue()
	}
	gone := snap.goneForGood()
	if b.Fields == 0 {
		gone = func(_, _ uint64) bool { return true }
	}
	if err := b.Begin(gone, true); err != nil || b.Fields == 0 {
		return none, err
	}
	pass := &indexPass{snap: snap, progress: o.Progress}
	err = b.Renew(o.Rebuild, pass.add)
	if err == nil {
		_, err = pass.add(b, 0, snap.end)
	}
	finished := b.Finish() // even after an error, to keep the work done so far
	return snap.IndexStatus(), cmp.Or(err, finished, pass.damage)
}

func (o IndexOptions) check(s *schema.Schema) error {
	if o.Off && (o.Rebuild || o.Integers != nil) {
		return fmt.Errorf("%w: an index that is turned off takes no other option", ErrOption)
	}
	for _, name := range o.Integers {
		if _, ok := s.Member(name); !ok {
			return fmt.Errorf("%w: no field %q to index in %v", ErrOption, name, s)
		}
	}
	return nil
}

// save writes the options into the stored index settings, and returns the result. Corrupt settings are replaced.
func (o IndexOptions) save(place index.Place) (index.Settings, error) {
	settings, err := place.ReadSettings()
	if err != nil && !errors.Is(err, index.ErrUnusable) {
		return settings, err
	}
	settings.Off = o.Off
	if o.Integers != nil {
		settings.Integers = o.Integers
	}
	return settings, place.WriteSettings(settings)
}

// updateBucketCatalogue updates the local catalogue of the bucket. A backup, or a stream that has not uploaded since an
// upgrade, may not have a catalogue yet.
func (snap *Snapshot) updateBucketCatalogue() {
	if snap.remote.source == nil || len(snap.Tiered()) == 0 {
		return
	}
	view, _ := snap.remote.open(snap.v) // an error is reported later, when a segment is read
	if bucket, ok := view.(interface{ UpdateCatalogue() }); ok {
		bucket.UpdateCatalogue()
	}
}

func awaitIndexLock(ctx context.Context, place index.Place) (io.Closer, error) {
	for {
		lock, err := place.Lock()
		if !errors.Is(err, ErrLocked) {
			return lock, err
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(indexDelay / 5):
		}
	}
}

type indexPass struct {
	snap     *Snapshot
	progress func(done, total int64) // may be nil
	done     Seq                     // the highest sequence number reported to progress
	damage   error                   // the error of the first segment that could not be read
}

// add indexes the segments of [from, to) that the index lacks, and reports whether it could read them all.
func (x *indexPass) add(b *index.Builder, from, to uint64) (whole bool, _ error) {
	snap := x.snap
	first := max(snap.First(), snap.Horizon())
	whole = true
	for p, err := range snap.Outline(max(first, Seq(from)), min(snap.End(), Seq(to))) {
		if err == nil && b.Covered(uint64(p.First)) == uint64(p.First) {
			err = p.addTo(b)
		}
		if err != nil && !unindexable(err) {
			return false, err
		}
		if err != nil && !errors.Is(err, ErrDropped) {
			x.damage = cmp.Or(x.damage, err)
			whole = false
		}
		if errors.Is(err, ErrTiered) { // the segment is in a bucket that is not attached, so it cannot be indexed
			whole = false
		}
		if x.progress != nil && err == nil && p.End > x.done {
			x.done = p.End
			x.progress(int64(p.End-first), int64(snap.End()-first))
		}
		if err := b.Step(); err != nil {
			return false, err
		}
	}
	return whole, nil
}

// addTo indexes the part if it is a whole sealed segment.
func (p Part) addTo(b *index.Builder) error {
	h, sealed := p.Header()
	if !sealed || h.Count != uint64(p.Len()) {
		return nil
	}
	g, err := p.acquireStored()
	if err != nil {
		return err
	}
	defer p.Release()
	var columns []int
	for field := range g.Schema().NumFields() {
		if b.Fields.Has(g.Schema().MemberOf(field).Index) {
			columns = append(columns, field)
		}
	}
	g.Recheck()
	g.Ahead(columns)
	return b.Add(index.SegmentOf(h), g)
}
