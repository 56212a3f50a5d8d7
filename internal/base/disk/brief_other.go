//go:build !linux || portable

package disk

// Other systems have no second kind of lock on a directory to mark a brief holder with.

func lockBriefly(dir string) (*dirLock, error) { return lockDir(dir) }

func heldBriefly(string) bool { return false }

// MarkServed does nothing: this system has no such mark.
func MarkServed(string) (unmark func()) { return func() {} }

// Served is always false on this system.
func Served(string) bool { return false }
