//go:build unix

package disk

import (
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"example.com/ledger/internal/base/descriptors"
)

const (
	openNoWait   = unix.O_NONBLOCK // a pipe's open doesn't wait for its other end
	openNoFollow = unix.O_NOFOLLOW
)

var noSpaceErrnos = []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG}

var exhaustedErrnos = []syscall.Errno{syscall.EMFILE, syscall.ENFILE, syscall.ENOMEM}

func rename(oldpath, newpath string) error { return os.Rename(oldpath, newpath) }

func remove(path string) error { return os.Remove(path) }

// uninterrupted calls f again as long as a signal cuts it short.
func uninterrupted(f func() error) error {
	for {
		if err := f(); err != unix.EINTR {
			return err
		}
	}
}

// openDir opens a directory; anything else is ENOTDIR.
func openDir(path string) (*os.File, error) {
	return descriptors.OpenFile(path, os.O_RDONLY|unix.O_DIRECTORY|openNoWait, 0)
}

func (osFS) prepareSync(dir string) (dirSync, error) {
	d, err := openDir(dir)
	if err != nil {
		return dirSync{}, Classify(err)
	}
	return syncThrough(d), nil
}

func freeBytes(path string) (n int64, err error) {
	err = uninterrupted(func() (err error) {
		n, err = statfsFree(path)
		return err
	})
	return n, err
}

// willNeed reads the pages of b that hold [off, off+n) ahead.
func willNeed(b []byte, off, n int) {
	start := off &^ (os.Getpagesize() - 1)
	_ = unix.Madvise(b[start:off+n], unix.MADV_WILLNEED) // a hint: b is as good without it
}

// linksOf returns how many names a file has.
func linksOf(info fs.FileInfo) uint64 {
	s, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 1
	}
	return uint64(s.Nlink)
}

// A dirLock is a description of a directory that holds its flock.
type dirLock struct{ d *os.File }

// lockDir locks the directory itself: a lock that no deleted file can free, and
// that is the same one through every link to the directory.
func lockDir(dir string) (*dirLock, error) {
	d, err := openDir(dir)
	if err != nil {
		return nil, err
	}
	return lockOpenDir(d, dir)
}

// lockIn locks a directory within root; dir is its path for errors.
func lockIn(root *os.Root, name, dir string) (*dirLock, error) {
	d, err := root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY|openNoWait, 0)
	if err != nil {
		return nil, err
	}
	return lockOpenDir(d, dir)
}

// lockOpenDir locks d, and closes it if it can't.
func lockOpenDir(d *os.File, dir string) (*dirLock, error) { return flockDir(d, dir, unix.LOCK_EX) }

// shareDir is lockDir for a lock that excludes only those of lockDir.
func shareDir(dir string) (*dirLock, error) {
	d, err := openDir(dir)
	if err != nil {
		return nil, err
	}
	return flockDir(d, dir, unix.LOCK_SH)
}

func flockDir(d *os.File, dir string, how int) (*dirLock, error) {
	// Fd is safe here: nobody else has d, so that it can't be closed meanwhile.
	err := uninterrupted(func() error {
		return unix.Flock(int(d.Fd()), how|unix.LOCK_NB)
	})
	switch {
	case err == unix.EWOULDBLOCK:
		err = &fs.PathError{Op: "lock", Path: dir, Err: ErrLocked}
	case err != nil:
		err = &fs.PathError{Op: "flock", Path: dir, Err: err}
	default:
		return &dirLock{d}, nil
	}
	_ = d.Close()
	return nil, err
}

// directory describes the directory that is locked.
func (l *dirLock) directory() (fs.FileInfo, error) { return l.d.Stat() }

// sync syncs the locked directory.
func (l *dirLock) sync() error { return l.d.Sync() }

// Close frees the lock itself, and not only its descriptor: a process that is
// being forked has a copy of that until it executes another program.
func (l *dirLock) Close() error {
	_ = uninterrupted(func() error { return unix.Flock(int(l.d.Fd()), unix.LOCK_UN) }) // closing frees it, too
	return l.d.Close()
}

// openAfterRename need not wait, because a rename excludes no open here.
func openAfterRename(path string, flag int, perm os.FileMode) (*os.File, error) {
	return descriptors.OpenFile(path, flag, perm)
}
