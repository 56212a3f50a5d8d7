package index

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/segment"
)

// Runs are merged when they have 16, 256 and 4,096 segments together. Larger merges would take minutes, and ten
// billion records need only about 50 runs as it is.
const (
	fanIn      = 16
	mergedMax  = 4096
	batchPairs = 1 << 20 // a new run takes no further segment once it has so many

	pairBytesMax = 8 // in a run's file
)

// Lock creates the folder and takes its lock, which all changes need. It is not the writer's lock, so that a command
// can build the index of a running server. The error is disk.ErrLocked if another has it.
func (p Place) Lock() (io.Closer, error) {
	if err := p.FS.Mkdir(p.folder()); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return p.FS.Lock(p.folder())
}

func (p Place) remove(name string) error {
	err := p.FS.Remove(filepath.Join(p.folder(), name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// A Builder extends an index under its lock: call Begin, then Add for segments in order, then Finish. Each run is
// complete when it gets its name, so work can end anywhere, and the next Builder continues it.
type Builder struct {
	Place
	Cache    *Cache
	Source   Source
	Fields   Fields
	Capacity int          // of the stream's segments
	MergeMax uint64       // the most pairs of a merge; 0 for no limit
	KeepFree int64        // bytes of the disk that no new run may take
	Pause    func() error // is called between small steps; an error ends the work

	runs    []*run
	head    head // of the run in the making
	batch   []Segment
	divided []divided // the pairs of each segment of batch; later elements keep their memory
	pairs   []pair    // of the last segment, with repeats
	repeats repeatFilter
}

// Begin removes what interrupted work has left, damaged runs, and those for whose range gone is true. With thorough,
// it reads all runs to find damage.
func (b *Builder) Begin(gone func(from, to uint64) bool, thorough bool) error {
	l := b.Cache.refresh(b.Place)
	useless := slices.Concat(l.unusable, l.leftover)
	for _, r := range l.runs {
		unwanted := gone(r.First, r.End)
		if thorough && !unwanted {
			if _, err := r.audit(b.Pause); err != nil && !errors.Is(err, ErrUnusable) {
				return err
			}
		}
		if unwanted || r.damaged.Load() {
			useless = append(useless, r.file.Name)
		} else {
			b.runs = append(b.runs, r)
		}
	}
	for _, name := range useless {
		if err := b.discard(name); err != nil {
			return err
		}
	}
	return nil
}

// Renew builds the runs again that lack one of the fields, or all of them. add must give the Builder that it gets the
// segments of a range, and reports whether it could read them all. A run that it could not, stays.
//
// The new runs lie within the old one, so lookups pass over them until that is removed, and after a crash the next
// Builder removes them. A renewal thus needs room for only one more run, and loses nothing if it fails.
func (b *Builder) Renew(all bool, add func(into *Builder, from, to uint64) (whole bool, _ error)) error {
	for _, old := range slices.Clone(b.runs) {
		if !all && old.Fields&b.Fields == b.Fields {
			continue
		}
		into := &Builder{Place: b.Place, Cache: b.Cache, Source: b.Source, Fields: b.Fields, Capacity: b.Capacity,
			KeepFree: b.KeepFree, Pause: b.Pause}
		old.release() // a new run may take its name
		whole, err := add(into, old.First, old.End)
		if err == nil && whole {
			err = into.Finish()
		}
		useless, kept := []*run{old}, into.runs
		overwritten := len(into.runs) == 1 && into.runs[0].file.Name == old.file.Name
		switch {
		case overwritten:
			useless = nil
		case err != nil || !whole:
			useless, kept = into.runs, []*run{old}
		}
		b.runs = slices.DeleteFunc(b.runs, func(r *run) bool { return r == old })
		if err := cmp.Or(b.replace(useless, kept...), err); err != nil {
			return err
		}
	}
	return nil
}

// discard removes a file that the index no longer needs. One that a lookup has open on Windows stays, as it would
// after a crash, and the next Builder removes it.
func (b *Builder) discard(name string) error {
	err := b.remove(name)
	if errors.Is(err, disk.ErrInUse) {
		return nil
	}
	return err
}

// Covered returns how far the records from seq on are known to be indexed. It is seq if that record is not.
func (b *Builder) Covered(seq uint64) uint64 {
	if r := runAt(b.runs, seq); r != nil {
		held, _ := r.proven(b.Source) // Add reports the error
		if s, ok := stretchAt(held, seq); ok {
			return s.end
		}
	}
	return seq
}

// Add indexes all the records g of the segment s.
func (b *Builder) Add(s Segment, g segment.Segment) error {
	if len(b.batch) > 0 && b.batch[len(b.batch)-1].End() != s.First {
		if err := b.flush(); err != nil {
			return err
		}
	}
	if err := b.vacate(s); err != nil {
		return err
	}
	h := head{Fields: b.Fields, HashBits: hashBitsFor(b.Capacity)}
	pairs, err := h.appendPairs(b.pairs[:0], g, len(b.batch), b.pace())
	if err != nil {
		return err
	}
	if len(b.divided) == len(b.batch) {
		b.divided = append(b.divided, divided{})
	}
	own := &b.divided[len(b.batch)]
	own.fill(pairs, &b.repeats, b.pace())
	h.Pairs = uint64(len(own.pairs))
	// The run also has all stored values of fields that are added later, namely none. So it outlasts such a change.
	h.Fields |= ^Fields(0) << g.Stored().Schema().NumFields()
	if len(b.batch) > 0 {
		h.Fields &= b.head.Fields
		h.Pairs += b.head.Pairs
	}
	b.head, b.pairs = h, pairs
	b.batch = append(b.batch, s)
	return nil
}

// Step writes and merges the runs that are due. Call it after each Add, once the segment is released.
func (b *Builder) Step() error {
	if len(b.batch) == 0 {
		return b.Pause()
	}
	waiting := len(b.batch) // with the small runs before it, so that merged runs have round sizes
	for r := runAt(b.runs, b.batch[0].First-1); r != nil && r.Segments < fanIn; r = runAt(b.runs, r.First-1) {
		waiting += int(r.Segments)
	}
	if waiting%fanIn == 0 || b.head.Pairs >= batchPairs {
		if err := b.Finish(); err != nil {
			return err
		}
	}
	return b.Pause()
}

// vacate cuts the runs that list other segments in the range of s, as they do after a repair or a restore.
func (b *Builder) vacate(s Segment) error {
	for {
		rest := runsAfter(b.runs, s.First)
		if len(rest) == 0 || rest[0].First >= s.End() {
			return nil
		}
		if err := b.rewrite(rest[:1], s.First); err != nil {
			return err
		}
	}
}

func (b *Builder) flush() error {
	if len(b.batch) == 0 {
		return nil
	}
	if free, err := b.FS.Free(b.Dir); err == nil && free-pairBytesMax*int64(b.head.Pairs) < b.KeepFree {
		return fmt.Errorf("%w: the index stops at record %d, and leaves %d bytes to appends", disk.ErrNoSpace,
			b.batch[0].First, free)
	}
	inputs := make([]input, len(b.batch))
	for i := range inputs {
		inputs[i] = input{bits: b.divided[i].bits, appendPart: b.divided[i].appendPart}
	}
	r, err := b.writeRun(b.head, b.batch, inputs, func() error { return nil }) // a pause could lose the batch
	b.batch = b.batch[:0]
	if err != nil {
		return err
	}
	return b.replace(nil, r)
}

// Finish writes what was added, and merges.
func (b *Builder) Finish() error {
	if err := b.flush(); err != nil {
		return err
	}
	for size := uint32(fanIn); size <= mergedMax; size *= fanIn {
		for runs := b.mergeable(size); runs != nil; runs = b.mergeable(size) {
			if err := b.rewrite(runs, math.MaxUint64); err != nil {
				return err
			}
		}
	}
	return nil
}

// mergeable returns consecutive smaller runs that have at least size segments together, or nil.
func (b *Builder) mergeable(size uint32) []*run {
	var segments uint32
	var pairs uint64
	start := 0
	for i, r := range b.runs {
		if i > 0 && (segments >= size || r.Segments >= size || !b.continues(b.runs[i-1], r)) {
			start, segments, pairs = i, 0, 0
		}
		segments += r.Segments
		pairs += r.Pairs
		if i > start && segments >= size && (b.MergeMax == 0 || pairs <= b.MergeMax) && b.hasRoom(pairs) {
			return b.runs[start : i+1]
		}
	}
	return nil
}

func (b *Builder) continues(before, r *run) bool {
	return before.End == r.First && before.HashBits == r.HashBits && (before.Fields^r.Fields)&b.Fields == 0
}

// hasRoom reports whether a merge would leave most of the free space to appends.
func (b *Builder) hasRoom(pairs uint64) bool {
	free, err := b.FS.Free(b.Dir)
	return err != nil || uint64(max(0, free-b.KeepFree))/(2*pairBytesMax) > pairs
}

// rewrite replaces runs by one that has their segments up to end. If some are damaged, it removes those instead.
func (b *Builder) rewrite(runs []*run, end uint64) error {
	runs = slices.Clone(runs)
	merged, err := b.merge(runs, end, b.Pause)
	if err != nil {
		runs = slices.DeleteFunc(runs, func(r *run) bool { return !r.damaged.Load() })
		if len(runs) == 0 {
			return fmt.Errorf("merge: %w", err)
		}
	}
	if merged == nil {
		return b.replace(runs)
	}
	return b.replace(runs, merged)
}

// replace puts runs in the place of old ones.
func (b *Builder) replace(old []*run, runs ...*run) error {
	b.runs = slices.DeleteFunc(b.runs, func(r *run) bool { return slices.Contains(old, r) })
	b.runs = append(b.runs, runs...)
	slices.SortFunc(b.runs, func(a, b *run) int { return cmp.Compare(a.First, b.First) })
	b.Cache.Expire()
	for _, r := range old {
		r.release()
		if err := b.discard(r.file.Name); err != nil {
			return err
		}
	}
	return nil
}
