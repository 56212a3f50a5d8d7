package streamdir

import (
	"errors"
	"io/fs"

	"example.com/ledger/internal/base/disk"
)

// The errors that package stream shares with the packages below it. Package stream exports and describes each.
var (
	ErrNotFound     = disk.Sentinel("ledger: not found", fs.ErrNotExist)
	ErrExists       = errors.New("ledger: stream exists")
	ErrOption       = errors.New("ledger: bad option")
	ErrName         = errors.New("ledger: invalid stream name")
	ErrConsumerName = disk.Sentinel("ledger: invalid consumer name", ErrName)
	ErrConsumerBusy = errors.New("ledger: this consumer's name is in use")
	ErrDropped      = errors.New("ledger: dropped")
	ErrCompacted    = errors.New("ledger: compaction removed tombstones that this reader has not seen")
)
