package dictstore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// A File is an indexed file that stays open until no table reads from it.
type File struct {
	file disk.File
	info os.FileInfo // nil if the file was replaced while it was opened
}

// ReadAt implements io.ReaderAt.
func (f *File) ReadAt(p []byte, at int64) (int, error) {
	defer runtime.KeepAlive(f)
	return f.file.ReadAt(p, at)
}

// Close closes a file from which no table will read.
func (f *File) Close() error { return f.file.Close() }

// Open returns the table in dir, or nil if there is no file. It returns no File unless the table reads from one. It
// shares the entries and the open file of an earlier result, which may be nil.
func Open(dir string, earlier *dictfile.Table, shared *File) (*dictfile.Table, *File, error) {
	path, f := filepath.Join(dir, metafile.DictionaryFile), shared
	before, _ := os.Stat(path) // Open reports the error
	if f == nil || !os.SameFile(f.info, before) {
		file, err := disk.OS().Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil, nil, nil
		}
		if err != nil {
			return nil, nil, err
		}
		if !isIndexed(file) {
			defer func() { _ = file.Close() }()
			t, err := readWhole(path, file)
			return t, nil, err
		}
		f = &File{file: file}
		runtime.AddCleanup(f, func(file disk.File) { _ = file.Close() }, file)
		if after, _ := os.Stat(path); os.SameFile(before, after) {
			f.info = after
		}
	} else if !isIndexed(f) { // overwritten in place
		return Open(dir, nil, nil)
	}
	size, err := f.file.Size()
	if err != nil {
		return nil, f, err
	}
	t, err := dictfile.Open(path, f, size, earlier)
	if err != nil || f == shared || metafile.DictionarySize(t) > metafile.DictionaryJSONMax {
		return t, f, err
	}
	defer func() { _ = f.file.Close() }() // a small one is not worth a descriptor
	return t, nil, t.Load()
}

func isIndexed(file io.ReaderAt) bool {
	header := make([]byte, dictfile.HeaderSize)
	n, _ := file.ReadAt(header, 0) // reading the rest reports the error
	return dictfile.Detect(header[:n])
}

func readWhole(path string, file disk.File) (*dictfile.Table, error) {
	size, err := file.Size()
	if err != nil {
		return nil, err
	}
	if size > metafile.SidecarMax {
		return nil, &stream.CorruptError{Path: path, Offset: -1, Detail: "too large"}
	}
	b := make([]byte, size)
	if n, err := file.ReadAt(b, 0); n < len(b) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return metafile.DecodeDictionary(path, b)
}

// Largest returns which of the partitions in dirs has the current copy of their dictionary, and whether another
// copy lags behind it.
func Largest(dirs []string) (index int, file os.FileInfo, uneven bool) {
	most := int64(0)
	for i, dir := range dirs {
		n := int64(0)
		info, err := os.Stat(filepath.Join(dir, metafile.DictionaryFile))
		if err == nil {
			n = info.Size() + 1
			if len(dirs) > 1 {
				n = size(dir, info.Size()) + 1
			}
		}
		uneven = uneven || i > 0 && n != most
		if n > most {
			index, file, most = i, info, n
		}
	}
	return index, file, uneven
}

// size returns the metafile.DictionarySize of the file in dir, whose size on disk is onDisk.
func size(dir string, onDisk int64) int64 {
	path := filepath.Join(dir, metafile.DictionaryFile)
	file, err := disk.OS().Open(path)
	if err != nil {
		return onDisk
	}
	defer func() { _ = file.Close() }()
	switch t, err := dictfile.Open(path, file, onDisk, nil); {
	case err == nil:
		return metafile.DictionarySize(t)
	case errors.Is(err, dictfile.ErrCut): // another partition has all strings
		return 0
	}
	return onDisk
}
