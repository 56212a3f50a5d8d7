package partition

import (
	"fmt"

	"example.com/ledger/stream"
)

// A Remote gives each partition its own tiered segments; tier.NewRemote returns one. Options for
// several partitions refuse any other stream.Remote with stream.ErrOption.
type Remote interface {
	stream.Remote
	// For returns the Remote of the partition in dir.
	For(dir string) stream.Remote
}

// remoteFor returns the Remote of the partition in dir, which is one of n.
func remoteFor(r stream.Remote, dir string, n int) (stream.Remote, error) {
	if set, ok := r.(Remote); ok {
		return set.For(dir), nil
	}
	if r != nil && n > 1 {
		return nil, fmt.Errorf("%w: the Remote of one stream cannot serve %d partitions; use tier.NewRemote",
			stream.ErrOption, n)
	}
	return r, nil
}
