package disk

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/windows"
)

// renameWait bounds how long a rename waits for a reader, such as a virus scanner, that has the target open.
const renameWait = 2 * time.Second

// rename is os.Rename that returns when the new name is on disk, because Windows cannot sync a directory.
func rename(oldpath, newpath string) error {
	deadline := time.Now().Add(renameWait)
	for pause := time.Millisecond; ; pause *= 2 {
		err := moveThrough(oldpath, newpath)
		if err == nil {
			return nil
		}
		inUse := errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_ACCESS_DENIED)
		if !inUse || time.Now().After(deadline) {
			return &os.LinkError{Op: "rename", Old: oldpath, New: newpath, Err: err}
		}
		time.Sleep(min(pause, renameWait/20))
	}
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
