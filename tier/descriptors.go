package tier

import (
	"errors"
	"syscall"
	"time"
)

// descriptorPatience bounds the retries of a request for which the process has no descriptor. Other requests free
// theirs soon. If they don't, the cause is here, and waiting for the bucket would only hide it.
const descriptorPatience = 2 * time.Second

func outOfDescriptors(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// fetchesTogether returns how many ranges a cache fetches at once. Each takes a socket or a file, and most
// descriptors must remain for appends and clients.
func fetchesTogether() int {
	return int(min(requestsTogether, max(1, descriptorLimit()/16)))
}
