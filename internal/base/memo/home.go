package memo

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
)

// Folder, in a stream's directory, has the strings that its writer has stored.
const Folder = "cache"

// previousSuffix marks the string that a newer one has replaced. A power cut may take records that the newer one needs.
const previousSuffix = ".previous"

// roundKey has no string, but only the progress of the last complete upkeep.
var roundKey Key

func homeFile(home string, key Key) string { return filepath.Join(home, Folder, key.fileName()) }

// Progress returns the argument of the last Complete for a stream, or 0.
func Progress(home string) uint64 {
	if progress, ok := progressIn(homeFile(home, roundKey)); ok {
		return progress
	}
	return 0
}

// store writes an entry to its stream's folder, unless that has it already.
func (e entry) store() error {
	fsys, path := disk.OS(), homeFile(e.name.Home, e.name.Key)
	if stored := readEntry(path, e.name); stored.value != nil && stored.equals(e) {
		return nil
	}
	if err := fsys.Mkdir(filepath.Dir(path)); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	if err := disk.Make(fsys, path+disk.TempSuffix, false, disk.Content(e.encode())); err != nil {
		return err
	}
	_ = fsys.Rename(path, path+previousSuffix) // there may be none
	return fsys.Rename(path+disk.TempSuffix, path)
}

func (e entry) equals(other entry) bool {
	return e.progress == other.progress && string(e.value) == string(other.value)
}

// Store writes the strings of a stream that the queries have found or saved, if u.IsUpkeep.
func (u *Use) Store(home string) (err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for key, e := range u.wanted {
		if e.value != nil && disk.IsSameDir(e.name.Home, home) {
			err = errors.Join(err, e.store())
			u.wanted[key] = entry{}
		}
	}
	return err
}

// Complete ends an upkeep: it removes the strings that none of the queries has wanted.
func (u *Use) Complete(home string, progress uint64) error {
	for _, name := range u.Unwanted(home) {
		_ = disk.OS().Remove(filepath.Join(home, Folder, name)) // the next upkeep tries again
	}
	return entry{name: Name{Key: roundKey, Home: home}, progress: progress}.store()
}

// Unwanted returns the files in a stream's folder that none of the queries has looked for.
func (u *Use) Unwanted(home string) (names []string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	isWanted := map[string]bool{roundKey.fileName(): true}
	for key := range u.wanted {
		isWanted[key.fileName()] = true
	}
	files, _ := os.ReadDir(filepath.Join(home, Folder)) // there may be no folder
	for _, file := range files {
		if isOwnFile(file.Name()) && !isWanted[strings.TrimSuffix(file.Name(), previousSuffix)] {
			names = append(names, file.Name())
		}
	}
	return names
}

// Erase removes the strings from the folder of a stream.
func Erase(fsys disk.FS, home string) (err error) {
	folder := filepath.Join(home, Folder)
	if e, err := fsys.Stat(folder); err != nil || !e.Dir {
		return nil
	}
	files, err := fsys.ReadDir(folder)
	for _, file := range files {
		if !isOwnFile(file.Name) {
			continue
		}
		if failure := fsys.Remove(filepath.Join(folder, file.Name)); !errors.Is(failure, fs.ErrNotExist) {
			err = errors.Join(err, failure)
		}
	}
	return errors.Join(err, fsys.SyncDir(folder))
}
