package control

import (
	"fmt"
	"os"
	"path/filepath"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
)

// addressMax is how long a socket's path may be, in bytes, on the system that takes the
// least: macOS has 104 with the closing zero, Linux 108.
const addressMax = 103

// address returns a path of a socket that is short enough for the system. done is to be
// called when it is no longer used.
func address(path string) (short string, done func(), err error) {
	descriptors.Reserve() // the caller opens a socket
	done = func() {}
	if len(path) <= addressMax {
		return path, done, nil
	}
	if disk.Linux {
		dir, err := descriptors.OpenFile(filepath.Dir(path), os.O_RDONLY, 0)
		if err != nil {
			return "", done, err
		}
		return fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), filepath.Base(path)), func() { _ = dir.Close() }, nil
	}
	if wd, err := os.Getwd(); err == nil {
		if rel, err := filepath.Rel(wd, path); err == nil && len(rel) <= addressMax {
			return rel, done, nil
		}
	}
	if short, done, err = throughLink(path); err != nil {
		return "", func() {}, fmt.Errorf("%s is longer than the %d bytes that a socket's path may have: %w",
			path, addressMax, err)
	}
	return short, done, nil
}

// throughLink reaches a socket's directory by a link that no other account can replace. It is in /tmp, because the
// TMPDIR of macOS is long itself.
func throughLink(path string) (short string, done func(), err error) {
	target, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return "", nil, err
	}
	private, err := os.MkdirTemp("/tmp", "ledger-")
	if err != nil {
		return "", nil, err
	}
	link := filepath.Join(private, "d")
	done = func() {
		_ = os.Remove(link)
		_ = os.Remove(private)
	}
	if err := os.Symlink(target, link); err != nil {
		done()
		return "", nil, err
	}
	return filepath.Join(link, filepath.Base(path)), done, nil
}
