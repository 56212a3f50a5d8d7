package disk

import (
	"sync/atomic"
	"time"
)

// CheckLifetime is the longest time for which mapped bytes are trusted after they have matched their checksum.
const CheckLifetime = time.Minute

// Findings counts the corrupt files that verification has found in this process. It reaches the files that no list
// has: they compare it with its value at their last check.
var Findings atomic.Uint64
