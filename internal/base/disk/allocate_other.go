//go:build !linux || portable

package disk

func (*osFile) allocate(int64) {}
