package cli

import (
	"context"
	"sync"
	"time"

	"example.com/ledger/internal/remote/address"
	"example.com/ledger/internal/remote/protocol"
)

const releaseTimeout = 2 * time.Second

// releasesOf returns the release of each member that has responded, or now does at its advertised address. Only a node
// itself can tell, because in a rolling upgrade the leader is the last to run a release that could pass it on.
func releasesOf(ctx context.Context, at address.Servers, best *protocol.Cluster, heard []*protocol.Cluster,
) map[uint64]string {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	releases := make(map[uint64]string)
	note := func(views ...*protocol.Cluster) {
		for _, own := range views {
			if own != nil && own.ID == best.ID {
				releases[own.Node] = own.Release
			}
		}
	}
	note(heard...)
	note(best)
	asked := make([]*protocol.Cluster, len(best.Members))
	var asking sync.WaitGroup
	for i, m := range best.Members {
		if state, _ := best.State(m); state == "down" || m.Service == "" || releases[m.ID] != "" {
			continue
		}
		one := at
		one.Nodes = []string{m.Service}
		asking.Go(func() { asked[i], _ = clusterOfOne(ctx, one) }) // a failure leaves its release unknown
	}
	asking.Wait()
	note(asked...)
	return releases
}
