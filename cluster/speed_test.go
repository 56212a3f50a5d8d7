package cluster

import (
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/stream"
)

// BenchmarkAppend measures appends to three nodes in one process, on loopback and one disk: what
// is shared here isn't on three machines, but for the network.
func BenchmarkAppend(b *testing.B) {
	for _, c := range []struct{ callers, records int }{{1, 1}, {64, 1}, {1, 1024}, {4, 1024}, {16, 1024}} {
		b.Run(fmt.Sprintf("callers=%d/records=%d", c.callers, c.records), func(b *testing.B) {
			nodes := speedNodes(b)
			n := nodes[0]
			recs := records(0, c.records)
			took := make([][]time.Duration, c.callers)
			b.SetBytes(int64(len(recs)))
			b.ResetTimer()
			var done sync.WaitGroup
			for i := range c.callers {
				done.Go(func() {
					for range b.N/c.callers + 1 {
						began := time.Now()
						if _, _, err := n.Append(b.Context(), "orders", recs); err != nil {
							b.Error(err)
							return
						}
						took[i] = append(took[i], time.Since(began))
					}
				})
			}
			done.Wait()
			b.StopTimer()
			all := slices.Concat(took...)
			slices.Sort(all)
			b.ReportMetric(float64(len(all)*c.records)/b.Elapsed().Seconds(), "records/s")
			b.ReportMetric(float64(all[len(all)/2].Microseconds()), "p50-µs")
			b.ReportMetric(float64(all[len(all)*99/100].Microseconds()), "p99-µs")
		})
	}
}

// speedNodes makes three nodes that all vote, the first one leading.
func speedNodes(b *testing.B) []*Node {
	b.Helper()
	var nodes []*Node
	for i := range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			b.Fatal(err)
		}
		var n *Node
		if o := (Options{Listener: l}); i == 0 {
			n, err = Create(b.TempDir(), o)
		} else {
			n, err = Join(b.Context(), b.TempDir(), JoinOptions{Members: []string{nodes[0].id.Address}}, o)
		}
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = n.Close() })
		nodes = append(nodes, n)
	}
	poll.Until(b, "all vote", func() bool { return len(nodes[0].members().Conf.Voters) == 3 })
	if err := nodes[0].Create(b.Context(), "orders", StreamOptions{Schema: orders, Capacity: stream.CapacityDefault}); err != nil {
		b.Fatal(err)
	}
	return nodes
}
