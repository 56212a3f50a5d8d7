package disk

import (
	"errors"
	"io"
	"path/filepath"
)

// ReadHead reads the beginning of a regular file into b. It returns how many bytes are there, fewer
// than b has of a shorter file, and the file's size.
func ReadHead(fsys FS, path string, b []byte) (n int, size int64, err error) {
	if p, ok := fsys.(*pinnedFS); ok && filepath.Dir(path) == p.dir {
		if n, size, ok, err = p.readHead(filepath.Base(path), b); ok {
			return n, size, named(err, path)
		}
	}
	f, err := fsys.Open(path)
	if err != nil {
		return 0, 0, err
	}
	defer f.Close()
	if size, err = f.Size(); err != nil {
		return 0, 0, err
	}
	if n, err = f.ReadAt(b, 0); errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return n, size, err
}

// List is ReadDir for who needs no more than names and what is there by them: it may leave out
// sizes and IDs, which take a call for each file.
func List(fsys FS, dir string) ([]Entry, error) {
	if p, ok := fsys.(*pinnedFS); ok && filepath.Clean(dir) == p.dir {
		if entries, ok := p.list(); ok {
			return entries, nil
		}
	}
	return fsys.ReadDir(dir)
}

// readHead is dirLock's, as long as the directory is held.
func (p *pinnedFS) readHead(name string, b []byte) (n int, size int64, ok bool, err error) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.root == nil {
		return 0, 0, false, nil
	}
	return p.lock.readHead(name, b)
}

// list is dirLock's, as long as the directory is held.
func (p *pinnedFS) list() (entries []Entry, ok bool) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.root == nil {
		return nil, false
	}
	return p.lock.list()
}
