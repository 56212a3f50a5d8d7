package stream

import (
	"errors"
	"io/fs"
	"path/filepath"
	"reflect"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// list reads drops.json and the headers of the segments. It changes nothing, but classifies the files for a writer's
// recovery, which keeps d.files, deletes d.obsolete and quarantines d.bad.
//
// A segment is deleted only if drops.json says that its records were dropped on purpose. Such a file remains if a drop
// crashes between writing drops.json and unlinking. Any other file could be the last copy of its records.
func (d *dirState) list(fsys disk.FS, known openFiles) (err error) {
	d.drops, d.dropsErr = streamdir.ReadDrops(fsys, d.info.Dir, d.info.ID)
	if d.dropsErr != nil && (d.isFatal(d.dropsErr) || errors.Is(d.dropsErr, metafile.ErrForeign)) {
		return d.dropsErr
	}
	entries := d.names
	if !d.alone {
		if entries, err = fsys.ReadDir(d.info.Dir); err != nil {
			return err
		}
	}
	d.files, d.bad, d.obsolete, d.tmps, d.returned = nil, nil, nil, nil, nil
	d.open = make(openFiles, len(entries))
	names := make([]disk.Entry, 0, len(entries)) // the segment files
	for _, e := range entries {
		if e.Dir && e.Name == catalogue.Folder && len(known) == 0 {
			d.catalogue = readCatalogue(fsys, d.info)
		}
		if !e.Regular {
			continue
		}
		// Treat the marker of an unfinished removal of the stream (metafile.Removed) as a temporary file to delete. If
		// it stayed and stream.json were lost later, Create would see the marker and finish the removal.
		if streamdir.OwnsTemp(e.Name) || e.Name == metafile.Removed {
			d.tmps = append(d.tmps, e.Name)
		} else if _, ok := segment.ParseName(e.Name); ok {
			names = append(names, e)
		}
	}
	files, errs := d.openAll(fsys, names, known)
	d.takeBack(files, known)
	gone, lost := streamdir.Dropped(d.drops), streamdir.Lost(d.drops)
	for i, e := range names {
		f, err := files[i], errs[i]
		first, _ := segment.ParseName(e.Name)
		if err == nil {
			d.open[e.Name] = openFile{f, e.ID}
		}
		switch {
		case err == nil && !gone.Covers(f.Header().First, f.Header().End()):
			// The file has records that the stream still holds.
			d.files = append(d.files, f)
		case err == nil && !lost.Has(first):
			// Retention or compaction has dropped all of the file's records, and only the unlink is missing.
			d.obsolete = append(d.obsolete, e.Name)
		case errors.Is(err, fs.ErrNotExist):
			// Retention has deleted the file since the listing.
		case errors.Is(err, ErrCorrupt) && gone.Has(first) && !lost.Has(first):
			// The first record, known from the file's name, was dropped on purpose, so the corruption does not matter.
			d.obsolete = append(d.obsolete, e.Name)
		case err != nil && !errors.Is(err, ErrCorrupt) && d.isFatal(err):
			// Fail rather than skip a file that could be intact: err may be an I/O error, or mean a newer format.
			return err
		default:
			// The file is corrupt, or is listed as lost and failed verification, or a reader cannot read it. Keep it,
			// because a repair might save records. dirState.refusal decides whether a writer can open the stream.
			d.bad = append(d.bad, d.examineBad(fsys, e, lost.Has(first), err))
		}
	}
	for i := 1; i < len(d.files); i++ {
		if a, b := d.files[i-1], d.files[i]; a.Header().End() > b.Header().First {
			return &CorruptError{Path: b.Path(), Offset: 8, Field: "first_seq",
				From: b.Header().First, To: a.Header().End(),
				Detail: "overlaps " + filepath.Base(a.Path())}
		}
	}
	return d.listBases(fsys, entries)
}

// examineBad describes a segment that dirState.list rejected with err. isLost means that drops.json lists it as lost.
func (d *dirState) examineBad(fsys disk.FS, e disk.Entry, isLost bool, err error) badFile {
	path := filepath.Join(d.info.Dir, e.Name)
	if now, serr := fsys.Stat(path); serr == nil {
		e.Size = now.Size // the listing may not include sizes
	}
	first, _ := segment.ParseName(e.Name)
	b := badFile{name: e.Name, first: first, size: e.Size, err: err, harmless: isLost}
	if !b.harmless && errors.Is(err, ErrCorrupt) {
		// A power loss can leave a file that has only zeros. A file that cannot be read does not count as blank.
		b.harmless, _ = streamdir.Blank(fsys, path)
	}
	b.layout, b.count = d.remains(fsys, e.Name)
	return b
}

// stillListed is a cheap substitute for listing a large directory again. It reports true if the segments cannot have
// changed: the listed segments have no gap, no new segment follows them, and drops.json is unchanged.
func (d *dirState) stillListed(fsys disk.FS) bool {
	if len(d.files) <= catalogue.GroupMax || len(d.bad) > 0 || d.dropsErr != nil {
		return false
	}
	gone := streamdir.Dropped(d.drops)
	next := gone.Skip(0)
	for _, f := range d.files {
		if f.Header().First != next {
			return false
		}
		next = gone.Skip(f.Header().End())
	}
	if _, err := fsys.Stat(filepath.Join(d.info.Dir, segment.Name(next))); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	drops, err := streamdir.ReadDrops(fsys, d.info.Dir, d.info.ID)
	return err == nil && reflect.DeepEqual(drops, d.drops)
}

// takeBack handles segment files that drops.json lists as lost, but that are back in the directory. If such a file is
// intact, its range is removed from d.drops, so that its records can be read again.
func (d *dirState) takeBack(files []*segment.File, known openFiles) {
	lost := streamdir.Lost(d.drops)
	if len(lost) == 0 {
		return
	}
	for _, f := range files {
		if f == nil {
			continue
		}
		h := f.Header()
		if next, ok := lost.Next(h.First); !ok || next >= h.End() {
			continue
		}
		// A file that an earlier scan has opened is not verified again.
		if known[filepath.Base(f.Path())].File == f || streamdir.CheckWhole(f) == nil {
			d.drops = d.drops.Without(h.First, h.End())
			d.returned = append(d.returned, f)
		}
	}
}

// At most openersMax extra goroutines read segment headers, one for every filesEach files.
const openersMax, filesEach = 8, 32

// openAll reads the headers of the segments in parallel. It reuses the headers in known and in the catalogue.
func (d *dirState) openAll(fsys disk.FS, names []disk.Entry, known openFiles) ([]*segment.File, []error) {
	files, errs := make([]*segment.File, len(names)), make([]error, len(names))
	gone := streamdir.Dropped(d.drops)
	var next atomic.Int64
	work := func() {
		for i := int(next.Add(1) - 1); i < len(names); i = int(next.Add(1) - 1) {
			e := names[i]
			if k, ok := known[e.Name]; ok && k.id == e.ID && k.Size() == e.Size {
				files[i] = k.File
				continue
			}
			path := filepath.Join(d.info.Dir, e.Name)
			if first, _ := segment.ParseName(e.Name); i < len(names)-1 && !gone.Has(first) {
				files[i] = d.catalogue.open(fsys, path, first, e)
			}
			if files[i] == nil {
				files[i], errs[i] = segment.OpenIn(fsys, path, d.history, d.info.ID)
			}
		}
	}
	var wg sync.WaitGroup
	for range min(openersMax, len(names)/filesEach) {
		wg.Go(work)
	}
	work()
	wg.Wait()
	return files, errs
}
