package backup

import (
	"iter"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// An Engine reads streams for a backup. Package stream implements it.
type Engine interface {
	// FS returns the file system of the streams and of their copies.
	FS() disk.FS
	// ReadSettings returns the validated settings of the stream in dir, without its list of dictionary fields.
	ReadSettings(dir string) (metafile.Stream, error)
	// Open opens the stream in dir for reading, beside its writer.
	Open(dir string) (Source, error)
	// GapOf returns the range and the reason, if err says that records were dropped.
	GapOf(err error) (gap metafile.Drop, ok bool)
	// ErrorOf is the inverse of GapOf.
	ErrorOf(gap metafile.Drop) error
}

// A Source is a stream that is open for reading.
type Source interface {
	Settings() metafile.Stream
	Snapshot() (SourceSnapshot, error)
	Close() error
}

// A SourceSnapshot is a frozen view of a Source.
type SourceSnapshot interface {
	State() SourceState
	// Parts yields the segments of [from, to) in order, and an error for each range that is missing.
	Parts(from, to uint64) iter.Seq2[SourcePart, error]
	// BaseImage returns the content of SourceState.Base, which is valid until Close.
	BaseImage() (*basefile.Image, error)
	Close() error
}

// A SourceState is what a snapshot says about its records.
type SourceState struct {
	First    uint64 // the first record that is there
	Horizon  uint64 // compaction has merged the records below into Base
	End      uint64
	Versions *schema.History
	Drops    []metafile.Drop // the ranges that are not on the disk
	Lineages []metafile.Lineage
	Sessions metafile.Sessions
	Base     *metafile.Base // nil before the first compaction
}

// A SourcePart is the records [First, End) of one segment.
type SourcePart struct {
	First, End uint64
	File       *segment.File // nil for a segment in memory
	InBucket   bool
	PartReader
}

// A PartReader reads the records of a SourcePart.
type PartReader interface {
	// Acquire returns the records in the schema in which they are stored. They are valid until Release.
	Acquire() (segment.Segment, error)
	Release()
	// Download returns the verified file of a part in the bucket. ok is false if the bucket gives no whole files.
	Download() (image []byte, ok bool, err error)
}

func (p SourcePart) records() int { return int(p.End - p.First) }

// isWholeFile reports whether the part is a sealed file, all of it.
func (p SourcePart) isWholeFile() bool {
	return p.File != nil && p.First == p.File.Header().First && p.End == p.File.Header().End()
}

// A snapshot is a SourceSnapshot with its state. End is where the copy ends, which may be before the stream's end.
type snapshot struct {
	SourceSnapshot
	SourceState
}
