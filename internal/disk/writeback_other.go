//go:build !linux

package disk

func (f *osFile) startWriteback(_, _ int64) {}
