//go:build unix && (!linux || portable)

package disk

import "os"

// duplicate returns nil: a mapping needs no open file here.
func duplicate(*os.File) (*os.File, error) { return nil, nil }
