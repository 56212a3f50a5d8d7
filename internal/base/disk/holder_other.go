//go:build !linux || portable

package disk

// Holder returns the process that holds the lock of a directory: this system doesn't
// tell, so pid is 0.
func Holder(string) (pid int, program string) { return 0, "" }
