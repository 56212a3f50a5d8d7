package tier

import (
	"time"

	"example.com/ledger/internal/descriptors"
)

// descriptorPatience bounds the retries of a request for which the process has no descriptor or memory. Other
// requests free theirs soon. If they don't, the cause is here, and waiting for the bucket would only hide it.
const descriptorPatience = 2 * time.Second

// fetchesTogether returns how many ranges a cache fetches at once. Each takes a socket or a file.
func fetchesTogether() int { return min(requestsTogether, descriptors.Fetches()) }
