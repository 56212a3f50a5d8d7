// Package uploads measures a cluster's append throughput while its leader uploads, as a share of the
// throughput without uploads, in alternating turns:
//
//	go test ./uploads -run - -bench . -benchtime 7x
package uploads

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/ledger/bench/internal/source"
	"example.com/ledger/cluster"
	"example.com/ledger/shapes"
	"example.com/ledger/tier"
)

const (
	turn    = 5 * time.Second // the leader's interval between uploads
	backlog = 4 << 20         // records
)

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// start returns the leader of three nodes. Its long election timeout outlasts stalls of the shared disk.
func start(b *testing.B) *cluster.Node {
	var leader *cluster.Node
	for i := range 3 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		check(b, err)
		root := filepath.Join(b.TempDir(), "node")
		o := cluster.Options{Listener: l, ElectionTimeout: 2 * time.Second, Tier: tier.ServeCluster(tier.Options{})}
		var n *cluster.Node
		if i == 0 {
			n, err = cluster.Create(root, o)
			leader = n
		} else {
			j := cluster.JoinOptions{Members: []string{leader.Status().Members[0].Address}}
			n, err = cluster.Join(b.Context(), root, j, o)
		}
		check(b, err)
		b.Cleanup(func() { check(b, n.Close()) })
	}
	for range 3000 {
		if !slices.ContainsFunc(leader.Status().Members, func(m cluster.MemberStatus) bool { return !m.Voter }) {
			return leader
		}
		time.Sleep(10 * time.Millisecond)
	}
	b.Fatal("the nodes do not all vote")
	return nil
}

type load struct{ callers, batch int }

// rate appends to a stream for as long as work runs, and returns the records per second.
func (l load) rate(b *testing.B, n *cluster.Node, name string, work func() error) float64 {
	var (
		records atomic.Int64
		done    atomic.Bool
		callers sync.WaitGroup
	)
	began := time.Now()
	for range l.callers {
		callers.Go(func() {
			for ring := source.NewRing(l.batch); !done.Load(); records.Add(int64(l.batch)) {
				if _, _, err := n.Append(context.Background(), name, ring.Next(l.batch)); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	err := work()
	done.Store(true)
	callers.Wait()
	check(b, err)
	return float64(records.Load()) / time.Since(began).Seconds()
}

func lasting(d time.Duration) func() error {
	return func() error {
		time.Sleep(d)
		return nil
	}
}

func create(b *testing.B, n *cluster.Node, name string) {
	check(b, n.Create(b.Context(), name, cluster.StreamOptions{Schema: shapes.FillSchema()}))
}

func eachLoad(b *testing.B, ratio func(*testing.B, *cluster.Node, load, func() string) func() float64) {
	for _, l := range []load{{1, 1}, {64, 1}, {1, 1024}, {16, 1024}} {
		b.Run(fmt.Sprintf("callers=%d,batch=%d", l.callers, l.batch), func(b *testing.B) {
			next := ratio(b, start(b), l, newSink(b))
			var ratios []float64
			for b.Loop() {
				ratios = append(ratios, next())
			}
			slices.Sort(ratios)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(ratios[len(ratios)/2], "ratio")
			b.ReportMetric(ratios[0], "lowest")
			b.ReportMetric(ratios[len(ratios)-1], "highest")
		})
	}
}

// BenchmarkSteady appends to a stream whose segments are uploaded as they are sealed. The turn ends
// when the bucket has them all.
func BenchmarkSteady(b *testing.B) {
	eachLoad(b, func(b *testing.B, n *cluster.Node, l load, newBucket func() string) func() float64 {
		ctx, round := b.Context(), 0
		measure := func(tiered bool) float64 {
			create(b, n, "fills")
			defer func() { check(b, n.Remove(ctx, "fills")) }()
			if !tiered {
				return l.rate(b, n, "fills", lasting(turn))
			}
			check(b, setTier(ctx, n, "fills", newBucket()))
			return l.rate(b, n, "fills", func() error {
				time.Sleep(turn)
				_, err := n.Tier(ctx, "fills", cluster.TierRequest{Action: cluster.UploadTier})
				return err
			})
		}
		return func() float64 {
			if round++; round%2 == 0 {
				return measure(true) / measure(false)
			}
			without := measure(false)
			return measure(true) / without
		}
	})
}

// BenchmarkBacklog appends while another stream's backlog is uploaded at the default pace.
func BenchmarkBacklog(b *testing.B) {
	eachLoad(b, func(b *testing.B, n *cluster.Node, l load, newBucket func() string) func() float64 {
		ctx, ring := b.Context(), source.NewRing(1024)
		create(b, n, "old")
		for range backlog / 1024 {
			_, _, err := n.Append(ctx, "old", ring.Next(1024))
			check(b, err)
		}
		upload := func() error {
			if err := setTier(ctx, n, "old", newBucket()); err != nil {
				return err
			}
			_, err := n.Tier(ctx, "old", cluster.TierRequest{Action: cluster.UploadTier})
			return err
		}
		check(b, upload())
		return func() float64 {
			create(b, n, "fills")
			defer func() { check(b, n.Remove(ctx, "fills")) }()
			before := l.rate(b, n, "fills", lasting(turn/2))
			began, sent := time.Now(), n.TierStats("old").Uploaded
			during := l.rate(b, n, "fills", upload)
			sent = n.TierStats("old").Uploaded - sent
			b.ReportMetric(float64(sent)/1e6/time.Since(began).Seconds(), "MB/s-uploaded")
			return during / ((before + l.rate(b, n, "fills", lasting(turn/2))) / 2)
		}
	})
}

func setTier(ctx context.Context, n *cluster.Node, name, settings string) error {
	_, err := n.Tier(ctx, name, cluster.TierRequest{Action: cluster.SetTier, Settings: settings})
	return err
}
