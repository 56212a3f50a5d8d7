//go:build !linux || portable

package disk

import (
	"os"
	"sync"
)

// Linux is false on other systems, and with the build tag portable.
const Linux = false

// Coherent is not known to hold here: see it for Linux.
const Coherent = false

// Elsewhere a sync of a file isn't known to cover what was stored into its
// mappings, so that the writable ones are remembered, and flushed before it.
var writableMaps struct {
	sync.Mutex
	m map[*osMapping]os.FileInfo
}

type mapTie struct {
	info os.FileInfo // of the mapped file; nil if it is mapped for reading
	own  *os.File    // kept open for the mapping's sake, or nil

	flushes sync.WaitGroup // under way; they begin only while the mapping is in writableMaps
}

// hold returns the description to map: one that stays open as long as the
// mapping, where the system asks for it.
func (t *mapTie) hold(f *os.File, writable bool) (*os.File, error) {
	if writable {
		var err error
		if t.info, err = f.Stat(); err != nil {
			return nil, err
		}
	}
	var err error
	if t.own, err = duplicate(f); err != nil || t.own == nil {
		return f, err
	}
	return t.own, nil
}

func (t *mapTie) enter(m *osMapping) {
	if t.info == nil {
		return
	}
	writableMaps.Lock()
	defer writableMaps.Unlock()
	if writableMaps.m == nil {
		writableMaps.m = make(map[*osMapping]os.FileInfo)
	}
	writableMaps.m[m] = t.info
}

// leave waits for a flush that is under way.
func (t *mapTie) leave(m *osMapping) {
	writableMaps.Lock()
	delete(writableMaps.m, m)
	writableMaps.Unlock()
	t.flushes.Wait()
}

func (t *mapTie) release() {
	if t.own != nil {
		_ = t.own.Close()
	}
}

// flushMaps hands what was stored into the mappings of f to the file.
func flushMaps(f *os.File) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	for _, m := range beginFlushes(info) {
		if err == nil {
			err = m.m.Flush()
		}
		m.tie.flushes.Done()
	}
	return err
}

// beginFlushes returns the writable mappings of a file. The flush runs without the lock, which all streams share.
func beginFlushes(file os.FileInfo) (found []*osMapping) {
	writableMaps.Lock()
	defer writableMaps.Unlock()
	for m, of := range writableMaps.m {
		if os.SameFile(file, of) {
			m.tie.flushes.Add(1)
			found = append(found, m)
		}
	}
	return found
}

// Sync is File.Sync: F_FULLFSYNC on macOS, FlushFileBuffers on Windows, fsync
// elsewhere.
func (f *osFile) Sync() error {
	f.counted()
	if err := flushMaps(f.f); err != nil {
		return Classify(err)
	}
	return Classify(f.f.Sync())
}

// DataSync is Sync: only Linux is trusted to do with less. As there, it fails with ErrUnlinked for a deleted file.
func (f *osFile) DataSync() error {
	if err := f.Sync(); err != nil {
		return err
	}
	if info, err := f.f.Stat(); err == nil && linksOf(info) == 0 {
		return &os.PathError{Op: "sync", Path: f.f.Name(), Err: ErrUnlinked}
	}
	return nil
}

func populate([]byte) {}
