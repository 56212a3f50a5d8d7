// Package disk is the only door of the engine to files, directories, syncs and
// mappings. Everything above it works on an FS, so that a test can put a model
// disk in its place, cut the power at any operation and hand back what a real
// disk might have kept.
//
// An FS and its files may be used by any number of goroutines at once, but for
// overlapping writes to the same bytes.
package disk

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"
)

// ErrNotStored is the error of File.Confirm if the device has other bytes, as after a failed sync.
var ErrNotStored = errors.New("ledger: the bytes are not on the device")

// An FS is a file system. Paths are the host's. The implementation for real
// files is OS; package sim has the model disk. Errors carry the operation and the
// path, and are ErrNoSpace, ErrLocked or ErrFault besides where they mean that.
type FS interface {
	// Open opens an existing regular file for reading. It fails with an error
	// that is fs.ErrNotExist where there is none.
	Open(path string) (File, error)
	// OpenRW opens an existing regular file for reading and writing. Each call
	// makes a file description of its own: the kernel reports a failed write
	// back once to each description that was open before it.
	OpenRW(path string) (File, error)
	// Create makes an empty file with mode 0640, emptying one that is there, for
	// reading and writing.
	Create(path string) (File, error)
	// Mkdir makes a directory with mode 0750; it is fs.ErrExist if there is one.
	Mkdir(path string) error
	// Rename replaces newpath, which may be a file, atomically. It is on disk
	// after SyncDir (of both directories), not before.
	Rename(oldpath, newpath string) error
	// Remove unlinks a file or an empty directory. It never follows a link.
	Remove(path string) error
	// ReadDir lists a directory, sorted by name, links as they are.
	ReadDir(path string) ([]Entry, error)
	// Stat describes path without following a link at its end.
	Stat(path string) (Entry, error)
	// SyncDir makes the names in the directory durable. Its first error is final.
	SyncDir(path string) error
	// Lock takes the exclusive lock of a directory without waiting: ErrLocked if
	// another holds it, in this process or another. Closing frees it, and so does
	// the death of the process.
	Lock(dir string) (io.Closer, error)
	// Free returns the bytes that may still be written to the file system of
	// path, a directory. A quota may leave less.
	Free(path string) (int64, error)
}

// A File is one open file description.
type File interface {
	io.ReaderAt
	// WriteAt writes all of p at off, or returns an error and how much it wrote.
	io.WriterAt
	// Size returns the file's size in bytes.
	Size() (int64, error)
	// Sync makes data and all metadata of the file durable (fsync). Its first
	// error is final: no later success may be believed.
	Sync() error
	// DataSync makes data, and what is needed to read it back, durable
	// (fdatasync). Stores through a Mapping of the same file are covered.
	DataSync() error
	// Map maps the first n bytes of the file, n ≥ 1 and at most its size. The
	// mapping outlives the File. A writable one needs a File opened for writing.
	Map(n int, writable bool) (Mapping, error)
	// Mark shows everyone who can read the file that this description is open, until Close or the death of the
	// process. A mark excludes nobody. Like the next two, it is errors.ErrUnsupported where the system cannot.
	Mark() error
	// Marked reports whether another description of the file has a mark.
	Marked() (bool, error)
	// Confirm syncs the file, also through a description for reading, and returns nil if the device then has want at
	// the file's beginning. Unlike a sync, it can be believed after another one has failed. No other call of the
	// description may overlap it.
	Confirm(want []byte) error
	// Close closes the description, even if it returns an error. It doesn't sync.
	Close() error
}

// A Mapping is a file's bytes in memory. Touching bytes beyond the end of a file
// that was cut short by others faults: see Guard.
type Mapping interface {
	// Bytes returns the mapped bytes. They fault after Unmap.
	Bytes() []byte
	// WillNeed asks the system to read bytes [off, off+n) ahead. It is a hint.
	WillNeed(off, n int)
	// Populate gets the pages of a writable mapping ready for stores, and changes
	// none of their bytes: it may run concurrently with stores, but not with Unmap. It is a
	// hint, too: where the system can't, the first store to each page takes longer.
	Populate()
	// Unmap ends the mapping. It may be called once, when nobody uses Bytes.
	Unmap() error
}

// An Entry is one name of a directory.
type Entry struct {
	Name    string
	Size    int64 // bytes; 0 for anything but a regular file
	Regular bool  // a regular file, and not a link to one
	Dir     bool
	Socket  bool // of a process on this machine
	Link    bool // a symbolic link, whatever it leads to
	// ID tells a regular file from another one that had the same name before. It is 0
	// where that isn't known.
	ID uint64
}

// CheckLifetime is the longest time for which mapped bytes are trusted after they have matched their checksum.
const CheckLifetime = time.Minute

// Findings counts the corrupt files that verification has found in this process. It reaches the files that no list
// has: they compare it with its value at their last check.
var Findings atomic.Uint64

// A Fetcher is a Mapping whose bytes come from elsewhere when they are wanted, as those of a
// file in object storage. Bytes that weren't fetched are zeros.
type Fetcher interface {
	Mapping
	// Fetch returns when bytes [off, off+n) are there. again fetches them although they
	// are: they were found damaged. The wait ends with ctx.
	Fetch(ctx context.Context, off, n int, again bool) error
	// FetchAhead is WillNeed for a request, which wants the bytes until ctx ends.
	FetchAhead(ctx context.Context, off, n int)
}

// InPlace reports whether what a file has is written over in its own blocks, so that this
// needs no room. It doesn't where blocks are copied on write, or may be shared with a copy
// of the file: btrfs, XFS, ZFS, APFS. Where that isn't known it is false on Linux and macOS,
// and true elsewhere.
func InPlace(f File) bool {
	if p, ok := f.(interface{ InPlace() bool }); ok {
		return p.InPlace()
	}
	return true
}
