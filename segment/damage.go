package segment

import (
	"path/filepath"
	"slices"
	"sync"
)

// watchers hear of files that can't be read or fail their checks, whoever reads them in this
// process: package cluster fetches them from another node.
var watchers struct {
	mu sync.RWMutex
	by map[*func(path string)]string // the roots of their streams
}

// watchDamage has f called with the path of each damaged file of the streams in root, by the
// goroutine that reads it, until stop is called.
func watchDamage(root string, f func(path string)) (stop func()) {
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

// damaged tells the watchers of a file.
func (f *File) damaged() {
	watchers.mu.RLock()
	defer watchers.mu.RUnlock()
	if len(watchers.by) == 0 {
		return
	}
	root := f.root()
	for tell, of := range watchers.by {
		if of == root {
			(*tell)(f.path)
		}
	}
}

// watched reports whether somebody wants to hear of the file.
func (f *File) watched() bool {
	watchers.mu.RLock()
	defer watchers.mu.RUnlock()
	if len(watchers.by) == 0 {
		return false
	}
	root := f.root()
	for _, of := range watchers.by {
		if of == root {
			return true
		}
	}
	return false
}

// root is the directory of the file's stream and its neighbours.
func (f *File) root() string { return filepath.Dir(filepath.Dir(absolute(f.path))) }

// checkAgain has the columns of all files of the streams in root compared with their checksums again when
// they are next touched. Those that aren't mapped are when they are, if root is watched.
func checkAgain(root string) {
	maps.mu.Lock()
	files := slices.Clone(maps.files)
	maps.mu.Unlock()
	root = absolute(root)
	for _, f := range files {
		if f.root() == root {
			f.checked.And(checkedFooter)
		}
	}
}

func absolute(path string) string {
	if a, err := filepath.Abs(path); err == nil {
		return a
	}
	return filepath.Clean(path)
}
