package disk

// InPlace reports whether what a file has is written over in its own blocks, so that this
// needs no room. It doesn't where blocks are copied on write, or may be shared with a copy
// of the file: btrfs, XFS, ZFS, APFS. Where that isn't known it is false on Linux and macOS,
// and true elsewhere.
func InPlace(f File) bool {
	if p, ok := f.(interface{ InPlace() bool }); ok {
		return p.InPlace()
	}
	return true
}
