package verify

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"syscall"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
)

// errUnread: the file is there and can't be read. It is in dirState.unread.
var errUnread = errors.New("unread")

// readFile returns the content of one of the stream's small files. One that alone can't
// be read is errUnread, and the scan goes on without it. Other errors end the scan.
func (d *dirState) readFile(fsys disk.FS, name string, limit int64) ([]byte, error) {
	path := filepath.Join(d.dir, filepath.FromSlash(name))
	b, err := streamdir.Read(fsys, path, limit)
	if err == nil || notExist(err) || !aboutFile(fsys, path, err) {
		return b, err
	}
	d.unread[name] = err
	return nil, errUnread
}

// aboutFile reports whether an error of opening or reading a path is about what is there,
// and so a problem of the stream. Others, such as too many open files, are about this
// process, and say nothing of the stream.
func aboutFile(fsys disk.FS, path string, err error) bool {
	if errors.Is(err, disk.ErrCorrupt) { // too large
		return true
	}
	if errors.As(err, new(syscall.Errno)) {
		return !disk.Exhausted(err)
	}
	e, serr := fsys.Stat(path)
	return serr == nil && !e.Regular
}

// shortage returns an error of the scan that was about this process. A repair must give up no file for it.
func (d *dirState) shortage() error {
	var errs []error
	for _, f := range d.segments {
		errs = append(errs, f.err)
	}
	for _, j := range d.journals {
		errs = append(errs, j.err)
	}
	if d.base != nil {
		errs = append(errs, d.base.errs...)
	}
	if i := slices.IndexFunc(errs, disk.Exhausted); i >= 0 {
		return errs[i]
	}
	return nil
}

// auditUnread reports the files that can't be read.
func (a *audit) auditUnread() {
	for name, err := range a.unread {
		if e, ok := a.entry(name); ok && !e.Regular {
			continue // auditNames reports it
		}
		a.problem(Problem{File: name, Kind: KindRead, Offset: -1, Detail: reasonOf(err)})
	}
}

// entry returns what the directory's listing has of a name.
func (d *dirState) entry(name string) (disk.Entry, bool) {
	for _, e := range d.entries {
		if e.Name == name {
			return e, true
		}
	}
	return disk.Entry{}, false
}

// reasonOf is an error of the system without the operation and the path: the problem
// names the file.
func reasonOf(err error) string {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err.Error()
	}
	return detailOf(err)
}
