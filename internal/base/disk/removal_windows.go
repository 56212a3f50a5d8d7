package disk

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// InUse reports whether an open handle forbids deleting the file. It asks for that right without using it.
func (osFS) InUse(path string) bool {
	name, err := windows.UTF16PtrFromString(path)
	if err != nil {
		return false
	}
	const share = windows.FILE_SHARE_READ | windows.FILE_SHARE_WRITE | windows.FILE_SHARE_DELETE
	h, err := windows.CreateFile(name, windows.DELETE, share, nil, windows.OPEN_EXISTING, 0, 0)
	if err == nil {
		_ = windows.CloseHandle(h)
	}
	return errors.Is(err, windows.ERROR_SHARING_VIOLATION)
}

// remove does not wait for a file that is in use, because a reader can keep a segment mapped for hours.
func remove(path string) error {
	err := os.Remove(path)
	if errors.Is(err, windows.ERROR_SHARING_VIOLATION) {
		return &classedError{ErrInUse, err}
	}
	return err
}
