package segment

import (
	"errors"
	"io/fs"

	"example.com/ledger/internal/base/disk"
)

// Unchecked returns the file as if nothing but its header had been read: a column
// that is touched through it is checked again, from a mapping of its own. Evict
// that one when it isn't needed any more.
func (f *File) Unchecked() *File {
	return &File{fsys: f.fsys, path: f.path, s: f.s, h: f.h, raw: f.raw, size: f.size, torn: f.torn,
		listing: f.listing, listedAt: f.listedAt}
}

// CheckCut returns an error if a file that is acquired has lost its end to others since
// it was mapped. Beyond its last page a shorter file faults, but within that page it
// reads as zeros, which a column that was checked before would pass on as values.
// reader is a number for who asks: in a row it asks once, but 0 always asks. The error is a
// *CorruptError or ErrFault.
func (f *File) CheckCut(reader uint64) error {
	if reader != 0 && f.checkedBy.Load() == reader {
		return nil
	}
	var err error
	if f.h.Layout() == Rows {
		err = f.checkPathSize()
	} else if v := f.view.Load(); v != nil {
		err = disk.Guard(v.checkLastEntry)
	} else {
		err = errUnmapped
	}
	if err != nil {
		return in(f.path, f.h.First, f.h.End(), err)
	}
	if reader != 0 {
		f.checkedBy.Store(reader)
	}
	return nil
}

// checkLastEntry reads one byte of the footer: the last that is never zero, so a cut
// before it shows there. That costs no system call for each file and snapshot.
func (v *view) checkLastEntry() error {
	at := len(v.data) - columnEntry + offKind
	if v.data[at] == 0 {
		return short(int64(at), int64(len(v.data)))
	}
	return nil
}

// checkPathSize compares the size, as records end in any byte. A file that has been
// unlinked or replaced is still complete in its mapping.
func (f *File) checkPathSize() error {
	e, err := f.fsys.Stat(f.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !e.Regular || e.Size >= f.size: // a link says nothing of the file
		return nil
	}
	return short(e.Size, f.size)
}
