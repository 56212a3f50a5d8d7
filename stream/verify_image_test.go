package stream

import (
	"context"
	"fmt"

	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/verify"
)

// verifyImage returns an error if verify finds a problem in a stream on a simulated disk.
func verifyImage(image *sim.Disk, dir string) error {
	r, err := verify.StreamOn(context.Background(), image.FS(), dir, nil)
	if err == nil && !r.OK {
		err = fmt.Errorf("verify finds %+v", r.Problems)
	}
	return err
}
