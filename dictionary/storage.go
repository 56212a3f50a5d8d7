package dictionary

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// decode is Load for a file's content; it is empty for nil.
func decode(path string, b []byte, id [16]byte) (*Dictionary, error) {
	if b == nil {
		return New(id), nil
	}
	t, err := metafile.DecodeDictionary(path, b)
	if err != nil {
		return nil, err
	}
	return fromTable(path, t, id)
}

func fromTable(path string, t *dictfile.Table, id [16]byte) (*Dictionary, error) {
	if t.Stream != metafile.FormatID(id) {
		return nil, &stream.CorruptError{Path: path, Offset: -1, Field: "stream", Detail: "the dictionary of another stream"}
	}
	d := &Dictionary{t: t, dirty: t.Torn()} // the last commit may not be on disk
	for field := range t.Fields {
		d.indexComposed(field)
	}
	return d, nil
}

// An openFile is an indexed file that stays open until no table reads from it.
type openFile struct {
	file disk.File
	info os.FileInfo // nil if the file was replaced while it was opened
}

// ReadAt implements io.ReaderAt.
func (f *openFile) ReadAt(p []byte, at int64) (int, error) {
	defer runtime.KeepAlive(f)
	return f.file.ReadAt(p, at)
}

// openOnDemand is Load, except that the entries of a large file are read when they are needed.
// It shares the open file and the loaded entries of previous, which may be nil.
func openOnDemand(dir string, id [16]byte, previous *Dictionary) (*Dictionary, error) {
	declared, err := streamdir.ReadStrings(disk.OS(), dir)
	if err != nil {
		return nil, err
	}
	t, file, err := openTable(dir, previous)
	d := New(id)
	if err == nil && t != nil {
		d, err = fromTable(filepath.Join(dir, File), t, id)
	} else if err == nil {
		err = streamdir.MissingDictionary(dir, declared)
	}
	if err != nil {
		if file != nil && (previous == nil || file != previous.file) {
			_ = file.file.Close()
		}
		return nil, err
	}
	d.dir, d.file, d.declared = dir, file, declared
	d.loadVersions()
	return d, nil
}

// openTable returns nil if there is no file, and no openFile unless the table needs it.
func openTable(dir string, previous *Dictionary) (*dictfile.Table, *openFile, error) {
	if previous == nil {
		previous = &Dictionary{}
	}
	path, f := filepath.Join(dir, File), previous.file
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
		f = &openFile{file: file}
		runtime.AddCleanup(f, func(file disk.File) { _ = file.Close() }, file)
		if after, _ := os.Stat(path); os.SameFile(before, after) {
			f.info = after
		}
	} else if !isIndexed(f) { // overwritten in place
		return openTable(dir, nil)
	}
	size, err := f.file.Size()
	if err != nil {
		return nil, f, err
	}
	t, err := dictfile.Open(path, f, size, previous.t)
	if err != nil || f == previous.file || metafile.DictionarySize(t) > metafile.DictionaryJSONMax {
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

// largest returns which of the partitions in dirs has the current copy of their dictionary, and whether another
// copy lags behind it.
func largest(dirs []string) (index int, file os.FileInfo, uneven bool) {
	most := int64(0)
	for i, dir := range dirs {
		n := int64(0)
		info, err := os.Stat(filepath.Join(dir, File))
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
	path := filepath.Join(dir, File)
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

// rewritesMax is how often one writer saves a small dictionary as JSON, which people can read. A writer that keeps
// adding strings gets the indexed form, in which each costs one sync.
const rewritesMax = 3

// save writes a table's changes, or else all of it.
func save(fsys disk.FS, dir string, t *dictfile.Table) error {
	inUse, last := len(metafile.StringsOf(t)), t.Saved
	indexed := t.Indexed() || last.Times >= rewritesMax || metafile.DictionarySize(t) > metafile.DictionaryJSONMax
	t.Saved = dictfile.Saves{}
	done, err := amend(fsys, dir, t.Append)
	switch {
	case err != nil:
	case done && last.Dir == dir && last.Fields == inUse:
	case done:
		err = finishAmending(fsys, dir, t)
	case indexed:
		err = replaceIndexed(fsys, dir, t)
	default:
		err = replace(fsys, dir, t)
	}
	if err == nil {
		t.Saved = dictfile.Saves{Dir: dir, Fields: inUse, Times: last.Times + 1}
	}
	return err
}

// amend calls f with the file in dir, if that is a regular file that may be written, and no copy shares it.
func amend(fsys disk.FS, dir string, f func(disk.File) (bool, error)) (done bool, err error) {
	path := filepath.Join(dir, File)
	if e, err := fsys.Stat(path); err != nil || !e.Regular || disk.Shared(fsys, path) {
		return false, nil
	}
	file, err := fsys.OpenRW(path)
	if err != nil {
		return false, nil // replacing it may work
	}
	done, err = f(file)
	return done, errors.Join(err, file.Close())
}

// finishAmending does what the process that renamed the file may have left undone.
func finishAmending(fsys disk.FS, dir string, t *dictfile.Table) error {
	if err := fsys.SyncDir(dir); err != nil {
		return err
	}
	return noteInUse(fsys, dir, t)
}

func replaceIndexed(fsys disk.FS, dir string, t *dictfile.Table) error {
	commit, b, err := t.Whole()
	if err == nil {
		err = streamdir.Replace(fsys, dir, File, disk.Content(b))
	}
	if err != nil {
		return err
	}
	commit.Done()
	return noteInUse(fsys, dir, t)
}

func replace(fsys disk.FS, dir string, t *dictfile.Table) error {
	b, err := metafile.EncodeDictionary(t)
	if err != nil {
		return err
	}
	if err := streamdir.Replace(fsys, dir, File, disk.Content(b)); err != nil {
		return err
	}
	return noteInUse(fsys, dir, t)
}

// mirror brings the file of another stream up to d. If that file lacks only these codes of a field, which
// are in ascending order, nothing else is written.
func mirror(fsys disk.FS, d *Dictionary, field string, codes []uint64, dir string, id [16]byte) error {
	done, err := amend(fsys, dir, func(file disk.File) (bool, error) {
		size, err := file.Size()
		if err != nil {
			return false, err
		}
		t, err := dictfile.Open(File, file, size, nil)
		if err != nil || t.Stream != metafile.FormatID(id) {
			return false, nil
		}
		for _, code := range codes {
			switch l, e := t.List(field), d.t.Fields[field].Entry(code); {
			case code == uint64(l.Len())+1:
				l.Add(e)
			case code <= uint64(l.Len()) && l.Entry(code).Text == e.Text:
				l.Set(code, e)
			default:
				return false, nil
			}
		}
		if d.Err() != nil || t.Err() != nil || metafile.DictionarySize(t) != metafile.DictionarySize(d.t) {
			return false, nil
		}
		if len(codes) == 0 && !t.Torn() {
			return true, nil
		}
		return t.Append(file)
	})
	if err != nil {
		return err
	}
	other := *d.t
	other.Stream = metafile.FormatID(id)
	switch {
	case done:
		return finishAmending(fsys, dir, &other)
	case d.t.Indexed():
		return replaceIndexed(fsys, dir, other.Clone())
	}
	return replace(fsys, dir, &other)
}

// A writer keeps the directory that it has locked, even if a restored copy takes over the path. That copy has the
// same ID, but its dictionary may give the same codes to other strings.

// Of returns the dictionary of a stream that this program has open. It stays with the stream if the directory is moved
// or replaced, but a new string may then fail with stream.ErrStreamChanged.
func Of(s *stream.Stream) (*Dictionary, error) {
	info, locked := s.Info(), stream.Internal(access.Key{}).FS(s)
	d, err := Load(info.Dir, info.ID)
	if disk.Moved(locked) {
		d, err = load(locked, info.Dir, info.ID)
	}
	if err != nil {
		return nil, err
	}
	d.locked = locked
	return d.WithVersions(info.History), nil
}

// Pin makes a dictionary that was read by its path save through a writer's file system. It fails if that path has led
// to another directory.
func (internalAPI) Pin(d *Dictionary, locked disk.FS) error {
	d.locked = locked
	return d.checkInPlace()
}

func (d *Dictionary) fs() disk.FS { return cmp.Or(d.locked, disk.OS()) }

// checkInPlace follows whatever was read by the path.
func (d *Dictionary) checkInPlace() error {
	if disk.Moved(d.locked) {
		return fmt.Errorf("%w: %s was moved or replaced under its writer; open the stream again to add strings",
			stream.ErrStreamChanged, d.dir)
	}
	return nil
}
