package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/descriptors"
)

// ErrMoved: the directory at a path is another one than the one that was locked.
var ErrMoved = errors.New("ledger: the directory was replaced by another one")

// Pin returns an FS that reaches the files of dir through the directory that lock
// holds, whatever becomes of the path: it may be renamed, another may take its
// place, the process may change its working directory. What is outside of dir is
// reached as by fsys. Links that lead out of dir aren't followed.
//
// Unpin frees its descriptor. The FS works on after that, as long as dir is at its
// path: then it is ErrMoved. File systems that are not the host's are returned as
// they are.
func Pin(fsys FS, dir string, lock io.Closer) (FS, error) {
	l, locked := lock.(*dirLock)
	if _, host := fsys.(osFS); !host || !locked {
		return fsys, nil
	}
	info, err := l.directory()
	if err != nil || info == nil {
		return fsys, err
	}
	p := &pinnedFS{dir: filepath.Clean(dir), info: info, lock: l}
	if p.abs, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	p.root, err = p.open()
	return p, err
}

// Unpin frees the descriptor of an FS that Pin returned.
func Unpin(fsys FS) {
	p, ok := fsys.(*pinnedFS)
	if !ok {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.root != nil {
		_ = p.root.Close() // nothing is written through it
		p.root = nil
	}
}

// Moved reports whether the directory of an FS that Pin returned is no longer at its path.
func Moved(fsys FS) bool {
	p, ok := fsys.(*pinnedFS)
	if !ok {
		return false
	}
	info, err := os.Stat(p.dir)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	return !os.SameFile(info, p.info)
}

// Syncs returns how many syncs of files and of directories there have been through an FS
// that Pin returned, whatever they were for; 0 for any other.
func Syncs(fsys FS) (files, dirs uint64) {
	p, ok := fsys.(*pinnedFS)
	if !ok {
		return 0, 0
	}
	return p.fileSyncs.Load(), p.dirSyncs.Load()
}

// A pinnedFS is the host's file system with one directory held.
type pinnedFS struct {
	osFS
	dir  string // as the caller names it
	abs  string // the same when it was pinned
	info fs.FileInfo
	lock *dirLock // of the directory

	fileSyncs, dirSyncs atomic.Uint64

	mu   sync.RWMutex
	root *os.Root // nil after Unpin
}

// open opens the directory at the path, if it is still the one that was pinned.
func (p *pinnedFS) open() (*os.Root, error) {
	descriptors.Reserve()
	root, err := os.OpenRoot(p.abs)
	if err != nil {
		return nil, Classify(err)
	}
	info, err := root.Stat(".")
	if err == nil && !os.SameFile(info, p.info) {
		err = &fs.PathError{Op: "open", Path: p.abs, Err: ErrMoved}
	}
	if err != nil {
		_ = root.Close()
		return nil, Classify(err)
	}
	return root, nil
}

// within calls f with the held directory and the name that path has in it. ok is false
// for a path outside.
func (p *pinnedFS) within(path string, f func(root *os.Root, name string) error) (ok bool, err error) {
	name, err := filepath.Rel(p.dir, path)
	if err != nil || !filepath.IsLocal(name) {
		return false, nil
	}
	p.mu.RLock()
	defer p.mu.RUnlock()
	root := p.root
	if root == nil {
		if root, err = p.open(); err != nil {
			return true, err
		}
		defer root.Close()
	}
	return true, Classify(named(f(root, name), path))
}

// named gives an error the path that the caller knows.
func named(err error, path string) error {
	if e, ok := err.(*fs.PathError); ok {
		return &fs.PathError{Op: e.Op, Path: path, Err: e.Err}
	}
	return err
}

func (p *pinnedFS) Open(path string) (File, error) { return p.openFile(path, os.O_RDONLY) }

func (p *pinnedFS) OpenRW(path string) (File, error) { return p.openFile(path, os.O_RDWR) }

func (p *pinnedFS) Create(path string) (File, error) {
	f, err := p.openFile(path, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return nil, err
	}
	return emptied(f.(*osFile))
}

func (p *pinnedFS) openFile(path string, flag int) (File, error) {
	var file *osFile
	ok, err := p.within(path, func(root *os.Root, name string) error {
		// A Root follows links within the directory, whatever flag says.
		if flag != os.O_RDONLY {
			info, err := root.Lstat(name)
			if err == nil && info.Mode()&fs.ModeSymlink != 0 {
				return &fs.PathError{Op: "open", Path: path, Err: errNotRegular}
			}
		}
		f, err := descriptors.Open(func() (*os.File, error) { return root.OpenFile(name, flag|openNoWait, 0o640) })
		if err != nil {
			return whyNotIn(root, name, err)
		}
		if file, err = regular(f, path); err != nil {
			return err
		}
		file.syncs = &p.fileSyncs
		if flag&os.O_CREATE != 0 {
			inherit(root, name, false)
		}
		return nil
	})
	if !ok {
		return p.outside(path, flag)
	}
	return asFile(file, err)
}

// whyNotIn is whyNotOpen for a name of a Root.
func whyNotIn(root *os.Root, name string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if info, statErr := root.Lstat(name); statErr == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%w: %w", errNotRegular, err)
	}
	return err
}

// outside is openFile for a path that is not in the held directory.
func (p *pinnedFS) outside(path string, flag int) (File, error) {
	switch {
	case flag&os.O_CREATE != 0:
		return asFile(openRegular(path, flag|openNoFollow))
	case flag&os.O_RDWR != 0:
		return p.osFS.OpenRW(path)
	}
	return p.osFS.Open(path)
}

func (p *pinnedFS) Mkdir(path string) error {
	ok, err := p.within(path, func(root *os.Root, name string) error {
		err := root.Mkdir(name, 0o750)
		if err == nil {
			inherit(root, name, true)
		}
		return err
	})
	if !ok {
		return p.osFS.Mkdir(path)
	}
	return err
}

// Rename renames within the held directory; the engine knows no other renames.
func (p *pinnedFS) Rename(oldpath, newpath string) error {
	ok, err := p.within(oldpath, func(root *os.Root, oldname string) error {
		newname, err := filepath.Rel(p.dir, newpath)
		if err != nil {
			return err
		}
		return root.Rename(oldname, newname)
	})
	if !ok {
		return p.osFS.Rename(oldpath, newpath)
	}
	return err
}

func (p *pinnedFS) Remove(path string) error {
	if filepath.Clean(path) == p.dir { // which has no name within itself
		root, err := p.open()
		if err != nil {
			return err
		}
		_ = root.Close() // it was only to see that the path still leads to it
		return p.osFS.Remove(path)
	}
	ok, err := p.within(path, func(root *os.Root, name string) error { return root.Remove(name) })
	if !ok {
		return p.osFS.Remove(path)
	}
	return err
}

func (p *pinnedFS) Stat(path string) (e Entry, err error) {
	ok, err := p.within(path, func(root *os.Root, name string) error {
		info, err := root.Lstat(name)
		if err == nil {
			e = entryOf(info)
		}
		return err
	})
	if !ok {
		return p.osFS.Stat(path)
	}
	return e, err
}

func (p *pinnedFS) ReadDir(path string) (entries []Entry, err error) {
	ok, err := p.within(path, func(root *os.Root, name string) error {
		d, err := descriptors.Open(func() (*os.File, error) { return root.Open(name) })
		if err != nil {
			return err
		}
		defer d.Close()
		// ReadDir would ask the system twice for each name.
		names, err := d.Readdirnames(-1)
		if err != nil {
			return err
		}
		slices.Sort(names)
		entries, err = entriesIn(root, name, names)
		return err
	})
	if !ok {
		return p.osFS.ReadDir(path)
	}
	return entries, err
}

// entriesIn describes the names of a Root's directory dir. One that goes away meanwhile is
// left out.
func entriesIn(root *os.Root, dir string, names []string) ([]Entry, error) {
	entries := make([]Entry, 0, len(names))
	for _, name := range names {
		info, err := root.Lstat(filepath.Join(dir, name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		entries = append(entries, entryOf(info))
	}
	return entries, nil
}

func (p *pinnedFS) Lock(dir string) (l io.Closer, err error) {
	ok, err := p.within(dir, func(root *os.Root, name string) (err error) {
		l, err = lockIn(root, name, dir)
		return err
	})
	if !ok {
		return p.osFS.Lock(dir)
	}
	return l, err
}

// IsOS reports whether fsys is any form of the operating system's file system.
func IsOS(fsys FS) bool {
	switch fsys.(type) {
	case osFS, *pinnedFS:
		return true
	}
	return false
}
