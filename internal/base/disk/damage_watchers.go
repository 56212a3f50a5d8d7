package disk

import (
	"path/filepath"
	"sync"
)

// watchers hear of files that can't be read or fail their checks, whoever reads them in this
// process: package cluster fetches them from another node.
var watchers struct {
	mu sync.RWMutex
	by map[*func(path string)]string // the roots of their streams
}

// WatchDamage has f called with the path of each damaged file of the streams in root, by the
// goroutine that reads it, until stop is called.
func WatchDamage(root string, f func(path string)) (stop func()) {
	watchers.mu.Lock()
	defer watchers.mu.Unlock()
	if watchers.by == nil {
		watchers.by = make(map[*func(string)]string)
	}
	watchers.by[&f] = absolute(root)
	return func() {
		watchers.mu.Lock()
		defer watchers.mu.Unlock()
		delete(watchers.by, &f)
	}
}

// ReportDamage tells the watchers of the file at path.
func ReportDamage(path string) {
	watchers.mu.RLock()
	defer watchers.mu.RUnlock()
	if len(watchers.by) == 0 {
		return
	}
	root := filepath.Dir(filepath.Dir(absolute(path))) // the directory of the file's stream and its neighbours
	for tell, of := range watchers.by {
		if of == root {
			(*tell)(path)
		}
	}
}

func absolute(path string) string {
	if a, err := filepath.Abs(path); err == nil {
		return a
	}
	return filepath.Clean(path)
}
