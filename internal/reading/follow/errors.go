package follow

import (
	"example.com/ledger/internal/disk"
	"example.com/ledger/stream"
)

// ErrOtherCluster is client.ErrOtherCluster, for the readers that do not link the client.
var ErrOtherCluster = disk.Sentinel("ledger: the server belongs to a different cluster", stream.ErrStreamChanged)
