// Package statefile reads and writes kept.json, which has the checkpoints that let positions, open orders and the book
// outlive retention. docs/spec/format.md is normative.
//
// A checkpoint may cover several partitions, and two streams. Each directory stores a checkpoint that includes its own
// dropped records, so a directory has one writer, and its backup is whole by itself.
package statefile

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

const version = 1

// A File is the state of one plain stream or one partition.
type File struct {
	Version int    `json:"version"`
	Stream  string `json:"stream"`
	// IsOff means that the state was erased, and that retention begins no checkpoint by itself.
	IsOff bool `json:"off,omitempty"`
	// Partners has the paths of the other streams of the checkpoints, by ID. They begin at the directory that contains
	// the stream or its set.
	Partners    map[string]string `json:"partners,omitempty"`
	Checkpoints []Checkpoint      `json:"checkpoints"`
}

// A Checkpoint has all that one query needs of the records before a cut.
type Checkpoint struct {
	Query string            `json:"query"`
	Args  map[string]string `json:"args,omitempty"` // those that decide the state; fields have their first names
	// Streams has the query's own stream or set, and then that of its fills.
	Streams []Stream `json:"streams"`
	// Until is later than each record before the cut.
	Until int64 `json:"until,string"`
	// IsAdopted means that the checkpoint began with a user's opening, which no record can replace.
	IsAdopted bool `json:"adopted,omitempty"`
	// Opening is the query's saved file. It is empty while the query can begin with the first record.
	Opening []byte `json:"opening,omitempty"`
}

// A Stream is a plain stream or a set.
type Stream struct {
	ID    string `json:"id"`
	Parts []Part `json:"parts"`
	// Statuses has the plain words that the records below Part.Seen had in a char field, which no dictionary lists.
	Statuses []string `json:"statuses,omitempty"`
}

// A Part says where a checkpoint lies in one partition.
type Part struct {
	ID      string `json:"id"`
	Lineage uint64 `json:"lineage,string"`
	Cut     uint64 `json:"cut"`  // the records below may be dropped
	Seen    uint64 `json:"seen"` // the records below may have changed the checkpoint, as a bust after the cut does
}

// IsOfSameQuery reports whether one checkpoint can take the place of the other.
func (c Checkpoint) IsOfSameQuery(other Checkpoint) bool {
	hasSameID := func(a, b Stream) bool { return a.ID == b.ID }
	return c.Query == other.Query && maps.Equal(c.Args, other.Args) &&
		slices.EqualFunc(c.Streams, other.Streams, hasSameID)
}

// CutOf returns the cut in the partition with an ID. It is 0 for a partition that is newer than the checkpoint.
func (c Checkpoint) CutOf(id string) uint64 { return c.partOf(id).Cut }

// StatusesOf returns Stream.Statuses for the partition with an ID.
func (c Checkpoint) StatusesOf(id string) []string {
	for _, s := range c.Streams {
		if slices.ContainsFunc(s.Parts, func(p Part) bool { return p.ID == id }) {
			return s.Statuses
		}
	}
	return nil
}

func (c Checkpoint) partOf(id string) Part {
	for _, s := range c.Streams {
		for _, p := range s.Parts {
			if p.ID == id {
				return p
			}
		}
	}
	return Part{}
}

// Put adds a checkpoint, in place of one of the same query.
func (f *File) Put(c Checkpoint) {
	f.Checkpoints = append(slices.DeleteFunc(f.Checkpoints, c.IsOfSameQuery), c)
}

// Add takes the checkpoints of another file, unless they lack some of the dropped records, which end at dropped. With a
// bucket, all records that f includes may have expired.
func (f *File) Add(added File, dropped uint64, hasBucket bool) (ok bool) {
	if covered, _ := f.Covered(); hasBucket {
		dropped = max(dropped, covered)
	}
	if covered, _ := added.Covered(); covered < dropped {
		return false
	}
	for _, c := range added.Checkpoints {
		f.Put(c)
	}
	if f.Partners == nil {
		f.Partners = map[string]string{}
	}
	maps.Copy(f.Partners, added.Partners)
	return true
}

// Encode returns the file's content.
func (f File) Encode() ([]byte, error) {
	f.Version = version
	if f.Checkpoints == nil {
		f.Checkpoints = []Checkpoint{}
	}
	content, err := metafile.EncodeSidecar(f)
	if len(content) > metafile.SidecarMax {
		return nil, fmt.Errorf("the state has %d bytes, and the limit is 1 GiB", len(content))
	}
	return content, err
}

// Decode reads the file of the stream with an ID. The error is disk.ErrCorrupt or disk.ErrVersion, and names path.
func Decode(path string, content []byte, id string) (File, error) {
	var f File
	if err := metafile.DecodeSidecar(path, content, &f); err != nil {
		return File{}, err
	}
	if f.Stream != id {
		return File{}, &disk.CorruptError{Path: path, Offset: -1, Field: "stream", Err: metafile.ErrForeign}
	}
	for _, c := range f.Checkpoints {
		if n := len(c.Streams); n < 1 || n > 2 {
			return File{}, &disk.CorruptError{Path: path, Offset: -1, Field: "streams", Detail: "not one or two"}
		}
	}
	return f, nil
}

// Read returns the state in a stream's directory. If the stream never had a file, the state has no checkpoints, and its
// Version is 0. A lost file is disk.ErrCorrupt.
func Read(fsys disk.FS, dir string, id [16]byte) (File, error) {
	path := filepath.Join(dir, metafile.StateFile)
	content, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		drops, _ := streamdir.ReadDrops(fsys, dir, id) // whoever reads the records reports the error
		if IsLost(fsys, dir, drops) {
			return File{}, Lost(dir)
		}
		return File{Stream: metafile.FormatID(id)}, nil
	}
	if err != nil {
		return File{}, err
	}
	return Decode(path, content, metafile.FormatID(id))
}

// Covered returns the number below which every checkpoint includes the stream's records. ok is false without any.
func (f File) Covered() (end uint64, ok bool) {
	for i, c := range f.Checkpoints {
		if cut := c.CutOf(f.Stream); i == 0 || cut < end {
			end = cut
		}
	}
	return end, len(f.Checkpoints) > 0
}

// SeenOf returns the number below which any checkpoint has seen the records of the partition with an ID.
func (f File) SeenOf(id string) (end uint64) {
	for _, c := range f.Checkpoints {
		end = max(end, c.partOf(id).Seen)
	}
	return end
}

// LatestBelow returns a time that no record of the file's stream below end exceeds, or 0 if it has none.
func (f File) LatestBelow(end uint64) (latest int64) {
	for _, c := range f.Checkpoints {
		if c.CutOf(f.Stream) >= end && (latest == 0 || c.Until-1 < latest) {
			latest = c.Until - 1
		}
	}
	return latest
}

// NotCarried returns the error of a drop or an expiry whose checkpoints have failed.
func NotCarried(cause error) error {
	return fmt.Errorf("no record is dropped, because the positions and orders cannot be carried forward: %w; "+
		"ledgerctl alter DIR --no-state gives them up", cause)
}

// Remedy tells how to do without the checkpoints, where they stand in the way.
const Remedy = "stop the appends, write ledgerctl positions DIR --lots to a file, " +
	"run ledgerctl alter DIR --no-state, make the change, and run ledgerctl positions DIR --opening FILE --keep, " +
	"which after a migration asks for a time; that keeps the open lots, but loses the realised profit, the totals, " +
	"and the open orders of the dropped records"

// HasOpenings reports whether the state in a directory has what its records may no longer tell.
func HasOpenings(fsys disk.FS, dir string) bool { return len(WithOpenings(fsys, dir)) > 0 }

// WithOpenings returns the checkpoints that make HasOpenings true.
func WithOpenings(fsys disk.FS, dir string) []Checkpoint {
	var f File
	content, _ := streamdir.Read(fsys, filepath.Join(dir, metafile.StateFile), metafile.SidecarMax)
	_ = metafile.DecodeSidecar(metafile.StateFile, content, &f) // a file that cannot be read has nothing to lose
	return slices.DeleteFunc(f.Checkpoints, func(c Checkpoint) bool { return len(c.Opening) == 0 })
}
