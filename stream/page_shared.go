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

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// A sharedPage is an mmap of the cursors file, through which a writer on this machine wakes waiting readers with a
// futex. Tails wait on the page without the reader's lock, so the page is reference-counted.
type sharedPage struct {
	fsys       disk.FS
	path       string
	file       uint64 // the disk.FileID of the cursors file, to detect its replacement
	generation uint64
	view       disk.Mapping // read-only

	// Before a tail sleeps, it sets a bit in the page to ask for a wakeup. That needs a writable mapping, which the
	// first such tail creates. The futex wait uses p.view, because on a writable mapping it would dirty the page.
	opening  sync.Once
	writable disk.Mapping // nil if this process cannot write the file

	refs     atomic.Int32
	sleepers atomic.Int32
	retired  atomic.Bool // the reader has released its reference
}

// sleepersMax limits the sleeping tails of a process, because each occupies an OS thread. Additional tails poll.
const sleepersMax = 256

var sleepers atomic.Int32

// errCannotSleep makes a tail fall back to polling.
var errCannotSleep = errors.New("ledger: cannot sleep on the cursors page")

func (p *sharedPage) release() {
	if p.refs.Add(-1) > 0 {
		return
	}
	_ = p.view.Unmap() // ignore errors: nothing in the page has to reach the disk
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

// interrupt wakes the tails of this process that sleep on the page. Tails of other processes wake and sleep again.
func (p *sharedPage) interrupt() {
	if p.sleepers.Load() > 0 {
		ringPage(p.writable)
	}
}

// mapFile mmaps the cursors page. It returns nil if that fails, or if the file has been replaced.
func (p *sharedPage) mapFile(writable bool) disk.Mapping {
	open := p.fsys.Open
	if writable {
		open = p.fsys.OpenRW
	}
	f, err := open(p.path)
	if err != nil {
		return nil
	}
	defer func() { _ = f.Close() }() // the mapping stays valid after Close
	if disk.FileID(p.fsys, p.path) != p.file {
		return nil
	}
	m, _ := f.Map(metafile.CursorSize, writable)
	return m
}

// A pageProbe holds one tail's state for watching a sharedPage.
type pageProbe struct {
	*sharedPage
	ctx     context.Context
	id      [16]byte      // the stream's ID
	recheck time.Duration // the longest wait; the tail then checks for changes that the page does not show
	seen    cursorState
	buf     [metafile.BellAt]byte // the page as last loaded, without the published sequence number
	decoded cursorState           // buf, decoded; zero if buf is not valid
}

// changed loads the cursors page, reports whether it differs from p.seen, and updates p.seen. A page with a wrong
// checksum counts as unchanged: the writer is in the middle of an update, and wakes the readers afterwards.
func (p *pageProbe) changed() bool {
	// Load the published sequence number first, so that the other words are at least as new.
	published := atomic.LoadUint64(pageWord(p.view, metafile.PublishedAt))
	same := p.decoded.page == p.file
	for at, page := 0, p.view.Bytes(); at < len(p.buf); at += 8 {
		word := atomic.LoadUint64((*uint64)(unsafe.Pointer(&page[at])))
		if at != metafile.PublishedAt && word != binary.LittleEndian.Uint64(p.buf[at:]) {
			binary.LittleEndian.PutUint64(p.buf[at:], word)
			same = false
		}
	}
	if !same { // decode only if a checksummed field has changed; an append without a sync changes no such field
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

// await spins or sleeps until the page changes, for at most p.recheck. After an error, the tail has to poll instead.
func (p *pageProbe) await(spin bool) (changed bool, err error) {
	err = disk.Guard(func() (err error) { // the mmap can fault if the file is truncated or the disk is full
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

// spinsPerCheck is how many times a spinning tail loads the published sequence number between its other checks.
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
		if p.changed() { // return before the next Register, which would cost the writer a needless wakeup call
			return true, nil
		}
	}
}
