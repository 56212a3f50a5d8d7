package segment

import (
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"example.com/ledger/internal/base/disk"
)

// A file can change on disk while it is mmapped, so a successful checksum check expires. A timer expires it in two
// steps, each after half of disk.CheckLifetime. After the first step the check is "aging": a read still trusts the
// column, but starts a new check in the background, so lookups in a busy file never wait. After the second step, a read
// verifies the column itself, as on first use. A step does no I/O, and a read never consults the clock.

// An expiry tracks which of a File's checksum verifications are about to expire ("aging"). Its bit sets have one bit
// per column, like File.checked, which holds the recent verifications.
type expiry struct {
	aging    atomic.Uint64 // columns whose checksum verification expires when the timer next fires
	wanted   atomic.Uint64 // aging columns that are queued for a background check
	timed    atomic.Bool   // the expiry timer is running
	findings uint64        // the process's corruption count (disk.Findings) at the last mmap; guarded by File.mu
}

// trust records that column c has just matched its checksum.
func (f *File) trust(c int) {
	f.checked.Or(checkedColumn(c))
	f.scheduleStep()
}

// trusted returns the bit set of the columns that may be read without verifying their checksums.
func (f *File) trusted() uint64 { return (f.checked.Load() | f.expiry.aging.Load()) &^ checkedFooter }

// dropChecks makes the next read of each column verify its checksum again.
func (f *File) dropChecks() {
	f.checked.And(checkedFooter)
	f.expiry.aging.Store(0)
}

// scheduleStep starts the timer that ages the file's checksum verifications, unless it is running. Each file has its
// own timer, so that the verifications of different files do not expire together.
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
	// Set aging before clearing checked, so that a concurrent read always finds a verified column in one of the two
	// sets. The inner And returns the old value of checked. The outer And uses that value to remove from aging any
	// column that a concurrent dropChecks has cleared since the Load.
	f.expiry.aging.And(f.checked.And(^fresh))
	f.expiry.timed.Store(false)
	if f.trusted() != 0 {
		f.scheduleStep()
	}
}

// renewing serializes the background checks, so that they use at most one CPU.
var renewing sync.Mutex

// useAging reports whether column c's checksum verification is about to expire. If so, it queues a background check.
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

// renew verifies the checksums of the given columns again, skipping those that are no longer trusted. On a mismatch it
// only marks the file as unverified: the next read then reports the error, or fetches an intact copy.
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

// compare verifies the checksum of column c. In the row layout it verifies the whole records.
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

// Recheck verifies the trusted columns of seg's file again, so that the next reads do not rely on an earlier check.
// Call it before computing a new checksum, a signature or an index entry from the records.
func (seg Segment) Recheck() {
	if seg.v != nil && seg.lease.Err() == nil {
		seg.v.f.renew(seg.v, seg.v.allChecked())
	}
}

// Distrust makes every reader in this process verify the checksums of a corrupt file again. Readers may have opened the
// file under different paths, so files are matched by base name.
func Distrust(path string) {
	name := filepath.Base(path)
	disk.Findings.Add(1)
	maps.mu.Lock()
	files := slices.Clone(maps.files)
	maps.mu.Unlock()
	for _, f := range files {
		if filepath.Base(f.path) == name {
			f.dropChecks()
		}
	}
}
