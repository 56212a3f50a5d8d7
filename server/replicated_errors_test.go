package server

import (
	"errors"
	"fmt"
	"testing"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/stream"
)

func TestBusyClusterNamesItsOwnCause(t *testing.T) {
	cause := fmt.Errorf("%w: no quorum has confirmed the records to sign", cluster.ErrBusy)
	sent := protocol.NewError(fromCluster(cause))
	if !errors.Is(sent, stream.ErrBusy) || !sent.Retry || sent.Error() != cause.Error() {
		t.Errorf("a client gets %+v", *sent)
	}
}
