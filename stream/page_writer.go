package stream

import (
	"runtime"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/stream/internal/bell"
)

// This file has the writer's stores into the cursors page, all under mu. After each, an atomic store comes before the
// look at the bell, so that a reader that is about to sleep either sees the change or is woken.

// pageWord returns the aligned word at an offset of the cursors page. The machine is little-endian (package disk).
func pageWord(page disk.Mapping, at int) *uint64 { return (*uint64)(unsafe.Pointer(&page.Bytes()[at])) }

func pageBell(page disk.Mapping) *bell.Bell {
	return (*bell.Bell)(unsafe.Pointer(&page.Bytes()[metafile.BellAt]))
}

// showPublished stores the published number for other processes. It must not become visible before the frames.
// x86-64 keeps stores in order anyway, and an atomic one would add a tenth to an append.
func (s *engine) showPublished(to uint64) {
	if runtime.GOARCH == "amd64" {
		*s.shown = to
	} else {
		atomic.StoreUint64(s.shown, to)
	}
}

// showClosed notes that the session has ended with all its records on disk. It needs no sync: without the note, the
// next writer at worst begins a lineage that no reader notices.
func (s *Stream) showClosed() {
	_ = disk.Guard(func() error {
		atomic.StoreUint64(pageWord(s.page, metafile.CloserAt), closerOf(s.session, s.sessions))
		return nil
	})
}

// closerOf names a writer in the note that it has closed the stream. Release 9 leaves the note in place, and repeats a
// generation after the page was damaged. So the name includes the random ID of the session.
func closerOf(generation uint64, sessions metafile.Sessions) uint64 {
	return generation ^ sessions.Last()
}

// ringPage wakes the readers that sleep on a page, if there are any.
func ringPage(page disk.Mapping) {
	_ = disk.Guard(func() error { // readers of a page that cannot be written have a timeout
		if b := pageBell(page); b.Awaited() {
			b.Ring()
		}
		return nil
	})
}

// showChangeIn makes the readers of a page scan the directory again.
func showChangeIn(page disk.Mapping) {
	_ = disk.Guard(func() error {
		atomic.AddUint64(pageWord(page, metafile.ChangesAt), 1)
		return nil
	})
	ringPage(page)
}
