package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"

	"example.com/ledger/internal/base/errno"
)

// OS returns the file system of the host. Interrupted calls are made again;
// errors keep the system's error number, the operation and the path, and a full
// disk, quota or size limit is ErrNoSpace as well. Files have mode 0640 and
// directories 0750, less the umask; 0660 and 2770 in a directory that is shared like that
// (mkdir -m 2770). What root makes belongs to the owner of the directory, and what replaces a file has
// that one's owner and mode.
//
// Opening never waits and never changes anything but a regular file: a pipe,
// device, socket or directory is refused. Open follows a link at the end of its
// path; OpenRW and Create, which could change what it points at, refuse it
// (except on Windows).
func OS() FS { return osFS{} }

// OrOS returns fsys, or OS if fsys is nil.
func OrOS(fsys FS) FS {
	if fsys == nil {
		return OS()
	}
	return fsys
}

type osFS struct {
	brief bool // see Briefly
}

var errNotRegular = errors.New("not a regular file")

func (osFS) Open(path string) (File, error) {
	return asFile(openRegular(path, os.O_RDONLY))
}

func (osFS) OpenRW(path string) (File, error) {
	return asFile(openRegular(path, os.O_RDWR|openNoFollow))
}

// asFile doesn't make a File of no file.
func asFile(f *osFile, err error) (File, error) {
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Create doesn't let open empty the file: that is done when it is known to be
// a regular one.
func (osFS) Create(path string) (File, error) {
	f, err := openRegular(path, os.O_RDWR|os.O_CREATE|openNoFollow)
	if err != nil {
		return nil, err
	}
	inherit(host{}, path, false)
	return emptied(f)
}

// emptied cuts a file to nothing, and closes it if it can't.
func emptied(f *osFile) (File, error) {
	size, err := f.Size()
	if err == nil && size > 0 {
		err = Classify(f.f.Truncate(0))
	}
	if err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}

func openRegular(path string, flag int) (*osFile, error) {
	f, err := openAfterRename(path, flag|openNoWait, 0o640)
	if err != nil {
		return nil, Classify(whyNotOpen(path, flag, err))
	}
	return regular(f, path)
}

// regular makes an osFile of a regular file, and closes any other.
func regular(f *os.File, path string) (*osFile, error) {
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = &fs.PathError{Op: "open", Path: path, Err: errNotRegular}
	}
	var raw syscall.RawConn
	if err == nil {
		raw, err = f.SyscallConn()
	}
	if err != nil {
		_ = f.Close()
		return nil, Classify(err)
	}
	return &osFile{f: f, raw: raw}, nil
}

// whyNotOpen explains the system's errors for links and sockets ("too many
// levels of symbolic links", "no such device or address").
func whyNotOpen(path string, flag int, err error) error {
	info, statErr := os.Lstat(path)
	if statErr != nil || info.Mode().IsRegular() {
		return err
	}
	if info.Mode()&fs.ModeSymlink != 0 && flag&openNoFollow == 0 {
		return err // it is about what the link points at
	}
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	return &fs.PathError{Op: "open", Path: path, Err: fmt.Errorf("%w: %w", errNotRegular, err)}
}

// A tree is where inherit works: the host's file system, or an *os.Root.
type tree interface {
	Lstat(name string) (fs.FileInfo, error)
	Stat(name string) (fs.FileInfo, error)
	Lchown(name string, uid, gid int) error
	Chmod(name string, mode fs.FileMode) error
}

type host struct{}

func (host) Lstat(name string) (fs.FileInfo, error)    { return os.Lstat(name) }
func (host) Stat(name string) (fs.FileInfo, error)     { return os.Stat(name) }
func (host) Lchown(name string, uid, gid int) error    { return os.Lchown(name, uid, gid) }
func (host) Chmod(name string, mode fs.FileMode) error { return os.Chmod(name, mode) }

func (osFS) Mkdir(path string) error {
	if err := os.Mkdir(path, 0o750); err != nil {
		return Classify(err)
	}
	inherit(host{}, path, true)
	return nil
}

func (osFS) Rename(oldpath, newpath string) error { return Classify(rename(oldpath, newpath)) }

func (osFS) Remove(path string) error { return Classify(remove(path)) }

func (osFS) Stat(path string) (Entry, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return Entry{}, Classify(err)
	}
	return entryOf(info), nil
}

// ReadDir leaves out a name that goes away while it is read.
func (osFS) ReadDir(path string) ([]Entry, error) {
	names, err := os.ReadDir(path)
	if err != nil {
		return nil, Classify(err)
	}
	entries := make([]Entry, 0, len(names))
	for _, d := range names {
		if !d.Type().IsRegular() {
			entries = append(entries, Entry{Name: d.Name(), Dir: d.IsDir(),
				Socket: d.Type()&fs.ModeSocket != 0, Link: d.Type()&fs.ModeSymlink != 0})
			continue
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, Classify(err)
		}
		entries = append(entries, entryOf(info))
	}
	return entries, nil
}

func entryOf(info fs.FileInfo) Entry {
	e := Entry{Name: info.Name(), Regular: info.Mode().IsRegular(), Dir: info.IsDir(),
		Socket: info.Mode()&fs.ModeSocket != 0, Link: info.Mode()&fs.ModeSymlink != 0}
	if e.Regular {
		e.Size, e.ID = info.Size(), idOf(info)
	}
	return e
}

func (o osFS) Lock(dir string) (io.Closer, error) {
	lock := lockAfterBrief
	if o.brief {
		lock = lockBriefly
	}
	c, err := lock(dir)
	if err != nil {
		return nil, Classify(err)
	}
	return c, nil
}

func (osFS) Free(path string) (int64, error) {
	n, err := freeBytes(path)
	if err != nil {
		return 0, Classify(&fs.PathError{Op: "statfs", Path: path, Err: err})
	}
	return n, nil
}

// A classedError is an error of the system that is also one of ours.
type classedError struct {
	class error
	err   error
}

func (e *classedError) Error() string   { return fmt.Sprintf("%v: %v", e.class, e.err) }
func (e *classedError) Unwrap() []error { return []error{e.class, e.err} }

// Classify adds ErrNoSpace, or ErrFault, to an error of the system that means it:
// errors.Is finds both. Other implementations of FS use it, too.
func Classify(err error) error {
	if err == nil {
		return nil
	}
	var number syscall.Errno
	if !errors.As(err, &number) {
		return err
	}
	if slices.Contains(noSpaceErrnos, number) {
		return &classedError{ErrNoSpace, err}
	}
	if errno.Is(err, syscall.EFAULT) {
		// A buffer handed to the system is in a mapping whose file was cut short.
		return &classedError{ErrFault, err}
	}
	return err
}
