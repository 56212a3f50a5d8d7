package stream

import (
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/segment"
)

// This file lets a Reader keep up with the writer by reading new WAL frames, without scanning the directory. Any other
// change falls back to a scan. All functions here run under the reader's mu.

// A follow is a Reader's state for reading the newest WAL file incrementally, so that new batches need no full scan.
type follow struct {
	f   *journal.Follower // reads the newest WAL file; if nil, every refresh scans the directory
	mem *memtable         // the active segment of the current version; new rows are appended to it
	n   int               // the number of bytes of mem.rows in use
}

// readOn reads new WAL frames, up to the writer's position in the given state. It returns false if only a scan of the
// directory can bring the reader up to date.
func (r *Reader) readOn(now cursorState) bool {
	a := &r.ahead
	if a.f == nil || now.page != r.state.page || now.cursor.Generation != r.state.cursor.Generation ||
		now.changes != r.state.changes || now.lineage != r.state.lineage {
		return false
	}
	want, until := now.published, now.published
	if r.info.Durability == Commit {
		want, until = now.cursor.Durable, math.MaxUint64 // read unsynced records too, because Stats counts them
	}
	r.makeRoom()
	live := r.page.shares(now)
	for {
		if live {
			a.f.Map()
		}
		rows, err := a.f.Next(a.mem.rows[:a.n:len(a.mem.rows)], until)
		if err != nil || len(rows) > len(a.mem.rows) {
			r.unfollow() // stop following: the read failed, or the new rows did not fit in a.mem and were not kept
			return false
		}
		if a.n = len(rows); a.f.Seq() >= want {
			break
		}
		if !live || !r.roll() {
			return false
		}
	}
	r.end, r.reached = max(r.end, want), max(r.reached, a.f.Seq())
	r.state = now
	return true
}

// makeRoom enlarges the buffer of the followed segment to its full capacity. The first scan allocates a small buffer,
// because most readers never follow, and allocating megabytes would trigger a garbage collection in a short command.
func (r *Reader) makeRoom() {
	a, old := &r.ahead, r.versions.present.Load()
	size := r.info.Capacity * old.stored.Width()
	if a.f == nil || len(a.mem.rows) >= size {
		return
	}
	m := &memtable{first: a.mem.first, rows: r.newRows(size), born: r.versions.next()}
	copy(m.rows, a.mem.rows[:a.n])
	v := old.clone()
	v.mems = slices.Clone(old.mems)
	v.mems[slices.Index(v.mems, a.mem)] = m
	a.mem = m
	r.versions.install(v)
}

// roll moves the reader to the next WAL file, and replaces in-memory segments with their sealed files. It returns false
// if a directory scan is needed. Call it only if the writer announces all other file changes in the cursors page.
func (r *Reader) roll() bool {
	a, old := &r.ahead, r.versions.present.Load()
	if len(old.bad) > 0 || len(old.unread) > 0 || a.n == 0 || len(old.mems) > journal.Ring {
		return false
	}
	f, err := a.f.Successor(r.fsys, r.dir)
	if err != nil {
		return false
	}
	m := &memtable{first: f.Seq(), rows: r.newRows(r.info.Capacity * old.stored.Width()), born: r.versions.next()}
	r.unfollow()
	r.ahead = follow{f: f, mem: m}

	v := old.clone()
	v.mems = append(old.mems[:len(old.mems):len(old.mems)], m)
	var gone []obsolete
	for len(v.mems) > 1 {
		oldest := v.mems[0]
		file := r.sealedFile(v, oldest.first, v.mems[1].first)
		if file == nil {
			break
		}
		v.files, v.mems = append(v.files, newSealed(file, 0)), v.mems[1:]
		gone = append(gone, r.retireRows(oldest))
	}
	r.versions.install(v, gone...)
	return true
}

// newRows returns a buffer for a segment. It prefers a recycled buffer, because page faults would delay records.
func (r *Reader) newRows(size int) []byte {
	if rows := r.buffers.get(); len(rows) == size {
		return rows
	}
	return make([]byte, size)
}

// retireRows returns a cleanup that recycles the buffer of m once no snapshot uses it.
func (r *Reader) retireRows(m *memtable) obsolete {
	return obsolete{born: m.born, free: func() { r.buffers.put(m.rows) }}
}

// sealedFile opens the sealed file with exactly the records [first, end). It returns nil if there is no such file, or
// if the records overlap the files that v already lists.
func (r *Reader) sealedFile(v *version, first, end uint64) *segment.File {
	if n := len(v.files); n > 0 && v.files[n-1].end > first {
		return nil
	}
	f, err := segment.OpenOn(r.fsys, filepath.Join(r.dir, segment.Name(first)), v.stored, v.stored.Tag(r.gone.id))
	if err != nil || f.Header().First != first || f.Header().End() != end {
		return nil
	}
	return f
}

// follow starts reading the newest WAL file incrementally, if the replay of the WAL ended in that file.
func (r *Reader) follow(d *dirState, l journal.Live, m *memtable) {
	if l.Scan.Header.Generation != d.plan.Generation || l.Scan.End != d.plan.Stop ||
		d.plan.Next != d.plan.Stop {
		return
	}
	f, err := journal.Follow(r.fsys, r.dir, l.Scan)
	if err != nil {
		return // without a follower, every refresh scans the directory
	}
	n := len(m.rows)
	m.rows = m.rows[:cap(m.rows)]
	r.ahead = follow{f: f, mem: m, n: n}
}

func (r *Reader) unfollow() {
	if r.ahead.f != nil {
		_ = r.ahead.f.Close()
	}
	r.ahead = follow{}
}
