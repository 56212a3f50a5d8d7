package sim

import (
	"slices"

	"example.com/ledger/internal/base/disk"
)

// WindowsFS is FS with the rule of Windows: a file that is open or mapped cannot be removed, renamed or replaced, and
// no directory above it can be renamed. The error is disk.ErrInUse, and nothing waits for the file to be closed.
// Entries have an ID, without which a stream keeps no catalogue.
func (d *Disk) WindowsFS() disk.FS { return windowsFS{fsys{d: d, windows: true}} }

type windowsFS struct{ fsys }

// InUse reports whether the file is open or mapped.
func (w windowsFS) InUse(path string) bool {
	w.d.mu.Lock()
	defer w.d.mu.Unlock()
	n, err := w.d.lookup(path)
	return err == nil && n.inUse()
}

// inUse reports whether n, which may be nil, or a file below it is open or mapped.
func (n *node) inUse() bool {
	if n == nil {
		return false
	}
	return n.opens > 0 || slices.ContainsFunc(n.names, func(e name) bool { return e.now.inUse() })
}
