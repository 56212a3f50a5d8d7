package stream

import (
	"math"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/format/journal"
	"example.com/ledger/segment"
)

// This file lets a Reader keep up with its writer without scanning the directory. Whatever it cannot follow, it
// leaves to a scan. All of it runs under the reader's mu.

// A follow reads the newest journal on, so that not every new batch needs a look
// at everything.
type follow struct {
	f   *journal.Follower // nil: every refresh is a scan
	mem *memtable         // shown by the present version; rows beyond the end are added
	n   int               // bytes of rows that are there
}

// readOn follows the journals to where the cursors page says that the writer is. It reports whether that is all.
func (r *Reader) readOn(now cursorState) bool {
	a := &r.ahead
	if a.f == nil || now.page != r.state.page || now.cursor.Generation != r.state.cursor.Generation ||
		now.changes != r.state.changes || now.lineage != r.state.lineage {
		return false
	}
	want, until := now.published, now.published
	if r.info.Durability == Commit {
		want, until = now.cursor.Durable, math.MaxUint64 // Stats counts what is not synced yet
	}
	r.makeRoom()
	live := r.page.shares(now)
	for {
		if live {
			a.f.Map()
		}
		rows, err := a.f.Next(a.mem.rows[:a.n:len(a.mem.rows)], until)
		if err != nil || len(rows) > len(a.mem.rows) {
			r.unfollow() // rows beyond the buffer are not in it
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

// makeRoom gives the followed segment memory for all its records. The first scan leaves that out, because most
// readers never read on, and the megabytes would start a garbage collection in a short command.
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

// roll continues in the next journal, and replaces segments in memory by the files that have been sealed. It relies
// on a version without damage, and on a writer that announces every other change, as those do that ring.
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

// newRows returns memory for a segment. It prefers used memory, because a page fault would delay a record.
func (r *Reader) newRows(size int) []byte {
	if rows := r.buffers.get(); len(rows) == size {
		return rows
	}
	return make([]byte, size)
}

// retireRows lets newRows have the memory of m once no snapshot shows it.
func (r *Reader) retireRows(m *memtable) obsolete {
	return obsolete{born: m.born, free: func() { r.buffers.put(m.rows) }}
}

// sealedFile returns the file with exactly the records [first, end) if it is there and can follow the files of v.
func (r *Reader) sealedFile(v *version, first, end uint64) *segment.File {
	if n := len(v.files); n > 0 && v.files[n-1].end > first {
		return nil
	}
	f, err := openSegment(r.fsys, filepath.Join(r.dir, segment.Name(first)), v.stored, v.stored.Tag(r.gone.id))
	if err != nil || f.Header().First != first || f.Header().End() != end {
		return nil
	}
	return f
}

// follow prepares to read on in the newest journal, if replay ended in it.
func (r *Reader) follow(d *dirState, l journal.Live, m *memtable) {
	if l.Scan.Header.Generation != d.plan.Generation || l.Scan.End != d.plan.Stop ||
		d.plan.Next != d.plan.Stop {
		return
	}
	f, err := journal.Follow(r.fsys, r.dir, l.Scan)
	if err != nil {
		return // then every refresh is a scan
	}
	n := len(m.rows)
	m.rows = m.rows[:cap(m.rows)]
	r.ahead = follow{f: f, mem: m, n: n}
}

// unfollow closes the journal that was read on.
func (r *Reader) unfollow() {
	if r.ahead.f != nil {
		_ = r.ahead.f.Close()
	}
	r.ahead = follow{}
}
