package stream

import (
	"runtime"
	"sync/atomic"
	"unsafe"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream/internal/bell"
)

// This file has the writer's updates of the cursors page, the mmapped file that shows its progress to readers. All run
// under mu. After each update, the writer does an atomic store before it checks for sleeping readers, so a reader
// either sees the update or is woken.

// pageWord returns the aligned word at an offset of the cursors page. The machine is little-endian (package disk).
func pageWord(page disk.Mapping, at int) *uint64 { return (*uint64)(unsafe.Pointer(&page.Bytes()[at])) }

func pageBell(page disk.Mapping) *bell.Bell {
	return (*bell.Bell)(unsafe.Pointer(&page.Bytes()[metafile.BellAt]))
}

// showPublished tells other processes, through the cursors page, that they may read the records with seq < to. The WAL
// frames of those records must become visible before this number does.
func (s *engine) showPublished(to uint64) {
	if runtime.GOARCH == "amd64" {
		*s.shown = to // x86-64 keeps plain stores in order, and an atomic store would slow appends by 10%
	} else {
		atomic.StoreUint64(s.shown, to)
	}
}

// showClosed records in the cursors page that the writer closed cleanly, with all records on disk. It does not sync. If
// the note is lost, the next writer at worst records that a rollback may have happened, which affects no reader.
func (s *Stream) showClosed() {
	_ = disk.Guard(func() error {
		atomic.StoreUint64(pageWord(s.page, metafile.CloserAt), closerOf(s.session, s.sessions))
		return nil
	})
}

// closerOf returns the ID that a writer leaves in the cursors page to show that it closed cleanly. The ID includes the
// writer's random session ID, so that an earlier writer's clean close cannot be mistaken for a later writer's. The
// generation number alone is not unique, because Ledger release 9 can reuse a number after damage to the page.
func closerOf(generation uint64, sessions metafile.Sessions) uint64 {
	return generation ^ sessions.Last()
}

// ringPage wakes the readers that sleep on a page, if there are any.
func ringPage(page disk.Mapping) {
	_ = disk.Guard(func() error { // ignore a fault: sleeping readers have a timeout
		if b := pageBell(page); b.Awaited() {
			b.Ring()
		}
		return nil
	})
}

// showChangeIn increments the change counter of a cursors page, which makes readers scan the directory again.
func showChangeIn(page disk.Mapping) {
	_ = disk.Guard(func() error {
		atomic.AddUint64(pageWord(page, metafile.ChangesAt), 1)
		return nil
	})
	ringPage(page)
}
