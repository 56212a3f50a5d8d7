package server

import (
	"errors"
	"fmt"
	"syscall"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/errno"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// errNodeDisk has the code of wire.ErrDiverged, for which clients already go to another node.
var errNodeDisk = disk.Sentinel("ledger: this node cannot read its disk; retry on another node", wire.ErrDiverged)

func (clustered) readFailure(err error) error {
	if errno.Is(err, syscall.EIO) || errors.Is(err, stream.ErrFault) {
		return fmt.Errorf("%w: %w", errNodeDisk, err)
	}
	return err
}

func (clustered) elsewhere(err error) error {
	if disk.Exhausted(err) {
		return fmt.Errorf("%w: %w", wire.ErrStale, err)
	}
	return err
}
