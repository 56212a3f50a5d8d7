//go:build !linux || portable

package disk

func (f *osFile) startWriteback(_, _ int64) {}

func (f *osFile) stopReadingAhead() {}
