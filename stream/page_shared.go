package stream

import (
	"context"
	"encoding/binary"
	"errors"
	"io/fs"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
)

// A sharedPage is the mapped cursors page of one session of a writer that runs on this machine and rings the bell.
// Tails wait on it without the reader's lock, so it stays mapped until the last of them has let go.
type sharedPage struct {
	fsys       disk.FS
	path       string
	file       uint64 // disk.FileID
	generation uint64
	view       disk.Mapping // read-only

	// The writable mapping is made for the first sleeper. Sleepers wait on view, because waiting on a writable
	// mapping makes the kernel dirty the page.
	opening  sync.Once
	writable disk.Mapping // nil if this process cannot write the file

	refs     atomic.Int32
	sleepers atomic.Int32
	retired  atomic.Bool // the reader has let go
}

// sleepersMax bounds the sleeping tails of a process, because each occupies a thread. Further ones poll.
const sleepersMax = 256

var sleepers atomic.Int32

// errCannotSleep sends a tail back to polling.
var errCannotSleep = errors.New("ledger: cannot sleep on the cursors page")

func (p *sharedPage) release() {
	if p.refs.Add(-1) > 0 {
		return
	}
	_ = p.view.Unmap() // nothing in the page has to reach the disk
	if p.writable != nil {
		_ = p.writable.Unmap()
	}
}

// retire ends all waits on the page, and releases the reader's reference.
func (p *sharedPage) retire() {
	p.retired.Store(true)
	p.interrupt()
	p.release()
}

// interrupt wakes this process's sleepers. Those of other processes wake too, and sleep again.
func (p *sharedPage) interrupt() {
	if p.sleepers.Load() > 0 {
		ringPage(p.writable)
	}
}

// mapFile maps the page. It returns nil if that fails, or if another file has its name by now.
func (p *sharedPage) mapFile(writable bool) disk.Mapping {
	open := p.fsys.Open
	if writable {
		open = p.fsys.OpenRW
	}
	f, err := open(p.path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // the mapping outlives it
	if disk.FileID(p.fsys, p.path) != p.file {
		return nil
	}
	m, _ := f.Map(metafile.CursorSize, writable)
	return m
}

// A pageProbe is one tail's use of a sharedPage.
type pageProbe struct {
	*sharedPage
	ctx     context.Context
	id      [16]byte      // of the stream
	recheck time.Duration // ends a wait, so that the tail can check what the mapping does not show
	seen    cursorState
	buf     [metafile.BellAt]byte // the page at the last look, without the published number
	decoded cursorState           // of buf; zero if that is not valid
}

// changed loads the page, and reports whether it differs from seen, which it updates. A page with a wrong checksum
// counts as unchanged: the writer is between two stores, and rings after the second.
func (p *pageProbe) changed() bool {
	// The published number comes first, so that the other words are at least as new.
	published := atomic.LoadUint64(pageWord(p.view, metafile.PublishedAt))
	same := p.decoded.page == p.file
	for at, page := 0, p.view.Bytes(); at < len(p.buf); at += 8 {
		word := atomic.LoadUint64((*uint64)(unsafe.Pointer(&page[at])))
		if at != metafile.PublishedAt && word != binary.LittleEndian.Uint64(p.buf[at:]) {
			binary.LittleEndian.PutUint64(p.buf[at:], word)
			same = false
		}
	}
	if !same { // an unsynced append changes nothing that has a checksum
		var err error
		if p.decoded, err = decodeState(p.buf[:], p.id, p.file); err != nil {
			return false
		}
	}
	p.decoded.published = published
	if published == p.seen.published && p.decoded == p.seen {
		return false
	}
	p.seen = p.decoded
	return true
}

// ended returns an error if the wait must end although the page is unchanged.
func (p *pageProbe) ended() error {
	if p.retired.Load() {
		return fs.ErrClosed
	}
	return p.ctx.Err()
}

// await spins or sleeps until the page has changed, or for recheck. After an error the tail has to poll.
func (p *pageProbe) await(spin bool) (changed bool, err error) {
	err = disk.Guard(func() (err error) { // others can truncate the page, and a store may need room on disk
		if changed = p.changed(); changed {
			return nil
		}
		if spin {
			changed, err = p.spin()
		} else {
			changed, err = p.sleep()
		}
		return err
	})
	return changed, err
}

// spinsPerCheck is how often a spinning tail loads the cursor before it looks at anything else.
const spinsPerCheck = 8192

func (p *pageProbe) spin() (changed bool, err error) {
	published := pageWord(p.view, metafile.PublishedAt)
	var began time.Time
	for {
		for i := 0; i < spinsPerCheck && atomic.LoadUint64(published) == p.seen.published; i++ {
		}
		if p.changed() {
			return true, nil
		}
		if began.IsZero() {
			began = time.Now()
		}
		if err := p.ended(); err != nil || time.Since(began) >= p.recheck {
			return false, err
		}
	}
}

func (p *pageProbe) sleep() (changed bool, err error) {
	p.opening.Do(func() { p.writable = p.mapFile(true) })
	all := sleepers.Add(1)
	defer sleepers.Add(-1)
	if p.writable == nil || all > sleepersMax {
		return false, errCannotSleep
	}
	p.sleepers.Add(1)
	defer p.sleepers.Add(-1)
	for began := time.Now(); ; {
		ticket := pageBell(p.writable).Register()
		if p.changed() {
			return true, nil
		}
		left := p.recheck - time.Since(began)
		if err := p.ended(); err != nil || left <= 0 {
			return false, err
		}
		if err := pageBell(p.view).Sleep(ticket, left); err != nil {
			return false, err
		}
		if p.changed() { // before registering again, which would cost the writer a ring
			return true, nil
		}
	}
}
