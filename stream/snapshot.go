package stream

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/bits"
	"path/filepath"
	"runtime"
	"sort"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/lease"
	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A Snapshot is a frozen view of a stream: whole batches, from the first record
// that retention left to the last one published when it was taken. Taking one
// costs the same at any number of segments. It keeps what it shows from being
// unmapped, unlinked and used again until it is closed: close it. It may be
// used from any number of goroutines, and after the stream was closed.
type Snapshot struct {
	v       *version
	base    *version       // what v was made of, where files are checked again
	serial  uint64         // of the process's snapshots, from 1
	s       *schema.Schema // in which records are read
	assumed bool           // see view
	named   bool           // see view
	first   uint64
	end     uint64
	stats   scanCounters
	counted *scanCounters // stats, or those of the snapshot that this one is a prefix of
	closed  atomic.Bool
	lease   lease.Lease // ends at Close

	versions atomic.Pointer[schema.History] // what Versions returns if v does not have it

	gone   *gapLookup
	remote remoteHalf
	pinned pinnedFiles

	unconfirmed error        // see Unconfirmed
	substitutes *substitutes // nil without Substitute

	indexChecker atomic.Pointer[index.Checker] // nil until a part is checked
}

// A gapLookup finds out why a file that a snapshot shows is not there any more: a
// writer in another process has dropped it, or, where the snapshot is older than
// the last Close, a later writer.
type gapLookup struct {
	fsys disk.FS
	dir  string
	id   [16]byte
	key  []string // the original names of the fields by which it is compacted
}

// of returns the reason, or nil if none is known.
func (g *gapLookup) of(h segment.Header) error {
	if err := g.changed(); err != nil {
		return err
	}
	d, err := streamdir.ReadDrops(g.fsys, g.dir, g.id)
	if err != nil {
		return err
	}
	if !streamdir.Dropped(d).Covers(h.First, h.End()) {
		return nil
	}
	for _, x := range d.Ranges {
		if x.From <= h.First && h.First < x.To {
			return &DroppedError{From: Seq(h.First), To: Seq(h.End()), Reason: x.Reason}
		}
	}
	return nil
}

// changed is ErrStreamChanged if another stream is in the directory, and ErrNotFound
// if none is there any more.
func (g *gapLookup) changed() error {
	info, err := readInfo(g.fsys, g.dir)
	if err == nil && info.ID != g.id {
		return fmt.Errorf("%w: %s", ErrStreamChanged, g.dir)
	}
	if errors.Is(err, ErrNotFound) {
		return err
	}
	return nil // one that can't be read is another question's answer
}

// scanCounters count what reading did, for Stats.
type scanCounters struct {
	read, skipped atomic.Int64
}

// ScanStats say what the iterators of a snapshot have read so far.
type ScanStats struct {
	SegmentsRead    int // whose values were read
	SegmentsSkipped int // that a header ruled out
}

// leaked counts snapshots that were collected without having been closed.
var leaked atomic.Int64

// Snapshot takes a snapshot of what is published now; after Close, of what was
// published then. Other writers are not seen: see OpenReader.
func (s *Stream) Snapshot() (*Snapshot, error) { return s.SnapshotWith(ReadOptions{}) }

// SnapshotWith is Snapshot with a choice of where it ends and how it checks.
func (s *Stream) SnapshotWith(o ReadOptions) (*Snapshot, error) {
	end := s.published.Load() // first: the version is at least as new
	if o.UpTo == Durable {
		end = min(end, s.durableNow.Load())
	}
	n, err := s.versions.snapshotIn(s.view, end, &s.gone, o)
	if err != nil {
		return nil, err
	}
	n.remote.ctx = s.ctx
	return n.withRemote(s.remoteOf(o)), nil
}

// snapshotsTaken numbers the snapshots of the process.
var snapshotsTaken atomic.Uint64

func newSnapshot(v *version, sch *schema.Schema, end uint64, gone *gapLookup, o ReadOptions) *Snapshot {
	n := &Snapshot{v: v, serial: snapshotsTaken.Add(1), s: sch, first: v.first(end), end: end, gone: gone}
	n.counted = &n.stats
	if o.Recheck {
		n.base, n.v = v, v.unchecked()
	}
	runtime.SetFinalizer(n, (*Snapshot).collect)
	return n
}

// collect reports a snapshot that nobody closed, and releases what it holds.
func (snap *Snapshot) collect() {
	if snap.Close() != nil {
		return
	}
	leaked.Add(1)
	if tell := snap.v.owner.leaked; tell != nil {
		tell()
	}
}

// Close releases what the snapshot holds. Batches, segments and columns that
// came from it must not be used any more: see ErrStale. A second time it returns ErrClosed.
func (snap *Snapshot) Close() error {
	if snap.closed.Swap(true) {
		return ErrClosed
	}
	snap.lease.End(&errSnapshotClosed)
	runtime.SetFinalizer(snap, nil)
	snap.remote.close()
	snap.unpin()
	if snap.base != nil {
		snap.v.evict()
		snap.base.release()
		return nil
	}
	snap.v.release()
	return nil
}

// First returns the number of the first record that is there, or End if there is none.
func (snap *Snapshot) First() Seq { return Seq(snap.first) }

// End is the number after the last record.
func (snap *Snapshot) End() Seq { return Seq(snap.end) }

// Schema returns the version of the stream's schema in which the snapshot shows all records.
func (snap *Snapshot) Schema() *schema.Schema { return snap.s }

// Stats reports what reading this snapshot has done so far.
func (snap *Snapshot) Stats() ScanStats {
	return ScanStats{SegmentsRead: int(snap.stats.read.Load()), SegmentsSkipped: int(snap.stats.skipped.Load())}
}

// Dropped returns the ranges that are gone, as drops.json has them, by number.
func (snap *Snapshot) Dropped() []DroppedError {
	out := make([]DroppedError, 0, len(snap.v.drops))
	for _, d := range snap.drops() {
		if d.Compacted() {
			continue
		}
		if snap.remote.source == nil || !d.Tiered() { // else it is in the bucket
			out = append(out, DroppedError{From: Seq(d.From), To: Seq(d.To), Reason: d.Reason})
		}
	}
	return snap.substitutes.uncovered(out...)
}

// missing is the error for a record that no segment has.
func (snap *Snapshot) missing(seq, upTo uint64) error {
	for _, d := range snap.drops() {
		if d.From <= seq && seq < d.To {
			return snap.substitutes.around(seq, DroppedError{From: Seq(d.From), To: Seq(d.To), Reason: d.Reason})
		}
		if d.From > seq {
			upTo = min(upTo, d.From)
		}
	}
	start := snap.v.gapStart(seq) // seq may be in the middle of a bad file
	for _, b := range snap.v.bad {
		if b.first >= start && b.first < upTo {
			return disk.Damage(&CorruptError{Path: filepath.Join(snap.v.dir, b.name), Offset: -1,
				From: seq, To: upTo, Err: b.err})
		}
	}
	if len(snap.v.unread) > 0 {
		return disk.Damage(&CorruptError{Offset: -1, From: seq, To: upTo,
			Detail: "no segment has these records", Err: errors.Join(snap.v.unread...)})
	}
	return &CorruptError{Offset: -1, From: seq, To: upTo,
		Detail: "no segment has these records, and nothing says that they were dropped"}
}

// acquire maps a file, or the bucket's copy if the file has moved there. It returns the one to release.
func (snap *Snapshot) acquire(f *segment.File) (*segment.File, segment.Segment, error) {
	held := snap.remote.current(f)
	g, err := snap.acquireFile(held)
	if err != nil && held == f {
		if err = snap.remote.follow(f, err); err == nil {
			held = snap.remote.current(f)
			g, err = snap.acquireFile(held)
		}
	}
	if snap.remote.ctx != nil {
		g = g.For(&snap.remote.ctx)
	}
	return held, g, err
}

// acquireFile maps a file, and checks once for this snapshot that it still has its end.
// One that is gone from the directory is named.
func (snap *Snapshot) acquireFile(f *segment.File) (segment.Segment, error) {
	g, err := f.Acquire()
	if err == nil {
		if err = f.CheckCut(snap.serial); err != nil {
			f.Release()
			return segment.Segment{}, err
		}
		return g, nil
	}
	if errors.Is(err, ErrCorrupt) {
		return g, cmp.Or(snap.gone.changed(), err)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return g, err
	}
	h := f.Header()
	if why := snap.gone.of(h); why != nil {
		return g, why
	}
	return g, &CorruptError{Path: f.Path(), Offset: -1, From: h.First, To: h.End(), Err: err}
}

// A Part is what one segment holds of a range of a snapshot.
type Part struct {
	n      *Snapshot
	file   *segment.File // nil for a segment in memory
	mem    *memtable
	index  int // of the file in the version
	far    bool
	inBase bool // the records are a run of the base file, and index is their position there
	First  Seq  // of its records in the range
	End    Seq

	isFurther bool // an earlier piece of the same segment counts for Stats
}

// Len is the number of records.
func (p Part) Len() int { return int(p.End - p.First) }

// Remote reports whether the records are elsewhere, see ReadOptions.Remote: what of them is read
// is fetched first, and worth asking for ahead.
func (p Part) Remote() bool { return p.far }

// Header returns the header of a sealed segment; ok is false for one in memory.
// Its bounds are those of the whole segment.
func (p Part) Header() (h segment.Header, ok bool) {
	if p.file == nil {
		return h, false
	}
	return p.file.Header(), true
}

// Bounds returns the smallest and largest value of a field in the whole sealed
// segment, as bits of its kind; ok is false where they are not known without
// reading values. Times are in Header.
func (p Part) Bounds(field int) (lo, hi int64, ok bool) {
	if p.file == nil {
		return 0, 0, false
	}
	m, err := p.n.mapping(p.file.Schema())
	if err != nil {
		return 0, 0, false // Acquire reports it
	}
	return p.file.ProjectedBounds(m, field)
}

// Acquire returns the part's records, mapping the file if it is not mapped yet.
// Release ends their use.
func (p Part) Acquire() (segment.Segment, error) {
	g, err := p.acquireStored()
	if err != nil || p.n.v.history == nil {
		return g, err
	}
	if g, err = p.n.projected(g); err != nil {
		p.Release()
	}
	return g, err
}

// acquireStored is Acquire in the schema in which the records were written.
func (p Part) acquireStored() (segment.Segment, error) {
	if p.n.closed.Load() {
		return segment.Segment{}, ErrClosed
	}
	if p.inBase {
		return p.acquireFromBase()
	}
	if p.file == nil {
		lo := p.First - Seq(p.mem.first)
		hi := p.End - Seq(p.mem.first)
		w := Seq(p.n.v.stored.Width())
		return segment.FromRows(p.n.v.stored, uint64(p.First), p.mem.rows[lo*w:hi*w]).Leased(&p.n.lease), nil
	}
	if p.unconfirmed() {
		if err := p.confirm(); err != nil {
			return segment.Segment{}, err
		}
	}
	f, g, err := p.n.acquire(p.file)
	if err != nil {
		return segment.Segment{}, err
	}
	if f.Layout() != segment.Rows { // costs no system call, so repeat it for every part
		if err := f.CheckCut(0); err != nil {
			f.Release()
			return segment.Segment{}, err
		}
	}
	base := Seq(p.file.Header().First)
	return g.Slice(int(p.First-base), int(p.End-base)), nil
}

// Release ends the use of what Acquire returned without an error.
func (p Part) Release() {
	if p.file != nil {
		p.n.remote.current(p.file).Release()
	}
}

// Skip counts the part as ruled out, for Stats.
func (p Part) Skip() {
	if !p.isFurther {
		p.n.counted.skipped.Add(1)
	}
}

// Count counts the part as read, for Stats.
func (p Part) Count() {
	if !p.isFurther {
		p.n.counted.read.Add(1)
	}
}

// find returns the part that holds seq, with at equal to seq, or the number
// above seq where the next one begins. hint is the index of the file that a walk
// comes to next.
func (snap *Snapshot) find(seq uint64, hint int) (p Part, at uint64) {
	files := snap.v.files
	i := hint // where a walk expects it
	if i >= len(files) || files[i].end <= seq || i > 0 && files[i-1].end > seq {
		i = locate(files, seq)
	}
	at = snap.end
	if i < len(files) {
		f := &files[i]
		p, at = Part{n: snap, file: f.File, index: i, First: Seq(f.first), End: Seq(f.end)}, max(seq, f.first)
		if at == seq {
			return p, at
		}
	}
	// After the files, as a rule; a power loss may leave a file above a journal.
	for k, m := range snap.v.mems {
		if m.first >= at {
			break
		}
		if end := snap.memEnd(k); end > seq {
			return Part{n: snap, mem: m, First: Seq(m.first), End: Seq(end)}, max(seq, m.first)
		}
	}
	return p, at
}

// locate returns the index of the first file that ends after seq. Files mostly
// have the same number of records, so it tries where seq would then be: a search
// by halves costs a wrong guess of the processor every other step.
func locate(files []sealed, seq uint64) int {
	if len(files) == 0 {
		return 0
	}
	first := files[0].first
	if each := files[0].end - first; seq >= first && each > 0 {
		i := seq - first
		if each&(each-1) == 0 { // as a rule: a division would take longer than all else here
			i >>= bits.TrailingZeros64(each)
		} else {
			i /= each
		}
		if i < uint64(len(files)) && files[i].first <= seq && seq < files[i].end {
			return int(i)
		}
	}
	return sort.Search(len(files), func(i int) bool { return files[i].end > seq })
}

// memEnd is the number after the last record that the snapshot has of segment
// k in memory; below the segment's first if it has none.
func (snap *Snapshot) memEnd(k int) uint64 {
	m := snap.v.mems[k]
	end := min(snap.end, m.first+uint64(len(m.rows)/snap.v.stored.Width()))
	if k+1 < len(snap.v.mems) {
		end = min(end, snap.v.mems[k+1].first)
	}
	return end
}

// unreadable is the error of records between the first and the last one that are neither
// there nor known to be gone, and of small files that can't be read.
func (snap *Snapshot) unreadable() error {
	errs := snap.v.unread
	for err := range snap.gaps(max(snap.First(), snap.Horizon()), snap.End()) {
		if !errors.Is(err, ErrDropped) {
			errs = append(errs[:len(errs):len(errs)], err)
		}
	}
	return errors.Join(errs...)
}
