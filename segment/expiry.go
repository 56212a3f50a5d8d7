package segment

import (
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"example.com/ledger/internal/disk"
)

// A file can change under its mapping, so a check expires. It does so in two steps, each after half of
// disk.CheckLifetime. After the first, a read still trusts the column, and has it checked in the background: lookups
// in a busy file never wait. After the second, a read checks it as if it were the first. A step reads nothing, and
// a read never asks for the time.

// An expiry has the state of a File's checks, other than the fresh ones. Its sets have the bits of File.checked.
type expiry struct {
	aging    atomic.Uint64 // checks that the next step ends
	wanted   atomic.Uint64 // those of them that wait for renewal
	timed    atomic.Bool   // a step is scheduled
	findings uint64        // disk.Findings at the last mapping; guarded by File.mu
}

// trust notes that column c has just matched its checksum.
func (f *File) trust(c int) {
	f.checked.Or(checkedColumn(c))
	f.scheduleStep()
}

// trusted returns the columns that may be read without a check.
func (f *File) trusted() uint64 { return (f.checked.Load() | f.expiry.aging.Load()) &^ checkedFooter }

// dropChecks makes the next read of each column check it.
func (f *File) dropChecks() {
	f.checked.And(checkedFooter)
	f.expiry.aging.Store(0)
}

// scheduleStep gives each file its own timer, so that files do not expire together.
func (f *File) scheduleStep() {
	if f.expiry.timed.Swap(true) {
		return
	}
	file := weak.Make(f)
	time.AfterFunc(disk.CheckLifetime/2, func() {
		if f := file.Value(); f != nil {
			f.step()
		}
	})
}

func (f *File) step() {
	fresh := f.checked.Load() &^ checkedFooter
	f.expiry.aging.Store(fresh)
	f.expiry.aging.And(f.checked.And(^fresh)) // in this order, no read finds a gap, and no dropped check returns
	f.expiry.timed.Store(false)
	if f.trusted() != 0 {
		f.scheduleStep()
	}
}

// renewing keeps the checks in the background to one processor.
var renewing sync.Mutex

// useAging reports whether column c has an aging check, and has that renewed.
func (f *File) useAging(c int) bool {
	if f.expiry.aging.Load()&checkedColumn(c) == 0 {
		return false
	}
	if f.expiry.wanted.Or(checkedColumn(c)) == 0 {
		go f.renewWanted()
	}
	return true
}

func (f *File) renewWanted() {
	renewing.Lock()
	defer renewing.Unlock()
	columns := f.expiry.wanted.Swap(0) &^ f.checked.Load()
	if f.hold() {
		defer f.Release()
		f.renew(f.view.Load(), columns)
	}
}

// renew checks again those of some columns that are trusted. It leaves the error to the next read, which may
// also fetch a better copy.
func (f *File) renew(v *view, columns uint64) {
	for c := range v.n {
		if columns&f.trusted()&checkedColumn(c) == 0 {
			continue
		}
		if err := disk.Guard(func() error { return v.compare(c) }); err != nil {
			f.dropChecks()
			return
		}
		f.trust(c)
	}
}

// compare compares column c with its checksum, in any layout.
func (v *view) compare(c int) error {
	if v.geo.Layout == Rows {
		return v.checkRecords()
	}
	foot, err := v.f.loadFooter(v)
	if err != nil {
		return err
	}
	return v.checkValues(c, foot.Columns[c].CRC)
}

// Recheck makes the next reads of seg rely on no earlier check. Call it before records get a new checksum,
// a signature or an entry in an index.
func (internalAPI) Recheck(seg Segment) {
	if seg.v != nil && seg.lease.Err() == nil {
		seg.v.f.renew(seg.v, seg.v.allChecked())
	}
}

// CheckAgain ends the checks of all mapped files, and so of those below a root.
//
// Deprecated: Use Recheck.
func (internalAPI) CheckAgain(_ string) {
	dropChecksOf(func(*File) bool { return true })
}

// distrust ends the checks of a file that was found corrupt, for all its readers in this process. They may know it
// under any path, so its name alone decides.
func distrust(path string) {
	name := filepath.Base(path)
	dropChecksOf(func(f *File) bool { return filepath.Base(f.path) == name })
}

func dropChecksOf(isChosen func(*File) bool) {
	disk.Findings.Add(1)
	maps.mu.Lock()
	files := slices.Clone(maps.files)
	maps.mu.Unlock()
	for _, f := range files {
		if isChosen(f) {
			f.dropChecks()
		}
	}
}
