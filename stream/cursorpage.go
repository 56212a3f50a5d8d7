package stream

import (
	"errors"
	"io/fs"
	"time"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
)

// A cursorPage is the cursors page as a reader polls it. It stays open, as an idle tail
// reads it many times a second, and is opened again when another file has its name.
type cursorPage struct {
	f   disk.File
	id  uint64 // disk.FileID; 0 where the system has none: then it is opened each time
	buf [metafile.SessionAt + 32]byte

	named time.Time // when an idle tail last asked whose the name is
}

// trusted is for how long an idle tail takes the open page for the one that has the name:
// a directory is replaced seldom.
const trusted = 80 * time.Millisecond

// readIdle is read for an idle tail.
func (p *cursorPage) readIdle(fsys disk.FS, path string) ([]byte, error) {
	if now := time.Now(); p.f == nil || p.id == 0 || now.Sub(p.named) >= trusted {
		p.named = now
		return p.read(fsys, path)
	}
	return p.fields()
}

// read returns the part of the page that has fields, valid until the next call.
func (p *cursorPage) read(fsys disk.FS, path string) ([]byte, error) {
	// The file's number comes before the file: a page that is replaced in between is
	// opened again by the next call.
	if id := disk.FileID(fsys, path); p.f == nil || id == 0 || id != p.id {
		p.close()
		f, err := fsys.Open(path)
		if err != nil {
			return nil, err
		}
		p.f, p.id = f, id
	}
	return p.fields()
}

func (p *cursorPage) fields() ([]byte, error) {
	if n, err := p.f.ReadAt(p.buf[:], 0); n < len(p.buf) {
		p.close()
		return nil, errors.Join(err, fs.ErrNotExist)
	}
	return p.buf[:], nil
}

func (p *cursorPage) close() {
	if p.f != nil {
		_ = p.f.Close()
		p.f = nil
	}
}
