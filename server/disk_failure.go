package server

import (
	"errors"
	"fmt"
	"syscall"

	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// errNodeDisk has the code of wire.ErrDiverged, for which clients already go to another node.
var errNodeDisk = disk.Sentinel("ledger: this node cannot read its disk; retry on another node", wire.ErrDiverged)

// readFailure makes a read's error retryable if the cause is the disk of this node of a cluster.
func (r *Registry) readFailure(err error) error {
	if r.o.Node != nil && (errors.Is(err, syscall.EIO) || errors.Is(err, stream.ErrFault)) {
		return fmt.Errorf("%w: %w", errNodeDisk, err)
	}
	return err
}
