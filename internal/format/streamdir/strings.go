package streamdir

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"
	"strings"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// The process with the writer's lock changes stream.json from two sides that do not know each other: the engine
// changes settings, and whoever saves the dictionary lists the string fields. Each keeps the other's part.

// settingsLocks has a channel for each settingsKey that is locked. Unlocking closes it.
var settingsLocks sync.Map

type settingsKey struct {
	fsys disk.FS // nil for the real one; simulated disks have the same paths
	dir  string
}

// LockSettings keeps other goroutines from changing the stream.json in dir.
func LockSettings(fsys disk.FS, dir string) (unlock func()) {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		dir = resolved
	}
	key := settingsKey{dir: dir}
	if !disk.IsOS(fsys) && reflect.ValueOf(fsys).Comparable() {
		key.fsys = fsys
	}
	released := make(chan struct{})
	for {
		holder, taken := settingsLocks.LoadOrStore(key, released)
		if !taken {
			break
		}
		<-holder.(chan struct{})
	}
	return func() {
		settingsLocks.Delete(key)
		close(released)
	}
}

// currentSettings returns the zero value if stream.json is missing or corrupt, which opening the stream reports.
func currentSettings(fsys disk.FS, dir string) (m metafile.Stream, err error) {
	path := filepath.Join(dir, metafile.StreamFile)
	b, err := Read(fsys, path, SmallMax)
	if err == nil {
		m, err = metafile.DecodeStream(path, b)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, disk.ErrCorrupt) {
		return m, nil
	}
	return m, err
}

// ReadStrings returns the string fields that stream.json lists. Read them before the dictionary, which is saved first.
func ReadStrings(fsys disk.FS, dir string) (metafile.Strings, error) {
	m, err := currentSettings(fsys, dir)
	return m.Strings, err
}

// AddStrings lists more string fields in stream.json, if dir has the stream with that ID. The caller has the writer's
// lock, and has saved the dictionary of the fields that are in use.
func AddStrings(fsys disk.FS, dir, id string, more metafile.Strings) error {
	if len(more) == 0 {
		return nil
	}
	defer LockSettings(fsys, dir)()
	m, err := currentSettings(fsys, dir)
	all := m.Strings.With(more)
	if err != nil || m.ID != id || maps.Equal(all, m.Strings) {
		return err
	}
	m.Strings = all
	b, err := m.Encode()
	if err != nil {
		return err
	}
	return Replace(fsys, dir, metafile.StreamFile, disk.Content(b))
}

// MissingDictionary returns the error for a stream with these string fields and no dictionary: disk.ErrCorrupt if
// codes are in use, or else nil.
func MissingDictionary(dir string, s metafile.Strings) error {
	fields := s.InUse()
	if len(fields) == 0 {
		return nil
	}
	return &disk.CorruptError{Path: filepath.Join(dir, metafile.DictionaryFile), Offset: -1,
		Detail: "the file is missing, and had the strings of " + strings.Join(fields, ", ") +
			"; ledgerctl repair --from a backup restores them"}
}
