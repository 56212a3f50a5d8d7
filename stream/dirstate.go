package stream

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// A dirState is what a stream's directory holds, read without changing anything.
type dirState struct {
	info     Info
	history  *schema.History
	tag      uint32 // of the newest stored schema
	drops    metafile.Drops
	files    []*segment.File // that check out, by first number
	open     openFiles       // all that were opened
	bad      []badFile       // that don't
	obsolete []string        // names of files whose whole range retention took
	returned []*segment.File // with records that drops.json names as lost
	tmps     []string        // leftovers of interrupted replacements and removals
	names    []disk.Entry    // of the directory, without sizes and IDs, for a writer
	journals [journal.Ring]journalFile
	scans    []*journal.Scan
	rows     []byte                       // for the records of the newest journal: its pages are there
	mapped   [journal.Ring][]disk.Mapping // journals that the scans are of: see release
	sizes    [journal.Ring]int64          // of the journals; -1: not there
	cursor   metafile.Cursors
	session  *metafile.Session // of the last writer; nil: no page, or another stream's
	plan     *journal.Plan
	lostUpTo uint64 // a reader has added losses to drops, and ends here

	sessionClosed bool // the page says that its writer has closed the stream

	// current: the page's last writer used it here, since the system started, so no power loss or copy lies between
	// the page and the files. Only readers ask, and published is 0 unless it holds.
	current   bool
	published uint64

	alone    bool    // the caller has the stream's lock
	unread   []error // of files that could not be read, where the caller isn't alone
	dropsErr error   // of drops.json, in the same case

	catalogue *localCatalogue // nil if there is none, or if the files were known

	keepJournals bool               // disables recycle and witnessed
	trustsClose  bool               // a writer's scan relies on sessionClosed: see dirstate_closed.go
	skipped      [journal.Ring]bool // journals whose frames were not scanned
	spare        []byte             // a recycled buffer for the next journal
}

// openFiles are segments that were opened by their headers, by name.
type openFiles map[string]openFile

type openFile struct {
	*segment.File
	id uint64 // disk.Entry's
}

// readInfo reads stream.json.
func readInfo(fsys disk.FS, dir string) (Info, error) {
	m, err := streamdir.ReadSettings(fsys, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return Info{}, fmt.Errorf("%w: no stream in %s", ErrNotFound, dir)
	}
	if err != nil {
		return Info{}, err
	}
	return infoOf(dir, filepath.Join(dir, metafile.StreamFile), m)
}

// scanDir reads a stream's directory and plans its recovery. If the caller is not
// alone there, having its lock, names are read again after the journals, so that
// alongside a live writer what left a journal is seen in a file. known are files that
// an earlier scan opened, by name.
//
// Whoever is alone is a writer, which must know all there is: the first file that
// can't be read ends its scan. A reader goes on with the others. A writer calls release when it
// has done what the plan says.
func scanDir(fsys disk.FS, dir string, alone bool, known openFiles) (*dirState, error) {
	d, err := scanDirOnce(fsys, &dirState{info: Info{Dir: dir}, alone: alone, keepJournals: alone, trustsClose: alone}, known)
	if err == nil && d.trustsClose && !d.isAsClosed() {
		d.release()
		return scanDirOnce(fsys, &dirState{info: Info{Dir: dir}, alone: true, keepJournals: true}, known)
	}
	if err == nil && !alone && (d.needsRecycled() || d.needsSkipped()) {
		return scanDirOnce(fsys, &dirState{info: Info{Dir: dir}, keepJournals: true}, known)
	}
	return d, err
}

func scanDirOnce(fsys disk.FS, d *dirState, known openFiles) (*dirState, error) {
	var outline sync.WaitGroup
	var outlined error
	if d.alone { // nothing changes: the order is free
		outline.Go(func() { outlined = d.readOutline(fsys) })
	}
	info, err := readInfo(fsys, d.info.Dir)
	outline.Wait()
	if err = cmp.Or(err, outlined); err != nil {
		return nil, err
	}
	d.info, d.history, d.tag = info, info.Versions(), info.stored().Tag(info.ID)
	// A fault is in a journal: they are mapped.
	if err := disk.Guard(func() error { return d.read(fsys, known) }); err != nil {
		d.release()
		return nil, err
	}
	return d, nil
}

// read is scanDir once it is known what the stream is.
func (d *dirState) read(fsys disk.FS, known openFiles) error {
	if err := d.readCursors(fsys); d.ends(err) {
		return err
	}
	d.trustsClose = d.trustsClose && d.mayTrustClose()
	if err := d.readFiles(fsys, known); err != nil {
		return err
	}
	if !d.alone && !d.stillListed(fsys) {
		if err := d.list(fsys, d.open); err != nil {
			return err
		}
	}
	if err := d.scan(); err != nil {
		return err
	}
	if err := d.checkUnsynced(known); err != nil {
		return err
	}
	d.recover()
	return nil
}

// readOutline reads what a writer needs to know of the directory before it is known what the
// stream is: its names, and the journals' headers. To decode stream.json takes as long.
func (d *dirState) readOutline(fsys disk.FS) (err error) {
	if d.names, err = disk.List(fsys, d.info.Dir); err != nil {
		return err
	}
	return d.readHeaders(fsys)
}

// readFiles reads the segments' headers and the journals. For a writer the newest journal, which
// is needed whatever the headers say, is scanned meanwhile.
func (d *dirState) readFiles(fsys disk.FS, known openFiles) error {
	if !d.alone {
		if err := d.list(fsys, known); err != nil {
			return err
		}
		if err := d.readHeaders(fsys); err != nil {
			return err
		}
		return d.readFrames(fsys)
	}
	var listing sync.WaitGroup
	var listed error
	listing.Go(func() { listed = disk.Guard(func() error { return d.list(fsys, known) }) })
	defer listing.Wait() // also where the journal faults
	err := d.scanNewest(fsys)
	listing.Wait()
	if err = cmp.Or(listed, err); err != nil {
		return err
	}
	return d.readFrames(fsys)
}

// ends reports whether the error of a file other than stream.json ends the scan. Others are kept.
func (d *dirState) ends(err error) bool {
	if err == nil {
		return false
	}
	if d.isFatal(err) {
		return true
	}
	d.unread = append(d.unread, err)
	return false
}

// readCursors reads the cursors page. Without a valid one nothing is known of the
// writer.
func (d *dirState) readCursors(fsys disk.FS) error {
	b, err := streamdir.Read(fsys, filepath.Join(d.info.Dir, metafile.CursorFile), streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil && d.alone && !disk.Exhausted(err) {
		d.session = new(metafile.Session) // a hint: the writer replaces it, or goes on without
		return nil
	}
	if err != nil {
		return err
	}
	c, ok, err := metafile.DecodeCursors(b)
	if err != nil || ok && c.ID != d.info.ID {
		return err
	}
	if ok {
		d.cursor = c
	}
	d.session = new(metafile.Session) // a power loss may leave a page of zeros
	if ok && len(b) >= metafile.CursorSize {
		*d.session = metafile.DecodeSession(b)
		sessions, _ := metafile.DecodeSessions(b, d.info.ID) // a damaged list proves no close
		d.sessionClosed = metafile.Closer(b) == closerOf(c.Generation, sessions)
		d.noteCurrent(fsys, b)
	}
	return nil
}

// sealedEnd is the number after the last sealed record, or 0.
func (d *dirState) sealedEnd() uint64 {
	if len(d.files) == 0 {
		return 0
	}
	return d.files[len(d.files)-1].Header().End()
}

// end is where a reader's version ends: on a Commit stream, with what is known to
// be durable.
func (d *dirState) end() uint64 {
	sealed := d.sealedEnd()
	if d.info.Durability != Commit {
		return max(d.plan.Stop, sealed, d.lostUpTo)
	}
	end := max(sealed, min(d.plan.Stop, d.plan.Watermark))
	if end == sealed {
		// A file may end inside a batch, which was durable as a whole, or the file
		// would not be there.
		end = min(d.batchEnd(end), max(end, d.plan.Stop))
	}
	// Dropped records were durable. A backup that ends with them has nothing else that says so.
	return max(end, min(d.plan.Stop, streamdir.Dropped(d.drops).Skip(end)))
}

// batchEnd is where the batch ends that a sealed end is in, as far as it is
// there; end itself if it is in none.
func (d *dirState) batchEnd(end uint64) uint64 {
	for _, l := range d.plan.Live {
		fs := l.Scan.Frames
		if len(fs) == 0 || fs[0].First != end {
			continue
		}
		if !d.goesOn(end, l.Scan.Header.Generation) {
			break
		}
		end = fs[0].End()
	}
	return end
}

// goesOn reports whether the batch of the record below end goes on in the journal
// of generation gen, as the journal before has it.
func (d *dirState) goesOn(end, gen uint64) (more bool) {
	var newest uint64
	for _, s := range d.scans {
		if k, g := len(s.Frames), s.Header.Generation; k > 0 && newest <= g && g < gen {
			newest, more = g, s.Frames[k-1].End() == end && s.Frames[k-1].More
		}
	}
	return more
}

// proven is the number below which all was on disk, in files or in journals.
func (d *dirState) proven() uint64 {
	proven := d.cursor.Durable
	for _, f := range d.files {
		if f.Header().Flags&segment.FlagDurable != 0 {
			proven = max(proven, f.Header().End())
		}
	}
	for _, s := range d.scans {
		proven = max(proven, s.Durable)
	}
	return proven
}

// unsynced lists the files whose content was not synced before they got their name
// and may not be on disk: those that end above what is proven, and those whose
// records a journal may still hold. What is proven of these may be the journal's
// copy alone: the process may have died before it synced the file.
func (d *dirState) unsynced() (files []*segment.File) {
	proven := d.proven()
	for _, f := range d.files {
		h := f.Header()
		if h.Flags&segment.FlagDurable != 0 {
			continue
		}
		held := slices.ContainsFunc(d.scans, func(s *journal.Scan) bool {
			room, _ := journal.Capacity(d.sizes[s.N], int(s.Header.Width))
			return h.First < s.Header.First+uint64(max(room, d.info.Capacity)) && s.Header.First < h.End()
		})
		if held || h.End() > max(proven, d.published) {
			files = append(files, f)
		}
	}
	return files
}

// checkUnsynced reads the files that may not be on disk: after a power loss they may
// be anything. Those that don't check out are bad.
func (d *dirState) checkUnsynced(known openFiles) error {
	unchecked := slices.DeleteFunc(d.unsynced(), func(f *segment.File) bool {
		return d.current && known[filepath.Base(f.Path())].File == f
	})
	failures := checkEach(unchecked)
	var err error
	d.files = slices.DeleteFunc(d.files, func(f *segment.File) bool {
		cerr := failures[f]
		switch {
		case cerr == nil, err != nil:
			return false
		case errors.Is(cerr, fs.ErrNotExist): // retention took it meanwhile
			return true
		case errors.Is(cerr, ErrCorrupt) || !d.isFatal(cerr):
			delete(d.open, filepath.Base(f.Path())) // the next scan checks it again
			d.bad = append(d.bad, badFile{name: filepath.Base(f.Path()), first: f.Header().First,
				size: f.Size(), err: cerr, layout: f.Layout(), count: f.Header().Count})
			return true
		}
		err = cerr
		return false
	})
	return err
}

// lostRanges are the numbers whose records were lost: no producer is told that
// a batch of them is there.
func (d *dirState) lostRanges() journal.Ranges {
	rs := slices.Clone(d.plan.Lost)
	for _, x := range d.drops.Ranges {
		if x.Reason == metafile.ReasonLoss || x.Reason == metafile.ReasonRepair {
			rs = append(rs, journal.Range{From: x.From, To: x.To})
		}
	}
	return journal.Union(rs)
}

// recover makes the plan from what was seen.
func (d *dirState) recover() {
	e := journal.Evidence{Drops: streamdir.Dropped(d.drops), Scans: d.scans,
		Cursor: d.cursor.Durable, Commit: d.info.Durability == Commit || d.info.Durability == Replicated}
	e.Sealed = make([]journal.Sealed, 0, len(d.files))
	for _, f := range d.files {
		h := f.Header()
		e.Sealed = append(e.Sealed, journal.Sealed{First: h.First, End: h.End(),
			Durable: h.Flags&segment.FlagDurable != 0})
	}
	d.plan = journal.Recover(e)
}
