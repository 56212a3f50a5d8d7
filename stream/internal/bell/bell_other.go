//go:build !linux || portable

package bell

import (
	"errors"
	"time"
)

// Supported reports whether this system can sleep on shared memory.
const Supported = false

// Sleep is not supported.
func (b *Bell) Sleep(uint32, time.Duration) error { return errors.ErrUnsupported }

func wake(*uint32) {}
