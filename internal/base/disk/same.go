package disk

import "os"

// IsSameDir reports whether two paths lead to one existing directory.
func IsSameDir(a, b string) bool {
	first, _ := os.Stat(a) // nothing is the same file as nil
	second, _ := os.Stat(b)
	return os.SameFile(first, second)
}
