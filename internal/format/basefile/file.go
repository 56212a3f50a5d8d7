package basefile

import (
	"errors"
	"math"
	"sync"

	"example.com/ledger/internal/base/disk"
)

// A File is a base file that is mapped at first use. It is safe for concurrent use.
type File struct {
	fsys disk.FS
	path string

	mu      sync.Mutex
	mapping disk.Mapping
	image   *Image
	users   int
	evicted bool // unmap it when the last user leaves
}

// NewFile returns the base file at path without opening it.
func NewFile(fsys disk.FS, path string) *File { return &File{fsys: fsys, path: path} }

// Path returns the file's path.
func (f *File) Path() string { return f.path }

// Unchecked returns the same file with a mapping of its own, whose blocks are verified again.
func (f *File) Unchecked() *File { return NewFile(f.fsys, f.path) }

// Acquire returns the file's image, which is valid until Release.
func (f *File) Acquire() (*Image, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.image == nil {
		mapping, err := f.mapWhole()
		if err != nil {
			return nil, err
		}
		image, err := Decode(f.path, mapping.Bytes())
		if err != nil {
			return nil, errors.Join(err, mapping.Unmap())
		}
		f.mapping, f.image, f.evicted = mapping, image, false
	}
	f.users++
	return f.image, nil
}

func (f *File) mapWhole() (disk.Mapping, error) {
	file, err := f.fsys.Open(f.path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // only read
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	if size < HeaderSize || size > math.MaxInt {
		return nil, &disk.CorruptError{Path: f.path, Offset: -1, Field: "size", Detail: "not the size of a base file"}
	}
	return file.Map(int(size), false)
}

// Release ends one successful Acquire.
func (f *File) Release() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.users--
	f.unmapIfUnused()
}

// Evict unmaps the file as soon as it has no users, and reports whether it is unmapped now. A later Acquire
// maps it again.
func (f *File) Evict() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.evicted = true
	f.unmapIfUnused()
	return f.image == nil
}

func (f *File) unmapIfUnused() {
	if f.evicted && f.users == 0 && f.image != nil {
		_ = f.mapping.Unmap() // read-only
		f.mapping, f.image = nil, nil
	}
}

// Verify reads the whole base file at path and returns its header.
func Verify(fsys disk.FS, path string) (Header, error) {
	f := NewFile(fsys, path)
	image, err := f.Acquire()
	if err != nil {
		return Header{}, err
	}
	defer f.Evict()
	defer f.Release()
	return image.Header, image.Verify()
}
