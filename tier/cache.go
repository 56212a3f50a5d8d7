package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
)

// What a cache keeps to unless it is told otherwise.
const (
	cacheBytes = 4 << 30
	// leaveFree is the room that a cache leaves on its disk: the journals may be there, too.
	leaveFree = 256 << 20
	// requestsTogether bounds the requests that read at the same time.
	requestsTogether = 64
)

const cachePrefix = "ledger-cache-"

// A Cache is a folder with the columns that were read from buckets. They are gone with it:
// nothing that a process didn't fetch and check itself is ever read. Readers may share one, and
// it may be used from any number of goroutines.
type Cache struct {
	fsys disk.FS
	dir  string
	max  int64
	lock interface{ Close() error }
	slot chan struct{}

	misses atomic.Uint64 // ranges that were fetched

	mu     sync.Mutex
	used   int64
	clock  uint64
	serial uint64
	files  map[*cachedFile]uint64 // when each was last used
}

// OpenCache makes a cache of at most bytes in a new folder of parent, "" for the system's
// folder of temporary files, and removes those that dead processes left there. 0 means 4 GiB.
// What is being read at the moment may go beyond it.
func OpenCache(parent string, bytes int64) (*Cache, error) {
	parent = cmp.Or(parent, os.TempDir())
	fsys := disk.OS()
	sweep(fsys, parent)
	dir, lock, err := lockedFolder(fsys, parent)
	if err != nil {
		return nil, fmt.Errorf("ledger: cache: %w", err)
	}
	return &Cache{fsys: fsys, dir: dir, max: cmp.Or(bytes, cacheBytes), lock: lock,
		slot: make(chan struct{}, fetchesTogether()), files: make(map[*cachedFile]uint64)}, nil
}

// lockedFolder makes and locks a cache's folder. Until it is locked, another process's sweep may take it.
func lockedFolder(fsys disk.FS, parent string) (dir string, lock io.Closer, err error) {
	for range 100 {
		if dir, err = os.MkdirTemp(parent, cachePrefix); err != nil {
			break
		}
		if lock, err = fsys.Lock(dir); err == nil {
			if _, err = fsys.Stat(dir); err == nil {
				break
			}
			_ = lock.Close()
		}
		if !errors.Is(err, disk.ErrLocked) && !errors.Is(err, os.ErrNotExist) {
			break
		}
	}
	return dir, lock, err
}

// sweep removes the caches in parent whose processes are dead: nobody holds their locks.
func sweep(fsys disk.FS, parent string) {
	entries, err := fsys.ReadDir(parent)
	if err != nil {
		return // MkdirTemp reports it
	}
	for _, e := range entries {
		if !e.Dir || !strings.HasPrefix(e.Name, cachePrefix) {
			continue
		}
		dir := filepath.Join(parent, e.Name)
		if lock, err := fsys.Lock(dir); err == nil {
			err := os.RemoveAll(dir) // under the lock, so that a new owner notices
			if _ = lock.Close(); err != nil {
				_ = os.RemoveAll(dir) // Windows keeps an open lock file; what stays is found the next time
			}
		}
	}
}

// Close removes the folder. All Readers must be closed, and all snapshots.
func (c *Cache) Close() error {
	return errors.Join(c.lock.Close(), os.RemoveAll(c.dir))
}

// Bytes returns how much is fetched and kept.
func (c *Cache) Bytes() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.used
}

// open makes the file that an object's bytes are fetched to, n bytes long, and maps it.
func (c *Cache) open(o *object, n int) (disk.Mapping, error) {
	c.mu.Lock()
	c.serial++
	path := filepath.Join(c.dir, fmt.Sprint(c.serial))
	c.mu.Unlock()
	f, err := c.fsys.Create(path)
	if errors.Is(err, os.ErrNotExist) { // not wrapped: a snapshot would take it for a dropped segment
		return nil, fmt.Errorf("ledger: the cache directory %s was removed; restart the process", c.dir)
	}
	if err != nil {
		return nil, err
	}
	tail := o.e.Footer
	if len(tail) == 0 {
		tail = []byte{0}
	}
	_, err = f.WriteAt(tail, o.e.Size-int64(len(tail)))
	if err == nil {
		_, err = f.WriteAt(o.e.Header, 0)
	}
	var m disk.Mapping
	if err == nil {
		m, err = f.Map(n, false)
	}
	if err = errors.Join(err, f.Close()); err != nil { // a mapping needs no descriptor
		if m != nil {
			_ = m.Unmap()
		}
		_ = c.fsys.Remove(path)
		return nil, err
	}
	out := &cachedFile{Mapping: m, c: c, o: o, content: o.e.content(), path: path}
	out.have = out.have.Add(0, uint64(len(o.e.Header))).Add(uint64(n-len(o.e.Footer)), uint64(n))
	out.ctx, out.cancel = context.WithCancel(o.r.ctx)
	c.touch(out)
	return out, nil
}

// touch notes that a file is used.
func (c *Cache) touch(f *cachedFile) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.clock++
	c.files[f] = c.clock
}

// reserve makes room for n bytes of f: the files that were used least recently go, those in
// use when they are released.
func (c *Cache) reserve(f *cachedFile, n int64) error {
	c.mu.Lock()
	if _, ok := c.files[f]; !ok {
		c.mu.Unlock()
		return context.Canceled // it was unmapped meanwhile
	}
	c.used += n
	f.bytes += n
	over := c.used - c.max
	if free, err := c.fsys.Free(c.dir); err == nil {
		over = max(over, n+leaveFree-free)
	}
	var old []*cachedFile
	if over > 0 {
		for x := range c.files {
			if x != f && x.bytes > 0 {
				old = append(old, x)
			}
		}
		slices.SortFunc(old, func(a, b *cachedFile) int { return cmp.Compare(c.files[a], c.files[b]) })
	}
	sizes := make([]int64, len(old))
	for i, x := range old {
		sizes[i] = x.bytes
	}
	c.mu.Unlock()
	for i, x := range old {
		if over <= 0 {
			break
		}
		x.o.r.evict(x.o.key)
		over -= sizes[i]
	}
	if free, err := c.fsys.Free(c.dir); err == nil && free < n+leaveFree {
		return fmt.Errorf("%w: a cache leaves %d MiB free in %s", disk.ErrNoSpace, leaveFree>>20, c.dir)
	}
	return nil
}

// unreserve gives back the room of a fetch that failed.
func (c *Cache) unreserve(f *cachedFile, n int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.files[f]; ok {
		c.used -= n
		f.bytes -= n
	}
}

// forget gives back what a file had.
func (c *Cache) forget(f *cachedFile) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.used -= f.bytes
	delete(c.files, f)
}
