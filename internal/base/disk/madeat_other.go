//go:build !linux && !darwin

package disk

import "io/fs"

// madeAt is when the file was made; 0, as it isn't known here.
func (f *osFile) madeAt(fs.FileInfo) int64 { return 0 }
