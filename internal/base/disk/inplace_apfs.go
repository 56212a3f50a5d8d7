//go:build darwin || portable

package disk

// InPlace is false: APFS shares blocks with clones and snapshots.
func (f *osFile) InPlace() bool { return false }
