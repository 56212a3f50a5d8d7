// Package contents records which streams a store had at a backup, and which it has removed. A restore needs both to
// tell a removed stream from a lost one. docs/spec/format.md describes the files.
package contents

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/segment"
)

// Names in the directory of a backup.
const (
	File  = ".contents.json"
	Older = ".older" // has a folder for each copy that a backup would have overwritten
)

// Restoring is the folder in which a restore builds the streams of a directory.
const Restoring = ".restoring"

// Contents is what File holds.
type Contents struct {
	Version int                  `json:"version"`
	At      time.Time            `json:"at"` // when the store had Streams; zero if the backup has no File
	Cluster string               `json:"cluster,omitempty"`
	Streams map[string]string    `json:"streams"`           // IDs by name
	Removed map[string]time.Time `json:"removed,omitempty"` // by ID: the first backup after the removal
	// Ends has where each copy ended, by its path in the backup. Nothing else shows that its last segment is lost.
	Ends map[string]uint64 `json:"ends,omitempty"`
}

// Read returns the contents of a backup. They are zero if it has none.
func Read(backup string) (Contents, error) {
	var c Contents
	path := filepath.Join(backup, File)
	b, err := streamdir.Read(disk.OS(), path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	}
	if err == nil {
		err = metafile.DecodeSidecar(path, b, &c)
	}
	if err != nil {
		return Contents{}, err
	}
	return c, nil
}

// An Entry identifies a stream or a set.
type Entry struct {
	Name    string
	ID      string
	First   string // the ID of partition 0, or of the stream itself
	Created time.Time
}

// firstPartition is the directory of a set's partition 0.
const firstPartition = "000"

// Identify reads the stream or set in dir. A set whose first backup is unfinished has the ID of its partition 0.
func Identify(dir string) (Entry, error) {
	m, err := ReadSettings(dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return Entry{Name: filepath.Base(dir), ID: m.ID, First: m.ID, Created: m.CreatedAt}, err
	}
	m, err = ReadSettings(filepath.Join(dir, firstPartition))
	if err != nil {
		return Entry{}, err
	}
	set := struct {
		ID string `json:"id"`
	}{m.ID}
	path := filepath.Join(dir, metafile.PartitionsFile)
	b, err := streamdir.Read(disk.OS(), path, streamdir.SmallMax)
	if err == nil {
		err = metafile.DecodeSidecar(path, b, &set)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Entry{}, err
	}
	if _, err := metafile.ParseID(set.ID); err != nil {
		return Entry{}, fmt.Errorf("%s: %w", path, err)
	}
	return Entry{Name: filepath.Base(dir), ID: set.ID, First: m.ID, Created: m.CreatedAt}, nil
}

// ReadSettings returns the stream.json of dir.
func ReadSettings(dir string) (metafile.Stream, error) {
	path := filepath.Join(dir, metafile.StreamFile)
	b, err := streamdir.Read(disk.OS(), path, streamdir.SmallMax)
	if err != nil {
		return metafile.Stream{}, err
	}
	return metafile.DecodeStream(path, b)
}

// Opened reports whether a writer has opened the stream in dir, or one of its partitions. A copy has no write-ahead
// log until then.
func Opened(dir string) bool {
	entries, _ := os.ReadDir(dir) // the work on that directory reports the error
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		_, isJournal := journal.ParseName(e.Name())
		return isJournal || (e.IsDir() && Opened(filepath.Join(dir, e.Name())))
	})
}

// A Listing is a store at the moment of a backup.
type Listing struct {
	At      time.Time
	Cluster string
	Streams []Entry
	Removed []string // IDs
}

// Replaced returns the copies in a backup whose names the store has given to other streams. The store must be known
// to have removed such a stream. Otherwise the copy must be the older one, and the backup must have another stream of
// the store, so that a wrong destination is left alone.
func (l Listing) Replaced(backup string) (replaced []Entry) {
	related := false
	var older []Entry
	for _, now := range l.Streams {
		dir := filepath.Join(backup, now.Name)
		old, err := Identify(dir)
		switch {
		case err != nil: // there is no copy, or copying reports it
		case old.First == now.First:
			related = true
		case Opened(dir):
		case slices.Contains(l.Removed, old.ID):
			related, replaced = true, append(replaced, old)
		case old.Created.Before(now.Created):
			older = append(older, old)
		}
	}
	if related {
		return append(replaced, older...)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// isForeign reports whether a backup is another store's: some names have copies, and all of those are other streams.
// That is also so if a program has lost its directory, and has created its streams again.
func (l Listing) isForeign(backup string) bool {
	foreign := false
	for _, now := range l.Streams {
		old, err := Identify(filepath.Join(backup, now.Name))
		if err != nil {
			continue // there is no copy, or copying reports it
		}
		if old.First == now.First {
			return false
		}
		foreign = true
	}
	return foreign
}

// Record writes the listing to a backup's File. It keeps earlier removals, which a restored store no longer knows.
// It leaves another store's File as it is, because a restore needs it. Copying reports that mistake.
func (l Listing) Record(backup string) error {
	if l.isForeign(backup) {
		return nil
	}
	old, err := Read(backup)
	if err != nil && !errors.Is(err, disk.ErrCorrupt) {
		return err
	}
	c := Contents{Version: 1, At: l.At.UTC(), Cluster: l.Cluster, Streams: map[string]string{}, Removed: old.Removed}
	c.Ends = map[string]uint64{}
	if c.Removed == nil {
		c.Removed = map[string]time.Time{}
	}
	for _, id := range l.Removed {
		if _, known := c.Removed[id]; !known {
			c.Removed[id] = c.At
		}
	}
	for _, e := range l.Streams {
		c.Streams[e.Name] = e.ID
		c.noteEnds(backup, e.Name)
		if !c.Removed[e.ID].After(c.At) { // a node that is behind cannot undo a removal
			delete(c.Removed, e.ID)
		}
	}
	b, err := metafile.EncodeSidecar(c)
	if err != nil {
		return err
	}
	return disk.Replace(disk.OS(), filepath.Join(backup, File), disk.Content(b))
}

// noteEnds adds the end of the stream at a path in the backup, or those of its partitions.
func (c Contents) noteEnds(backup, name string) {
	dir := filepath.Join(backup, name)
	entries, _ := os.ReadDir(dir) // copying has reported the error
	last := ""
	for _, e := range entries {
		if _, isSegment := segment.ParseName(e.Name()); isSegment {
			last = e.Name()
		} else if _, err := strconv.Atoi(e.Name()); err == nil && e.IsDir() {
			c.noteEnds(backup, name+"/"+e.Name())
		}
	}
	if end, err := SegmentEnd(filepath.Join(dir, last)); last != "" && err == nil {
		c.Ends[name] = end
	}
}

// SegmentEnd returns the sequence number after the last record of a segment's file.
func SegmentEnd(path string) (uint64, error) {
	head := make([]byte, segment.HeaderSize)
	n, _, err := disk.ReadHead(disk.OS(), path, head)
	if err != nil {
		return 0, err
	}
	h, err := segment.DecodeHeader(head[:n])
	return h.End(), err
}

// CheckRestored returns an error if a restore to root is unfinished. A service must not start on a part of its streams.
func CheckRestored(root string) error {
	work := filepath.Join(root, Restoring)
	if exists(work) {
		return fmt.Errorf("the restore to %s is unfinished: run ledgerctl restore again, or remove %s to do without "+
			"the remaining streams", root, work)
	}
	return nil
}
