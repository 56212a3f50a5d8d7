package backup

// The contents record which streams a store had at a backup, and which it has removed. A restore needs both to tell a
// removed stream from a lost one.

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// Names in the directory of a backup.
const (
	ContentsFile = ".contents.json"
	Older        = ".older" // has a folder for each copy that a backup would have overwritten
)

// Restoring is the folder in which a restore builds the streams of a directory.
const Restoring = ".restoring"

// Contents is what ContentsFile holds.
type Contents struct {
	Version int                  `json:"version"`
	At      time.Time            `json:"at"` // when the store had Streams; zero if the backup has no ContentsFile
	Cluster string               `json:"cluster,omitempty"`
	Streams map[string]string    `json:"streams"`           // IDs by name
	Removed map[string]time.Time `json:"removed,omitempty"` // by ID: the removal, or the first backup after it
	// Ends has where each copy ended, by its path in the backup. Nothing else shows that its last segment is lost.
	Ends map[string]uint64 `json:"ends,omitempty"`
	// Refused has, by name, why the last backup has not copied a stream.
	Refused map[string]string `json:"refused,omitempty"`
}

// ReadContents returns the contents of a backup. They are zero if it has none.
func ReadContents(backup string) (Contents, error) {
	var c Contents
	path := filepath.Join(backup, ContentsFile)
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
	Name  string
	ID    string
	First string // the ID of partition 0, or of the stream itself
}

// firstPartition is the directory of a set's partition 0.
const firstPartition = "000"

// Identify reads the stream or set in dir. A set whose first backup is unfinished has the ID of its partition 0.
func Identify(fsys disk.FS, dir string) (Entry, error) {
	m, err := ReadSettings(fsys, dir)
	if !errors.Is(err, fs.ErrNotExist) {
		return Entry{Name: filepath.Base(dir), ID: m.ID, First: m.ID}, err
	}
	m, err = ReadSettings(fsys, filepath.Join(dir, firstPartition))
	if err != nil {
		return Entry{}, err
	}
	set := struct {
		ID string `json:"id"`
	}{m.ID}
	path := filepath.Join(dir, metafile.PartitionsFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if err == nil {
		err = metafile.DecodeSidecar(path, b, &set)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Entry{}, err
	}
	if _, err := metafile.ParseID(set.ID); err != nil {
		return Entry{}, fmt.Errorf("%s: %w", path, err)
	}
	return Entry{Name: filepath.Base(dir), ID: set.ID, First: m.ID}, nil
}

// ReadSettings returns the stream.json of dir.
func ReadSettings(fsys disk.FS, dir string) (metafile.Stream, error) {
	path := filepath.Join(dir, metafile.StreamFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if err != nil {
		return metafile.Stream{}, err
	}
	return metafile.DecodeStream(path, b)
}

// ReadDrops returns the drops.json of dir.
func ReadDrops(fsys disk.FS, dir string) (metafile.Drops, error) {
	path := filepath.Join(dir, metafile.DropsFile)
	b, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if err != nil {
		return metafile.Drops{}, err
	}
	return metafile.DecodeDrops(path, b)
}

// MigratedAt reports whether a stream with these files descends from the one with the ID origin, and up to which
// sequence number it has that one's records. Earlier releases did not record the number, so it is then the largest.
func MigratedAt(m metafile.Stream, drops metafile.Drops, origin string) (end uint64, ok bool) {
	id, err := metafile.ParseID(origin)
	copied, _ := metafile.MigrationLineages(id)
	for _, l := range drops.Lineages {
		if err == nil && l.ID == copied {
			return l.From, true
		}
	}
	return math.MaxUint64, m.Origin != nil && m.Origin.ID == origin
}

// Opened reports whether a writer has opened the stream in dir, or one of its partitions. A copy has no write-ahead
// log until then.
func Opened(fsys disk.FS, dir string) bool {
	entries, _ := fsys.ReadDir(dir) // the work on that directory reports the error
	return slices.ContainsFunc(entries, func(e disk.Entry) bool {
		_, isJournal := journal.ParseName(e.Name)
		return isJournal || (e.Dir && Opened(fsys, filepath.Join(dir, e.Name)))
	})
}

// SegmentEnd returns the sequence number after the last record of a segment's file.
func SegmentEnd(fsys disk.FS, path string) (uint64, error) {
	h, err := segmentHeader(fsys, path)
	return h.End(), err
}

func segmentHeader(fsys disk.FS, path string) (segment.Header, error) {
	head, _, err := streamdir.ReadHead(fsys, path, segment.HeaderSize)
	if err != nil {
		return segment.Header{}, err
	}
	return segment.DecodeHeader(head)
}

// DependsOnBucket reports whether a copy in dir, or below it, has records that are only in a bucket.
func DependsOnBucket(dir string) bool {
	drops, _ := ReadDrops(disk.OS(), dir) // a set and a directory of streams have none
	isTiered := func(d metafile.Drop) bool { return metafile.KindOf(d.Reason) == metafile.DropTiered }
	entries, _ := disk.OS().ReadDir(dir) // a new backup has none
	return slices.ContainsFunc(drops.Ranges, isTiered) || slices.ContainsFunc(entries, func(e disk.Entry) bool {
		return e.Dir && e.Name != Older && DependsOnBucket(filepath.Join(dir, e.Name))
	})
}
