package stream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A Reader reads a stream alongside its writer, from this process or another, or
// with no writer at all. It takes no lock, and needs to write nothing: read-only media
// and a full disk are all right. Only a waiting tail writes, if it may: see Tail. Its methods may be called from any
// number of goroutines.
//
// What it sees are whole batches: on a Commit stream those that are known to be
// durable, on others all that are in the journal. If there is no writer, it sees what
// the next one will recover: the same records, and the same gaps after a power loss.
// For that it may sync the journal of a Commit stream. Outside Linux, and after a failed
// sync, it cannot tell whether the last batches are durable: see ErrUnconfirmed.
//
// A Reader keeps one version of the schema: ReadOptions.Schema, or the newest when it was opened.
type Reader struct {
	*readerState
	view view
	spin bool            // see Spinning
	ctx  context.Context // of the request that has this handle, or nil
}

// readerState is what all handles of one reader share.
type readerState struct {
	fsys disk.FS
	dir  string
	gone gapLookup
	o    ReadOptions

	versions versions
	mu       sync.Mutex // one scan at a time
	info     Info
	open     openFiles // at the last scan
	end      uint64    // of the present version
	durable  uint64    // below, all was on disk at the last scan
	reached  uint64    // below, all is in files or journals
	state    cursorState
	seen     bool
	done     bool
	ahead    follow
	writer   writerWatch
	idle     idleWatch
	scans    uint64  // so far
	buffers  buffers // of segments in memory that no version shows any more
	page     cursorPage
	pagePath string
	recheck  time.Duration // the constant trusted; tests that must be woken raise it
}

// OpenReader opens a stream for reading. Damage of records does not keep it
// from opening: reading them is an error that names them. Errors: ErrNotFound,
// ErrCorrupt (stream.json), ErrVersion.
func OpenReader(dir string) (*Reader, error) { return OpenReaderWith(dir, ReadOptions{}) }

// OpenReaderWith is OpenReader with a choice of where its snapshots and tails end,
// and how they check.
func OpenReaderWith(dir string, o ReadOptions) (*Reader, error) {
	r, err := openReaderOn(disk.OrOS(o.FS), dir)
	if err != nil {
		return nil, err
	}
	if r.view, err = viewOf(r.info, o.Schema); err != nil {
		_ = r.Close()
		return nil, fmt.Errorf("ledger: read %s: %w", dir, err)
	}
	r.o = o
	r.o.Schema = nil // each handle has its own
	return r, nil
}

// openReaderOn is OpenReader on another disk, for the tests of this module.
func openReaderOn(fsys disk.FS, dir string) (*Reader, error) {
	info, err := readInfo(fsys, dir)
	if err != nil {
		return nil, fmt.Errorf("ledger: read %s: %w", dir, err)
	}
	r := &Reader{readerState: &readerState{fsys: fsys, dir: dir, recheck: trusted,
		gone: gapLookup{fsys, dir, info.ID, info.compactionKey()}, pagePath: filepath.Join(dir, metafile.CursorFile)}}
	if err = r.rescan(); err == nil {
		r.view, err = viewOf(r.info, nil)
	}
	if err != nil {
		return nil, fmt.Errorf("ledger: read %s: %w", dir, err)
	}
	return r, nil
}

// Schema returns the version of the stream's schema in which this handle reads.
func (r *Reader) Schema() *schema.Schema { return r.view.schema }

// Info returns what the stream was at the last scan. Its Schema is that of this handle.
func (r *Reader) Info() Info {
	r.mu.Lock()
	defer r.mu.Unlock()
	info := r.info
	info.Schema = r.view.schema
	return info
}

// Snapshot reads what changed and takes a snapshot of what is there now.
// After a crash, it may fail with ErrUnconfirmed.
func (r *Reader) Snapshot() (*Snapshot, error) {
	snap, err := r.judgedSnapshot()
	if err == nil && snap.unconfirmed != nil && r.o.UpTo == Published {
		return nil, errors.Join(snap.unconfirmed, snap.Close())
	}
	return snap, err
}

// confirmedSnapshot is Snapshot for a caller that needs no record beyond the confirmed ones.
func (r *Reader) confirmedSnapshot() (*Snapshot, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.snapshotLocked()
}

func (r *Reader) snapshotLocked() (*Snapshot, error) {
	if r.done {
		return nil, ErrClosed
	}
	if err := r.refresh(); err != nil {
		return nil, fmt.Errorf("ledger: read %s: %w", r.dir, err)
	}
	n, err := r.pinnedSnapshot()
	if err != nil {
		return nil, fmt.Errorf("ledger: read %s: %w", r.dir, err)
	}
	r.watchIdleLocked()
	n.remote.ctx = r.ctx
	return n.withRemote(r.o.Remote), nil
}

// until is where a snapshot ends.
func (r *Reader) until() uint64 {
	if r.o.UpTo != Durable {
		return r.end
	}
	return min(r.end, max(r.durable, r.state.cursor.Durable))
}

// refresh scans the directory unless nothing has changed.
func (r *Reader) refresh() error {
	if r.seen {
		now, err := r.pollCursors()
		followed := err == nil && (now == r.state || r.readOn(now))
		if followed && !r.writerMayHaveLeft() {
			return nil
		}
	}
	return r.rescan()
}

// pageReads bounds how often the cursors page is read while its writer is between a number and its checksum.
const pageReads = 3

// pollCursors reads the cursors page only. Without a valid one every refresh is a scan.
// Under mu.
func (r *Reader) pollCursors() (now cursorState, err error) {
	for range pageReads {
		var b []byte
		if b, err = r.page.read(r.fsys, r.pagePath); err != nil {
			break
		}
		if now, err = decodeState(b, r.gone.id, r.page.id); err == nil {
			break
		}
	}
	return now, err
}

// scansMax bounds how often the directory is read again where what was found is
// inconsistent: a writer may move a record from a journal to a file, or retention
// take a file, between our reading the one and the other. The next scan sees where
// it went, so the same inconsistency twice is damage. Others are a writer that goes on.
const scansMax = 1000

// An inconsistency is what a directory can't be at rest, by where it begins: what
// follows may differ from one scan to the next. The zero value is none.
type inconsistency struct {
	kind   inconsistencyKind
	path   string // of the file, where it is one's
	offset int64  // in it
	field  string
	from   uint64 // sequence number
	text   string // of an error that names no place
}

type inconsistencyKind int

const (
	consistent      inconsistencyKind = iota
	scanFailed                        // the directory or a file could not be read
	refused                           // a writer would refuse the stream
	recordsLost                       // a range is neither in files nor in journals
	endBelowCursors                   // the writer had published more before the scan
)

// rescan reads the directory and installs what it found as the present version.
func (r *Reader) rescan() error {
	state, serr := r.pollCursors()
	r.seen = false // until the scan has succeeded
	d, damaged, err := r.scanAsRecovered(state, serr == nil)
	if err != nil {
		return err
	}
	r.install(d, damaged)
	r.state, r.seen = state, serr == nil && !d.hasReadErrors()
	r.end = max(r.end, d.unreadEnd(state.published))
	r.durable = max(r.durable, min(r.end, r.writer.confirmed))
	r.scans++
	return nil
}

// scanSteadily reads the directory until it is consistent, or has the same inconsistency twice.
func (r *Reader) scanSteadily() (d *dirState, damaged bool, err error) {
	var before inconsistency
	for range scansMax {
		d, err = scanDir(r.fsys, r.dir, false, r.open)
		if err == nil && d.info.ID == r.gone.id {
			// It is the stream that was opened.
		} else if changed := r.gone.changed(); changed != nil {
			return nil, false, changed
		}
		now := r.inconsistency(d, err)
		if damaged = now.kind != consistent && now == before; damaged || now.kind == consistent {
			break
		}
		before = now
	}
	return d, damaged, err
}

// unreadEnd returns how far records may reach in files that the system could not read, so that a snapshot misses
// them and does not simply end before them.
func (d *dirState) unreadEnd(published uint64) (end uint64) {
	unread := len(d.unread) > 0
	for _, b := range d.bad {
		if disk.FromSystem(b.err) {
			unread = true
			end = max(end, b.first+max(b.count, 1))
		}
	}
	if unread && d.info.Durability != Commit { // of a Commit stream, the scan has the durable cursor
		end = max(end, published)
	}
	return end
}

// endsEarly reports whether a scan ends with a sealed file although the writer had
// published more before: the file may end inside a batch, and the journal that
// the batch goes on in was read too early.
func (r *Reader) endsEarly(d *dirState) bool {
	end := d.end()
	if end != d.sealedEnd() {
		return false
	}
	b, err := r.page.read(r.fsys, r.pagePath)
	if err != nil {
		return false
	}
	durable, published, ok := metafile.PeekCursors(b, r.gone.id)
	if d.info.Durability == Commit {
		return ok && durable > end
	}
	return ok && published > end
}

// inconsistency returns the first one of a scan that returned d and err.
func (r *Reader) inconsistency(d *dirState, err error) inconsistency {
	if err != nil {
		return inconsistencyOf(scanFailed, err)
	}
	if err := d.refusal(); err != nil {
		return inconsistencyOf(refused, err)
	}
	if len(d.plan.Lost) > 0 {
		return inconsistency{kind: recordsLost, from: d.plan.Lost[0].From}
	}
	if r.endsEarly(d) {
		return inconsistency{kind: endBelowCursors, from: d.end()}
	}
	return inconsistency{}
}

func inconsistencyOf(kind inconsistencyKind, err error) inconsistency {
	if c, ok := disk.PlaceOf(err); ok {
		return inconsistency{kind: kind, path: c.Path, offset: c.Offset, field: c.Field, from: c.From}
	}
	return inconsistency{kind: kind, text: err.Error()}
}

// install makes what was seen the present version. Of a damaged stream it shows all
// that can be had, up to where records are known to have been.
func (r *Reader) install(d *dirState, damaged bool) {
	followed := r.ahead.mem
	r.unfollow()
	r.info, r.open = d.info, d.open
	p := d.plan
	n := &version{drops: d.drops.Ranges, lineages: d.drops.Lineages, bad: d.bad, dir: r.dir, unread: d.unread,
		stored: d.info.stored(), history: d.info.History, meanings: d.info.Meanings}
	n.sessions = r.sessionsOf(d) // after the records, so that it has their writers
	if d.dropsErr != nil {
		n.unread = append(n.unread, d.dropsErr)
	}
	end := d.end()
	r.durable, r.reached = d.provenToReader(r.fsys), p.Stop
	if damaged && d.dropsErr == nil { // without drops.json nobody knows what must be there
		n.start = new(streamdir.Dropped(d.drops).Skip(0))
	}
	if d.dropsErr != nil && len(d.bad) > 0 {
		n.start = &d.bad[0].first
	}
	if disk.FromSystem(d.dropsErr) { // it may say that earlier records are in a bucket
		n.start = new(uint64)
	}
	n.files = make([]sealed, 0, len(d.files))
	for _, f := range d.files {
		n.files = append(n.files, newSealed(f, 0))
	}
	for i, l := range p.Live {
		// Without drops.json an older journal may still have what retention dropped.
		size := int(l.End-l.First) * n.stored.Width()
		if i == len(p.Live)-1 && followed != nil {
			size = max(size, d.info.Capacity*n.stored.Width()) // see makeRoom
		}
		rows, ok := p.Rows(r.newRows(size)[:0], l.First, l.End)
		if !ok || d.dropsErr != nil && i < len(p.Live)-1 {
			continue
		}
		m := &memtable{first: l.First, rows: rows, born: r.versions.next()}
		if i == len(p.Live)-1 && !damaged {
			r.follow(d, l, m)
		}
		n.mems = append(n.mems, m)
	}
	if k := len(p.Missing); k > 0 && damaged {
		if d.dropsErr == nil {
			n.mems = append(n.mems, orphanTables(p)...)
		}
		if end = max(end, p.Missing[k-1].To); d.info.Durability != Commit {
			end = max(end, p.Next)
		}
	}
	r.end = end
	gone := r.switchBase(n, d.drops.Base)
	if followed != nil {
		gone = append(gone, r.retireRows(followed))
	}
	if old := r.versions.present.Load(); old != nil {
		for _, f := range old.files {
			if i := locate(n.files, f.first); i == len(n.files) || n.files[i].File != f.File {
				gone = append(gone, obsolete{free: func() { f.Evict() }})
			}
		}
	}
	r.versions.install(n, gone...)
}

// provenToReader is the number below which a power loss would take nothing now. A sealed file has its name before
// the directory is synced, so until the system restarts, it proves only the records before it. On a Commit stream
// its own were durable in the journal, and a backup has no writer.
func (d *dirState) provenToReader(fsys disk.FS) uint64 {
	if d.info.Durability == Commit || d.session == nil || d.session.Boot != disk.BootID(fsys) {
		return d.proven()
	}
	proven := d.cursor.Durable
	for _, f := range d.files {
		if f.Header().Flags&segment.FlagDurable != 0 {
			proven = max(proven, f.Header().First)
		}
	}
	for _, s := range d.scans {
		proven = max(proven, s.Durable)
	}
	return proven
}

// orphanTables are the good frames after the stop, which a hole keeps from being
// replayed.
func orphanTables(p *journal.Plan) []*memtable {
	var out []*memtable
	for _, x := range p.Orphans {
		out = append(out, &memtable{first: x.Frame.First, rows: x.Scan.Records(x.Frame)})
	}
	slices.SortStableFunc(out, func(a, b *memtable) int { return cmp.Compare(a.first, b.first) })
	return out
}

// Cursors returns how far the writer is, as its cursors page says: Appended is
// Published. Without a page or without a writer, it is what the last scan found.
func (r *Reader) Cursors() Cursors {
	r.mu.Lock()
	defer r.mu.Unlock()
	state, err := r.pollCursors()
	if err == nil && !r.done && (!state.sameSession(r.state) || r.writerMayHaveLeft()) {
		_ = r.rescan() // the next snapshot reports a failure
	}
	if err != nil || r.outlived(state) {
		return Cursors{Appended: Seq(r.end), Published: Seq(r.end), Durable: Seq(min(r.end, r.durable))}
	}
	published := state.published
	if state == r.state && r.info.Durability != Replicated { // a scan may have found more than the writer has announced
		published = max(published, r.end)
	}
	return Cursors{Appended: Seq(published), Published: Seq(published), Durable: Seq(state.cursor.Durable)}
}

// Stats returns the figures that a reader can know: those of what is there.
func (r *Reader) Stats() (Stats, error) {
	open := int(r.versions.snapshots()) // before there is one of our own
	n, err := r.confirmedSnapshot()
	if err != nil {
		return Stats{}, err
	}
	defer n.Close()
	n.onlyLocal()
	c := r.Cursors()
	st := Stats{NextSeq: n.End(), DurableSeq: c.Durable, Snapshots: open, Leaked: leaked.Load()}
	if err := st.add(n); err != nil {
		return Stats{}, err
	}
	r.mu.Lock()
	if reached := Seq(r.reached); reached > n.End() && r.info.Durability == Commit {
		st.Unsynced = uint64(reached - n.End())
	}
	r.mu.Unlock()
	st.Consumers, st.ConsumersErr = st.consumersOf(n, r.fsys, r.dir, r.gone.id)
	return st, nil
}

// Close closes the reader. Snapshots live on.
func (r *Reader) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.done {
		return ErrClosed
	}
	r.done = true
	if r.idle.timer != nil {
		r.idle.timer.Stop()
	}
	r.unfollow()
	r.page.close()
	r.versions.close()
	return nil
}
