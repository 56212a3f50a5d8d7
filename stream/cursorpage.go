package stream

import (
	"errors"
	"io/fs"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream/internal/bell"
)

// A cursorPage is the cursors page as a reader polls it. It stays open, as an idle tail
// reads it many times a second, and is opened again when another file has its name.
type cursorPage struct {
	f   disk.File
	id  uint64 // disk.FileID; 0 where the system has none: then it is opened each time
	buf [metafile.BellAt]byte

	named time.Time // when an idle tail last asked whose the name is

	shared *sharedPage // nil unless a tail has asked for it
}

// cursorState is what changes when a stream does.
type cursorState struct {
	page      uint64 // the file's: a stream that was cut may get the same numbers in another one
	cursor    metafile.Cursors
	published uint64
	changes   uint64 // of drops.json
	lineage   uint64
	rings     bool // this session's writer wakes sleepers
	marks     bool // and has a mark on the page while it lives
	boot      [16]byte
}

// decodeState decodes the fields b of the page of the stream id, which is the file with that disk.FileID.
func decodeState(b []byte, id [16]byte, file uint64) (cursorState, error) {
	c, ok, err := metafile.DecodeCursors(b)
	if err != nil {
		return cursorState{}, err
	}
	if !ok || c.ID != id {
		return cursorState{}, fs.ErrNotExist
	}
	session := metafile.DecodeSession(b)
	return cursorState{page: file, cursor: c, published: metafile.Published(b), changes: metafile.Changes(b),
		lineage: session.Lineage, rings: metafile.Ringer(b) == c.Generation, boot: session.Boot,
		marks: metafile.Marker(b) == c.Generation}, nil
}

// share returns the mapped page of the session that now describes. It is nil if that writer does not ring, or runs
// on another machine, whose stores a mapping may never show.
func (p *cursorPage) share(fsys disk.FS, path string, now cursorState) *sharedPage {
	if p.shares(now) {
		return p.shared
	}
	p.unshare()
	local := now.boot != [16]byte{} && now.boot == disk.BootID(fsys)
	if !bell.Supported || !now.rings || !local || now.page == 0 {
		return nil
	}
	shared := &sharedPage{fsys: fsys, path: path, file: now.page, generation: now.cursor.Generation}
	if shared.view = shared.mapFile(false); shared.view == nil {
		return nil
	}
	shared.refs.Store(1)
	p.shared = shared
	return shared
}

// shares reports whether the page is mapped for the session that now describes.
func (p *cursorPage) shares(now cursorState) bool {
	return p.shared != nil && p.shared.file == now.page && p.shared.generation == now.cursor.Generation
}

func (p *cursorPage) unshare() {
	if p.shared != nil {
		p.shared.retire()
		p.shared = nil
	}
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
	p.unshare()
	if p.f != nil {
		_ = p.f.Close()
		p.f = nil
	}
}
