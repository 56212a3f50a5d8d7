package stream

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"sort"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// The catalogue caches the headers of local segments, so that opening a stream need not open every file. An entry is
// used only while the file's size, inode and modification time are unchanged. That makes it safe for a writer to change
// files without updating the catalogue. Two kinds of segment are always opened: the newest, which decides the next
// sequence number, and any that are about to be deleted.

// A localCatalogue holds the catalogue of local segments, as read during one scan of the directory.
type localCatalogue struct {
	groups  []*catalogue.Group
	schemas map[uint32]*schema.Schema
}

func readCatalogue(fsys disk.FS, info Info) *localCatalogue {
	return &localCatalogue{
		groups:  catalogue.ReadGroups(fsys, filepath.Join(info.Dir, catalogue.Folder), info.ID),
		schemas: schemasByTag(info.Versions(), info.ID),
	}
}

func schemasByTag(h *schema.History, id [16]byte) map[uint32]*schema.Schema {
	schemas := make(map[uint32]*schema.Schema, h.Len())
	for n := 1; n <= h.Len(); n++ {
		s := h.Version(n).Stored
		schemas[s.Tag(id)] = s
	}
	return schemas
}

// open uses the cached header to return the segment at path, given the segment's first sequence number. It returns nil
// if the catalogue has no entry for exactly this file. c may be nil.
func (c *localCatalogue) open(fsys disk.FS, path string, first uint64, file disk.Entry) *segment.File {
	if c == nil {
		return nil
	}
	after := sort.Search(len(c.groups), func(k int) bool { return c.groups[k].First(0) > first })
	if after == 0 {
		return nil
	}
	g := c.groups[after-1]
	i := g.Find(first)
	if i == g.Len() || g.First(i) != first {
		return nil
	}
	if file.ID == 0 { // a writer's directory listing lacks the file's ID and size, so fetch them
		file, _ = fsys.Stat(path) // on error, the caller opens the file and reports it
	}
	if file.ID == 0 || file.ID != g.FileID(i) || file.Size != g.Size(i) {
		return nil
	}
	f, _ := segment.OpenListed(fsys, path, c.schemas, g, i) // on error, the caller opens the file
	return f
}

// current returns the sequence ranges of the catalogue's groups (batches of cached headers) that need no rewriting. A
// group is out of date if any segment in its range had to be opened to get its header.
func (c *localCatalogue) current(files []sealed) (ranges []journal.Range) {
	opened := func(f sealed) bool { return !f.Listed() }
	for _, g := range c.groups {
		r := journal.Range{From: g.First(0), To: g.End(g.Len() - 1)}
		if within := filesIn(files, r); len(within) > 0 && !slices.ContainsFunc(within, opened) {
			ranges = append(ranges, r)
		}
	}
	return ranges
}

// filesIn returns the files that begin in r.
func filesIn(files []sealed, r journal.Range) []sealed {
	from := sort.Search(len(files), func(i int) bool { return files[i].first >= r.From })
	to := sort.Search(len(files), func(i int) bool { return files[i].first >= r.To })
	return files[from:max(from, to)]
}

// A cataloguer is the job that keeps the catalogue up to date. It runs apart from the sealer, so appends never wait.
type cataloguer struct {
	job

	mu      sync.Mutex
	groups  []journal.Range // the sequence ranges of the up-to-date groups of cached headers, in order
	unswept bool            // the folder may contain stale groups to delete
}

func (c *cataloguer) resume(found *localCatalogue, files []sealed) {
	if found != nil {
		c.groups = found.current(files)
		c.unswept = true
	}
	c.wake()
}

// catalogueEvery is the number of seals after which the cataloguer looks for work.
const catalogueEvery = 16

// run updates the catalogue until the stream is closed. Close does a last update, so that short-lived
// writers maintain the catalogue too.
func (c *cataloguer) run() {
	for {
		if _, err := c.next(nil); err != nil {
			return
		}
		c.update()
	}
}

// update writes missing groups, and removes groups whose segments are gone. Errors are ignored: the catalogue
// is only a cache, and the next call tries again.
func (c *cataloguer) update() {
	s := c.s
	c.mu.Lock()
	defer c.mu.Unlock()
	files := s.versions.files()
	before := len(c.groups)
	c.groups = slices.DeleteFunc(c.groups, func(r journal.Range) bool { return len(filesIn(files, r)) == 0 })
	if c.unswept || len(c.groups) < before {
		var keep []uint64
		for _, r := range c.groups {
			keep = append(keep, r.From)
		}
		catalogue.Sweep(s.fsys, filepath.Join(s.dir, catalogue.Folder), keep)
		c.unswept = false
	}
	for _, group := range missingGroups(files, c.groups) {
		if c.writeGroup(group) != nil {
			break
		}
		c.groups = append(c.groups, journal.Range{From: group[0].first, To: group[len(group)-1].end})
	}
	slices.SortFunc(c.groups, func(a, b journal.Range) int { return cmp.Compare(a.From, b.From) })
}

// missingGroups divides the segment files that are not in the catalogue yet into groups, the units in which the
// catalogue is written. The newest files are left out until there are more of them than one group holds.
func missingGroups(files []sealed, existing []journal.Range) (groups [][]sealed) {
	at := uint64(0)
	for _, r := range existing {
		between := filesIn(files, journal.Range{From: at, To: r.From})
		groups = slices.AppendSeq(groups, slices.Chunk(between, catalogue.GroupMax))
		at = r.To
	}
	newest := filesIn(files, journal.Range{From: at, To: math.MaxUint64})
	for len(newest) > catalogue.GroupMax {
		groups = append(groups, newest[:catalogue.GroupMax])
		newest = newest[catalogue.GroupMax:]
	}
	return groups
}

// writeGroup writes a catalogue group for the files, from their current headers on disk.
func (c *cataloguer) writeGroup(files []sealed) error {
	s := c.s
	entries := make([]catalogue.Entry, len(files))
	for i, f := range files {
		entries[i].Header = f.Header()     // a placeholder that matches no file, in case the file cannot be read
		stat, err := s.fsys.Stat(f.Path()) // stat first, so that a file replaced before the read will not match
		if err != nil {
			continue
		}
		if stat.ID == 0 {
			return errors.ErrUnsupported
		}
		if now, err := s.reopen(f.File); err == nil {
			entries[i] = catalogue.Describe(now)
			entries[i].FileID = stat.ID
		}
	}
	_, err := catalogue.WriteGroup(s.fsys, filepath.Join(s.dir, catalogue.Folder), s.id, entries)
	return err
}

// reopen opens the file of f again, and returns an error if the header on disk differs from the header of f.
func (s *Stream) reopen(f *segment.File) (*segment.File, error) {
	now, err := segment.OpenOn(s.fsys, f.Path(), f.Schema(), f.Header().Tag)
	if err == nil && now.Header() != f.Header() {
		return nil, notAsListed(filepath.Join(s.dir, catalogue.Folder), f.Header())
	}
	return now, err
}

// checkChosen rereads the headers of the segments that retention is about to drop, if retention chose them by headers
// from the catalogue. A wrong catalogue entry must not cause a deletion.
func (s *Stream) checkChosen(chosen []retention.Dropped) error {
	files := s.versions.files()
	for _, d := range chosen {
		for _, f := range filesIn(files, journal.Range{From: d.First, To: d.End}) {
			if !f.Listed() {
				continue
			}
			if _, err := s.reopen(f.File); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

// notAsListed returns the error for a catalogue at path whose entry does not match the segment with header h.
func notAsListed(path string, h segment.Header) error {
	return &CorruptError{Path: path, Offset: -1, From: h.First, To: h.End(),
		Detail: "the catalogue does not match the segment; delete the catalogue, and it is rebuilt"}
}
