package dictionary

import (
	"cmp"
	"fmt"
	"path/filepath"

	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/engine/dictstore"
	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/stream"
)

// Decode is Load for a file's content; it is empty for nil. Errors name the path.
func Decode(path string, b []byte, id [16]byte) (*Dictionary, error) {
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

// OpenOnDemand is Load, except that the entries of a large file are read when they are needed: see Err.
// It shares the open file and the loaded entries of previous, which may be nil.
func OpenOnDemand(dir string, id [16]byte, previous *Dictionary) (*Dictionary, error) {
	declared, err := streamdir.ReadStrings(disk.OS(), dir)
	if err != nil {
		return nil, err
	}
	if previous == nil {
		previous = &Dictionary{}
	}
	t, file, err := dictstore.Open(dir, previous.t, previous.file)
	d := New(id)
	if err == nil && t != nil {
		d, err = fromTable(filepath.Join(dir, File), t, id)
	} else if err == nil {
		err = streamdir.MissingDictionary(dir, declared)
	}
	if err != nil {
		if file != nil && file != previous.file {
			_ = file.Close()
		}
		return nil, err
	}
	d.dir, d.file, d.declared = dir, file, declared
	d.loadVersions()
	return d, nil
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

func (d *Dictionary) fs() disk.FS { return cmp.Or(d.locked, disk.OS()) }

// checkInPlace follows whatever was read by the path.
func (d *Dictionary) checkInPlace() error {
	if disk.Moved(d.locked) {
		return fmt.Errorf("%w: %s was moved or replaced under its writer; open the stream again to add strings",
			stream.ErrStreamChanged, d.dir)
	}
	return nil
}
