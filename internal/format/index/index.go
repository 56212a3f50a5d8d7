package index

import (
	"cmp"
	"errors"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"example.com/ledger/internal/base/disk"
)

// A Place is a stream's directory.
type Place struct {
	FS     disk.FS
	Dir    string
	Stream [16]byte

	Awaited bool // a caller waits for the runs that are built, so that is not paced
}

func (p Place) folder() string { return filepath.Join(p.Dir, Folder) }

// A listing is the content of the folder.
type listing struct {
	runs     []*run   // in order, without overlap
	unusable []string // the names of files
	leftover []string // of interrupted work
}

// list reads the folder. It reuses the known runs whose files are unchanged.
func (p Place) list(known []*run) (l listing) {
	entries, _ := p.FS.ReadDir(p.folder()) // without runs, everything is scanned
	byFile := make(map[disk.Entry]*run, len(known))
	for _, r := range known {
		byFile[r.file] = r
	}
	var all []*run
	for _, e := range entries {
		if strings.HasSuffix(e.Name, disk.TempSuffix) {
			l.leftover = append(l.leftover, e.Name)
		}
		if !e.Regular || !strings.HasSuffix(e.Name, runSuffix) {
			continue
		}
		r, err := p.reopen(e, byFile[e])
		if err == nil {
			all = append(all, r)
		} else if errors.Is(err, ErrUnusable) {
			l.unusable = append(l.unusable, e.Name)
		}
	}
	slices.SortFunc(all, func(a, b *run) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(b.End, a.End))
	})
	end := uint64(0)
	for _, r := range all {
		if r.First < end { // an input of a merge
			l.leftover = append(l.leftover, r.file.Name)
			continue
		}
		l.runs = append(l.runs, r)
		end = r.End
	}
	return l
}

// reopen returns known, which may be nil, if it is still the run in a file.
func (p Place) reopen(file disk.Entry, known *run) (*run, error) {
	if known != nil && file.ID != 0 {
		return known, nil
	}
	r, err := openRun(p.FS, p.folder(), file, p.Stream)
	if err == nil && known != nil && known.head == r.head && !known.damaged.Load() {
		return known, nil
	}
	return r, err
}

// listEvery is how soon a process notices the runs that another one has written. An old listing costs only time.
const listEvery = time.Second

// A Cache keeps the runs of one stream between lookups. The zero value is ready, and safe for concurrent use.
type Cache struct {
	mu     sync.Mutex
	runs   []*run
	listed time.Time
	closed bool
}

// View returns the index as it applies to the segments of a source.
func (c *Cache) View(p Place, source Source) View {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.listed.IsZero() || time.Since(c.listed) > listEvery {
		c.refreshLocked(p)
	}
	return View{cache: c, runs: c.runs, source: source}
}

// Expire makes the next View list the folder again.
func (c *Cache) Expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.listed = time.Time{}
}

func (c *Cache) refresh(p Place) listing {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.refreshLocked(p)
}

func (c *Cache) refreshLocked(p Place) listing {
	l := p.list(c.runs)
	for _, r := range c.runs {
		if runAt(l.runs, r.First) != r {
			r.release()
		}
	}
	c.runs, c.listed = l.runs, time.Now()
	if c.closed {
		c.releaseLocked()
	}
	return l
}

// Close ends the mappings. Later lookups work without any.
func (c *Cache) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	c.releaseLocked()
}

func (c *Cache) releaseLocked() {
	for _, r := range c.runs {
		r.release()
	}
}

// runsAfter returns the runs that end after seq.
func runsAfter(runs []*run, seq uint64) []*run {
	return runs[sort.Search(len(runs), func(i int) bool { return runs[i].End > seq }):]
}

// runAt returns the run whose range has seq, or nil.
func runAt(runs []*run, seq uint64) *run {
	if rest := runsAfter(runs, seq); len(rest) > 0 && rest[0].First <= seq {
		return rest[0]
	}
	return nil
}
