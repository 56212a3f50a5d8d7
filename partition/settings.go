package partition

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/fieldname"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// SettingsFile is the file that makes a directory one of partitions.
const SettingsFile = metafile.PartitionsFile

// settings are what SettingsFile holds.
type settings struct {
	Version    int    `json:"version"`
	ID         string `json:"id"` // 32 hex digits
	Partitions int    `json:"partitions"`
	Before     []int  `json:"before,omitempty"` // how many there were, oldest first
	Key        string `json:"key,omitempty"`    // a field; "" is a function of the program
}

// Is reports whether dir holds partitions. A directory that isn't there holds none.
func Is(dir string) (bool, error) {
	_, err := os.Stat(filepath.Join(dir, SettingsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// vacant returns an error if dir is a stream itself, or becomes one: partitions would hide its records.
func vacant(dir string) error {
	for _, name := range []string{metafile.StreamFile, metafile.MigrationFile} {
		_, err := os.Lstat(filepath.Join(dir, name))
		if err == nil {
			err = fmt.Errorf("%w: %s is one", stream.ErrExists, dir)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

func readSettings(dir string) (settings, error) {
	path := filepath.Join(dir, SettingsFile)
	b, err := streamdir.Read(disk.OS(), path, streamdir.SmallMax)
	if errors.Is(err, fs.ErrNotExist) {
		return settings{}, fmt.Errorf("%w: there is no %s", stream.ErrNotFound, SettingsFile)
	}
	if err != nil {
		return settings{}, err
	}
	return decode(path, b)
}

// decode reads the content of SettingsFile. path is for errors only.
func decode(path string, b []byte) (settings, error) {
	var s settings
	if err := metafile.DecodeSidecar(path, b, &s); err != nil {
		return settings{}, err
	}
	if _, err := metafile.ParseID(s.ID); err != nil {
		return settings{}, &stream.CorruptError{Path: path, Offset: -1, Err: err}
	}
	last := 0
	for _, n := range append(s.Before[:len(s.Before):len(s.Before)], s.Partitions) {
		if n <= last || n > Max {
			return settings{}, &stream.CorruptError{Path: path, Offset: -1,
				Detail: fmt.Sprintf("%d partitions after %d", n, last)}
		}
		last = n
	}
	return s, nil
}

func (s settings) encode() ([]byte, error) {
	s.Version = 1
	return metafile.EncodeSidecar(s)
}

func (s settings) write(dir string) error {
	b, err := s.encode()
	if err != nil {
		return err
	}
	return disk.Replace(disk.OS(), filepath.Join(dir, SettingsFile), disk.Content(b))
}

// keyOf returns the function that finds a record's key.
func (s settings) keyOf(sch *schema.Schema, given KeyFunc) (KeyFunc, error) {
	switch {
	case s.Key == "" && given == nil:
		return nil, fmt.Errorf("%w: it is a function of the program, and none is given", ErrKey)
	case s.Key != "" && given != nil:
		return nil, fmt.Errorf("%w: it is the field %s, and a function is given", ErrKey, s.Key)
	case given != nil:
		return given, nil
	}
	if m, ok := sch.Member(fieldname.Declared(s.Key)); ok && m.Kind.IsID() {
		return nil, idKeyError(m.Field)
	}
	i, ok := sch.Index(s.Key)
	if !ok {
		return nil, fmt.Errorf("%w: the records have no field %q: %v", ErrKey, s.Key, sch)
	}
	if sch.Field(i).Kind.Signed() {
		return func(r []byte) uint64 { return uint64(sch.Int(r, i)) }, nil
	}
	return func(r []byte) uint64 { return sch.Uint(r, i) }, nil
}

// idKeyError refuses an ID field as the key.
func idKeyError(f schema.Field) error {
	return fmt.Errorf("%w: %s is %v, and a key must be an integer field, such as a symbol or an account",
		ErrKey, f.Name, f.Kind)
}

// Of returns the partition of n that a key belongs to: docs/spec/format.md describes it, for
// programs in other languages. Where n grows, a key keeps its partition or moves to a new
// one; none moves among the old ones.
func Of(key uint64, n int) int {
	// The finalizer of MurmurHash3: neighbouring keys have nothing in common after it.
	key ^= key >> 33
	key *= 0xff51afd7ed558ccd
	key ^= key >> 33
	key *= 0xc4ceb9fe1a85ec53
	key ^= key >> 33
	// Lamping, Veach: A Fast, Minimal Memory, Consistent Hash Algorithm.
	b, j := int64(-1), int64(0)
	for j < int64(n) {
		b = j
		key = key*2862933555777941757 + 1
		j = int64(float64(b+1) * (float64(int64(1)<<31) / float64((key>>33)+1)))
	}
	return int(b)
}

// makeDir makes a directory and its parents, each on disk in its own parent.
func makeDir(dir string) error {
	if err := os.Mkdir(dir, 0o750); errors.Is(err, fs.ErrExist) {
		return nil
	} else if errors.Is(err, fs.ErrNotExist) {
		if err := makeDir(filepath.Dir(dir)); err != nil {
			return err
		}
		return makeDir(dir)
	} else if err != nil {
		return err
	}
	return disk.OS().SyncDir(filepath.Dir(dir))
}
