package streamdir

import (
	"errors"
	"fmt"
	"io"
	"math"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
)

// Read returns the content of a file of at most limit bytes. A larger one is a
// *disk.CorruptError that names it, and nothing of it is read. A file that is cut short
// meanwhile comes back as far as it was there: its checksum tells.
func Read(fsys disk.FS, path string, limit int64) ([]byte, error) {
	f, size, err := openWithin(fsys, path, limit)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	b, err := readHead(f, size)
	// A dictionary may have grown since its size was taken, and must not then seem to have lost its end.
	if missing := min(dictfile.SyncedSize(b), limit) - int64(len(b)); err == nil && missing > 0 {
		rest, err := io.ReadAll(io.NewSectionReader(f, int64(len(b)), missing))
		return append(b, rest...), err
	}
	return b, err
}

// Map is Read without a copy, for files that nobody changes meanwhile. It returns nil for an
// empty file. Damage of the disk, or a file that is cut short, shows as a fault: see disk.Guard.
func Map(fsys disk.FS, path string, limit int64) (disk.Mapping, error) {
	f, size, err := openWithin(fsys, path, limit)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if size == 0 {
		return nil, nil
	}
	return f.Map(int(size), false)
}

// openWithin opens a file of at most limit bytes, and returns its size.
func openWithin(fsys disk.FS, path string, limit int64) (disk.File, int64, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return nil, 0, err
	}
	size, err := f.Size()
	if err == nil && size > min(limit, math.MaxInt) {
		err = &disk.CorruptError{Path: path, Offset: -1, Field: "size",
			Detail: fmt.Sprintf("%d bytes, and at most %d are read", size, min(limit, math.MaxInt))}
	}
	if err != nil {
		_ = f.Close()
		return nil, 0, err
	}
	return f, size, nil
}

// ReadHead returns the first n bytes of a file, or all of a shorter one, and the
// file's size.
func ReadHead(fsys disk.FS, path string, n int64) (b []byte, size int64, err error) {
	b = make([]byte, n)
	got, size, err := disk.ReadHead(fsys, path, b)
	return b[:got], size, err
}

// Blank reports whether a file has no byte but zeros, as a name has that got on disk
// without its content. Such a file proves nothing, whatever its name says.
func Blank(fsys disk.FS, path string) (bool, error) {
	f, err := fsys.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	size, err := f.Size()
	if err != nil {
		return false, err
	}
	b := make([]byte, min(size, 64<<10))
	for off := int64(0); off < size; off += int64(len(b)) {
		n, err := f.ReadAt(b[:min(int64(len(b)), size-off)], off)
		if err != nil && !errors.Is(err, io.EOF) {
			return false, err
		}
		for _, c := range b[:n] {
			if c != 0 {
				return false, nil
			}
		}
	}
	return true, nil
}

func readHead(f disk.File, n int64) ([]byte, error) {
	b := make([]byte, n)
	got, err := f.ReadAt(b, 0)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return b[:got], err
}
