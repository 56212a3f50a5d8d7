package segment

import "sync"

// mapsMax is how many files the process keeps mapped unless LimitMaps says
// otherwise. Linux allows 65,530 mappings, the runtime's and the journals' among
// them.
const mapsMax = 60_000

// What File.use says.
const (
	unused = iota
	used
	awaited // mapped to be read ahead, and not acquired since
)

// awaitedMax is how many mappings beyond the limit stay for the scan that asked for them ahead. With a low limit it
// would otherwise map each file twice. They take no memory before they are read.
const awaitedMax = 32

// farAwaitedMax is the same for files in a bucket. A scan asks for 256 of them ahead in each partition, and unmapping
// one discards what was fetched.
const farAwaitedMax = 4096

// maps is the list of all mapped files of the process, whatever their streams.
var maps = mapList{max: mapsMax}

// A mapList keeps the number of mappings down. When it grows above max, files
// that nobody holds are unmapped, those first that were not used since the hand
// last passed them: nearly the least recently used, without a lock on each use.
type mapList struct {
	mu    sync.Mutex
	files []*File // each knows its slot
	hand  int
	max   int
}

// LimitMaps sets how many sealed files the process keeps mapped when nobody
// uses them, over all its streams, and returns what it was. It is 60,000 at
// first. Files in use are never unmapped, and up to 32 stay that scans have asked for ahead, or 4,096 from a
// bucket, so there may be more. n < 1 means 1.
func LimitMaps(n int) (old int) {
	maps.mu.Lock()
	old, maps.max = maps.max, max(n, 1)
	over := len(maps.files) - maps.max
	maps.mu.Unlock()
	maps.evict(over, 2*(over+maps.count()))
	return old
}

// Maps returns how many sealed files are mapped now, over all streams.
func Maps() int { return maps.count() }

func (l *mapList) count() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.files)
}

// add enters a file that was mapped, and makes room for it.
func (l *mapList) add(f *File) {
	l.mu.Lock()
	f.slot = len(l.files)
	l.files = append(l.files, f)
	l.mu.Unlock()
	l.trim()
}

// trim unmaps unused files while there are more than the limit.
func (l *mapList) trim() {
	l.mu.Lock()
	over := len(l.files) - l.max
	l.mu.Unlock()
	const tries = 64 // where nearly all are in use, don't search long
	l.evict(over, tries)
}

// remove takes out a file that is being unmapped.
func (l *mapList) remove(f *File) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := len(l.files) - 1
	l.files[f.slot] = l.files[last]
	l.files[f.slot].slot = f.slot
	l.files[last] = nil
	l.files = l.files[:last]
}

// evict unmaps up to n files that nobody uses, and returns how many. It checks
// most at so many files, and twice at none but for a chance of each.
func (l *mapList) evict(n, tries int) (done int) {
	tries = min(tries, 2*l.count())
	for ; done < n && tries > 0; tries-- {
		f, crowded := l.next()
		if f == nil || !crowded && f.use.Load() == awaited {
			continue
		}
		if f.use.Swap(unused) == unused && f.evictIdle() {
			done++
		}
	}
	return done
}

// next moves the hand by one file. It also reports whether there is no room for awaited files.
func (l *mapList) next() (f *File, crowded bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.files) == 0 {
		return nil, false
	}
	l.hand = (l.hand + 1) % len(l.files)
	f, room := l.files[l.hand], awaitedMax
	if f.far {
		room = farAwaitedMax
	}
	return f, len(l.files)-l.max > room
}
