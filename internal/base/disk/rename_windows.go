package disk

import (
	"errors"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/windows"

	"example.com/ledger/internal/base/descriptors"
)

// inUseWait bounds how long a call waits for another handle of its file, such as that of a virus scanner.
const inUseWait = 2 * time.Second

// whileInUse repeats a call for as long as it fails with one of the given errors, up to inUseWait.
func whileInUse(call func() error, inUse ...error) error {
	deadline := time.Now().Add(inUseWait)
	for pause := time.Millisecond; ; pause *= 2 {
		err := call()
		isInUse := slices.ContainsFunc(inUse, func(target error) bool { return errors.Is(err, target) })
		if !isInUse || time.Now().After(deadline) {
			return err
		}
		time.Sleep(min(pause, inUseWait/20))
	}
}

// rename is os.Rename that returns when the new name is on disk, because Windows cannot sync a directory.
func rename(oldpath, newpath string) error {
	move := func() error { return moveThrough(oldpath, newpath) }
	if err := whileInUse(move, windows.ERROR_SHARING_VIOLATION, windows.ERROR_ACCESS_DENIED); err != nil {
		return &os.LinkError{Op: "rename", Old: oldpath, New: newpath, Err: err}
	}
	return nil
}

// openAfterRename waits for a rename of the file, which keeps the file open for a moment and excludes other opens.
func openAfterRename(path string, flag int, perm os.FileMode) (f *os.File, err error) {
	err = whileInUse(func() error {
		f, err = descriptors.OpenFile(path, flag, perm)
		return err
	}, windows.ERROR_SHARING_VIOLATION)
	return f, err
}

func moveThrough(oldpath, newpath string) error {
	from, err := windows.UTF16PtrFromString(oldpath)
	if err != nil {
		return err
	}
	to, err := windows.UTF16PtrFromString(newpath)
	if err != nil {
		return err
	}
	return windows.MoveFileEx(from, to, windows.MOVEFILE_REPLACE_EXISTING|windows.MOVEFILE_WRITE_THROUGH)
}
