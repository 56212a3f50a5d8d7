//go:build !unix

package descriptors

import "math"

// limit is none: Windows allows millions of handles.
func limit() int { return math.MaxInt32 }
