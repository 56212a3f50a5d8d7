package stream

import (
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/format/index"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A memtable is a segment in memory: rows that a journal backs. The writer fills
// rows above the published number; readers see what is below it.
type memtable struct {
	first uint64
	rows  []byte // capacity × width, unless small
	j     *journal.Journal
	ids   idFilters

	// Under Stream.mu:
	n      int    // records in rows
	limit  int    // records that fit: fewer than rows has room for where the journal holds extensions
	born   int64  // number of the first version that shows it
	small  bool   // rows has room for only a part of the segment: see quiet.go
	ended  bool   // full, or sealed early: nothing more goes in
	synced uint64 // records below are on disk in the journal
	whole  uint64 // it is sealed when the records below are on disk: the end of a batch that is in several

	numbered []producer.Entry // the numbered batches that begin in it; the sealer's when it has ended
}

func (m *memtable) end() uint64 { return m.first + uint64(m.n) }

// A sealed is a segment file that versions show.
type sealed struct {
	*segment.File
	first, end uint64 // of its records: side by side, for the search
	min, max   int64  // their times, for queries that pass over most files
	born       int64  // number of the first version that shows it
}

func newSealed(f *segment.File, born int64) sealed {
	h := f.Header()
	return sealed{File: f, first: h.First, end: h.End(), min: h.MinTime, max: h.MaxTime, born: born}
}

// A version is what readers see: the sealed files, then the segments in memory. It
// never changes; a roll, a seal and retention each make a new one. Making one
// costs the same at ten files and at ten thousand, as files share one array.
type version struct {
	number int64
	files  []sealed // by first number
	mems   []*memtable
	drops  []metafile.Drop
	base   *base // nil unless records were compacted

	lineages []metafile.Lineage
	sessions metafile.Sessions

	stored  *schema.Schema  // of mems
	history *schema.History // nil if there is one version

	meanings *schema.Meanings

	madeHistory atomic.Pointer[schema.History] // the last that Snapshot.Versions has made, for the next snapshot

	bad   []badFile // names without their content (of a Reader)
	start *uint64   // where the records begin that must be there (of a Reader of a damaged stream)
	dir   string

	unread []error // of files that could not be read (of a Reader)

	refs  atomic.Int64 // snapshots, and one while it is the stream's present version
	owner *versions
}

// An obsolete is something that versions before number `until` may still show, and
// that is released when none of those from `born` on is left.
type obsolete struct {
	born, until int64
	free        func()
}

// versions holds the present version and the older ones that snapshots still hold.
// Installing is the writer's; acquiring and releasing is anybody's.
type versions struct {
	present atomic.Pointer[version]
	closed  atomic.Bool // no mapping is kept for a later snapshot
	leaked  func()      // told of snapshots that nobody closed; nil: nobody is

	bucketCatalogue atomic.Pointer[catalogueView] // of the last snapshot that needed it
	index           index.Cache
	flags           flagMemo

	mu      sync.Mutex
	held    []*version // present and older ones with references, by number
	waiting []obsolete
}

// acquire takes a reference on the present version.
func (vs *versions) acquire() *version {
	for {
		if v := vs.present.Load(); v.hold() {
			return v
		}
	}
}

// hold takes a reference, unless the last one was released.
func (v *version) hold() bool {
	for n := v.refs.Load(); n > 0; n = v.refs.Load() {
		if v.refs.CompareAndSwap(n, n+1) {
			return true
		}
	}
	return false
}

// release gives a reference back; the last one of an old version frees what only
// old versions showed.
func (v *version) release() {
	if v.refs.Add(-1) == 0 {
		v.owner.reap(v)
	}
	if v.owner.closed.Load() {
		v.evict()
	}
}

// clone returns a version that shows the same as v, and holds no reference.
func (v *version) clone() *version {
	return &version{number: v.number, files: v.files, mems: v.mems,
		drops: v.drops, lineages: v.lineages, bad: v.bad, start: v.start, stored: v.stored, history: v.history,
		sessions: v.sessions, dir: v.dir, unread: v.unread, owner: v.owner, base: v.base, meanings: v.meanings}
}

// unchecked returns the version with files whose columns are checked when they are
// touched, whatever was checked before. It holds no reference.
func (v *version) unchecked() *version {
	out := v.clone()
	out.files, out.base = make([]sealed, len(v.files)), v.base.unchecked()
	for i, f := range v.files {
		f.File = f.Unchecked()
		out.files[i] = f
	}
	return out
}

// evict unmaps the version's files, those in use when they are released.
func (v *version) evict() {
	for _, f := range v.files {
		f.Evict()
	}
	if v.base != nil {
		v.base.file.Evict()
	}
}

// close ends the keeping of mappings: from now on each snapshot that is closed
// takes those that it may have made with it.
func (vs *versions) close() {
	vs.closed.Store(true)
	vs.index.Close()
	if v := vs.present.Load(); v != nil {
		v.evict()
	}
}

// install makes v the present version and retires what is in the older ones only.
// The caller is the only one that installs.
func (vs *versions) install(v *version, gone ...obsolete) {
	old := vs.present.Load()
	v.owner = vs
	v.refs.Store(1)
	vs.mu.Lock()
	if old != nil {
		v.number = old.number + 1
	}
	vs.held = append(vs.held, v)
	for _, g := range gone {
		g.until = v.number
		vs.waiting = append(vs.waiting, g)
	}
	vs.mu.Unlock()
	vs.present.Store(v)
	if old != nil {
		old.release()
	}
}

// files returns the files of the present version.
func (vs *versions) files() []sealed {
	if v := vs.present.Load(); v != nil {
		return v.files
	}
	return nil
}

// next is the number of the version that is installed next.
func (vs *versions) next() int64 {
	if v := vs.present.Load(); v != nil {
		return v.number + 1
	}
	return 0
}

// reap forgets a version that nobody holds and frees what has become free.
func (vs *versions) reap(v *version) {
	var free []obsolete
	vs.mu.Lock()
	vs.held = slices.DeleteFunc(vs.held, func(x *version) bool { return x == v })
	vs.waiting = slices.DeleteFunc(vs.waiting, func(r obsolete) bool {
		for _, h := range vs.held {
			if h.number >= r.born && h.number < r.until {
				return false
			}
		}
		free = append(free, r)
		return true
	})
	vs.mu.Unlock()
	for _, r := range free {
		r.free()
	}
}

// snapshots returns how many references on versions snapshots hold.
func (vs *versions) snapshots() (n int64) {
	vs.mu.Lock()
	defer vs.mu.Unlock()
	for _, h := range vs.held {
		n += h.refs.Load()
	}
	return n - 1
}

// first returns the first number that is there, or end if none is.
func (v *version) first(end uint64) uint64 {
	if len(v.files) > 0 {
		end = min(end, v.files[0].Header().First)
	}
	if len(v.mems) > 0 {
		end = min(end, v.mems[0].first)
	}
	if v.base != nil {
		end = min(end, v.base.From)
	}
	if v.start != nil {
		end = min(end, *v.start)
	}
	return end
}
