// Package evidencelog stores a stream's tamper evidence as an append-only sequence of frames. It does not
// interpret them, so core packages can copy and check the files without linking package evidence.
// docs/spec/format-evidence.md describes the bytes.
package evidencelog

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// ChunkSize is the size of every file of a log but the last. Only the last one changes, so backups and
// uploads copy little.
const ChunkSize = 512 << 10

// GenerationMax is the highest generation.
const GenerationMax = 9999

// A Log is one generation of the evidence of the stream in Dir.
type Log struct {
	FS         disk.FS
	Dir        string
	Generation int
}

// Folder returns the directory that holds the evidence of the stream in dir.
func Folder(dir string) string { return filepath.Join(dir, metafile.Evidence) }

// Name returns the name of a log's file within Folder.
func Name(generation int, chunk int64) string { return fmt.Sprintf("%04d-%06d.log", generation, chunk) }

// ParseName is the inverse of Name.
func ParseName(name string) (generation int, chunk int64, ok bool) {
	first, second, _ := strings.Cut(strings.TrimSuffix(name, ".log"), "-")
	generation, _ = strconv.Atoi(first)
	chunk, _ = strconv.ParseInt(second, 10, 32)
	ok = generation >= 1 && generation <= GenerationMax && chunk >= 0 && name == Name(generation, chunk)
	return generation, chunk, ok
}

// Generations lists the generations of the stream in dir, oldest first.
func Generations(fsys disk.FS, dir string) ([]int, error) {
	entries, err := fsys.ReadDir(Folder(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var all []int
	for _, e := range entries {
		if generation, _, ok := ParseName(e.Name); ok && !slices.Contains(all, generation) {
			all = append(all, generation)
		}
	}
	return all, err
}

// Newest returns the stream's current log. Its Generation is 0 if there is none.
func Newest(fsys disk.FS, dir string) (Log, error) {
	all, err := Generations(fsys, dir)
	return Log{FS: fsys, Dir: dir, Generation: slices.Max(append(all, 0))}, err
}

// Lock creates Folder if needed and takes the lock that all writers of the stream's logs share.
func Lock(fsys disk.FS, dir string) (io.Closer, error) {
	if err := makeFolder(fsys, dir); err != nil {
		return nil, err
	}
	return disk.LockWait(fsys, Folder(dir))
}

func makeFolder(fsys disk.FS, dir string) error {
	e, err := fsys.Stat(Folder(dir))
	if errors.Is(err, fs.ErrNotExist) {
		if err = fsys.Mkdir(Folder(dir)); errors.Is(err, fs.ErrExist) {
			return nil
		}
	} else if err == nil && !e.Dir {
		return fmt.Errorf("%s is not a directory: %w", Folder(dir), fs.ErrExist)
	}
	return err
}

// Path returns the file that holds the byte at an offset.
func (l Log) Path(offset int64) string {
	return filepath.Join(Folder(l.Dir), Name(l.Generation, offset/ChunkSize))
}

// ReadAt implements io.ReaderAt over all files of the log. A missing or short file ends it.
func (l Log) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) && err == nil {
		var f disk.File
		if f, err = l.FS.Open(l.Path(offset)); errors.Is(err, fs.ErrNotExist) {
			return n, io.EOF
		} else if err != nil {
			return n, err
		}
		within := offset % ChunkSize
		part := p[n:min(len(p), n+int(ChunkSize-within))]
		var got int
		if got, err = f.ReadAt(part, within); got == len(part) {
			err = nil
		}
		_ = f.Close() // it was only read
		n, offset = n+got, offset+int64(got)
	}
	return n, err
}

// chunks returns the numbers of the log's files that have bytes from an offset on, in order.
func (l Log) chunks(from int64) ([]int64, error) {
	entries, err := l.FS.ReadDir(Folder(l.Dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var found []int64
	for _, e := range entries {
		generation, chunk, ok := ParseName(e.Name)
		if ok && generation == l.Generation && chunk >= from/ChunkSize && chunk*ChunkSize+e.Size > from {
			found = append(found, chunk)
		}
	}
	slices.Sort(found)
	return found, err
}

// write stores b at an offset, durably and in the order of the files.
func (l Log) write(offset int64, b []byte) error {
	for len(b) > 0 {
		within := offset % ChunkSize
		part := b[:min(len(b), int(ChunkSize-within))]
		var err error
		if within == 0 {
			err = l.replace(offset, part)
		} else {
			err = l.writeInto(offset, part)
		}
		if err != nil {
			return err
		}
		offset, b = offset+int64(len(part)), b[len(part):]
	}
	return nil
}

func (l Log) writeInto(offset int64, b []byte) error {
	f, err := l.FS.OpenRW(l.Path(offset))
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(b, offset%ChunkSize); err == nil {
		err = f.DataSync()
	}
	return errors.Join(err, f.Close())
}

// replace sets the whole content of the file that holds an offset.
func (l Log) replace(offset int64, content []byte) error {
	return disk.Replace(l.FS, l.Path(offset), disk.Content(content))
}

// Truncate removes the bytes from an offset on. The caller holds the lock.
func (l Log) Truncate(end int64) error {
	chunks, err := l.chunks(end)
	if err != nil {
		return err
	}
	for _, chunk := range slices.Backward(chunks) {
		if first := chunk * ChunkSize; first >= end {
			if err = l.FS.Remove(l.Path(first)); err == nil {
				err = l.FS.SyncDir(Folder(l.Dir))
			}
		} else {
			var content []byte
			if content, err = streamdir.Read(l.FS, l.Path(first), ChunkSize); err == nil {
				err = l.replace(first, content[:min(int64(len(content)), end-first)])
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Extend durably writes bytes of another copy of the log at an offset, where this copy ends. Folder must
// exist, and no one else may write to the log.
func (l Log) Extend(end int64, b []byte) error { return l.write(end, b) }

// Fingerprint identifies the frames before end without reading them all. It covers the size, inode and modification
// time of each file that no append touches any more, and the bytes after those files. Appends do not change it.
func (l Log) Fingerprint(end int64) ([]byte, error) {
	sum := sha256.New()
	settled := (end - trailerSize) / ChunkSize * ChunkSize // Append writes the last trailer again
	for first := int64(0); first < settled; first += ChunkSize {
		file, err := l.FS.Stat(l.Path(first))
		if err != nil {
			return nil, err
		}
		if file.Size != ChunkSize {
			return nil, l.corrupt(first)
		}
		if file.ID == 0 { // this file system cannot show a change
			settled = first
			break
		}
		sum.Write(fmt.Appendln(nil, file.ID))
	}
	if _, err := io.CopyN(sum, l.from(settled), end-settled); err != nil {
		return nil, err
	}
	return sum.Sum(nil), nil
}
