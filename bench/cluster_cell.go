//go:build !duckdb

package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"syscall"
	"time"

	"example.com/ledger/bench/internal/measure"
	"example.com/ledger/cluster"
	"example.com/ledger/shapes"
)

// What askGroup measures.
const (
	groupHandover = "planned handover: longest wait of an append"
	groupIdle     = "idle"
)

var groups = map[string]func(spec) (network, error){
	groupFloor: openFloorGroup, groupLedger: openLedgerGroup, groupNATS: openNATSGroup,
	groupEtcd: openEtcdGroup, groupRaft: openRaftGroup,
}

func init() {
	cells["cluster"] = func(s spec) (outcome, error) { return appendOver(groups[s.Engine], s) }
	cells["group"] = groupCell
	cells["meanwhile"] = meanwhileCell
}

// ledgerNodes makes three nodes that all vote, and a stream. The first one leads. Those that are given
// listen there.
func ledgerNodes(ctx context.Context, dir string, at ...net.Listener) ([]*cluster.Node, error) {
	var nodes []*cluster.Node
	for i := range 3 {
		var l net.Listener
		var err error
		if i < len(at) {
			l = at[i]
		} else if l, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			return nil, err
		}
		root, o := filepath.Join(dir, fmt.Sprint(i)), cluster.Options{Listener: l, Listen: l.Addr().String()}
		var n *cluster.Node
		if i == 0 {
			n, err = cluster.Create(root, o)
		} else {
			n, err = joinNode(ctx, root, nodes[0], o)
		}
		if err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
	voters := func() (n int) {
		for _, m := range nodes[0].Status().Members {
			if m.Voter {
				n++
			}
		}
		return n
	}
	if err := await(ctx, func() bool { return voters() == len(nodes) }); err != nil {
		return nil, err
	}
	return nodes, nodes[0].Create(ctx, "fills", cluster.StreamOptions{Schema: shapes.FillSchema()})
}

func joinNode(ctx context.Context, root string, first *cluster.Node, o cluster.Options) (*cluster.Node, error) {
	return cluster.Join(ctx, root, cluster.JoinOptions{Members: []string{first.Status().Members[0].Address}}, o)
}

// await looks every 10 ms whether something is so, until ctx ends.
func await(ctx context.Context, so func() bool) error {
	for !so() {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

func openLedgerGroup(s spec) (n network, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	nodes, err := ledgerNodes(ctx, s.Dir)
	if err != nil {
		return n, err
	}
	n.call = func(_ int, recs []byte) error {
		_, _, err := nodes[0].Append(context.Background(), "fills", recs)
		return err
	}
	n.close = func() error { return closeNodes(nodes) }
	return n, nil
}

func closeNodes(nodes []*cluster.Node) error {
	var errs []error
	for _, n := range nodes {
		errs = append(errs, n.Close())
	}
	return errors.Join(errs...)
}

// groupCell measures a group without load, and while its leadership is handed over.
func groupCell(s spec) (o outcome, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute+s.For)
	defer cancel()
	nodes, err := ledgerNodes(ctx, s.Dir)
	if err != nil {
		return o, err
	}
	defer func() { err = errors.Join(err, closeNodes(nodes)) }()
	if s.Engine == groupIdle {
		before := processorTime()
		time.Sleep(s.For) // what is measured is what the nodes do meanwhile
		return outcome{Figures: map[string]float64{
			"of a core, a node": (processorTime() - before).Seconds() / s.For.Seconds() / float64(len(nodes))}}, nil
	}
	return handovers(ctx, nodes, s.For)
}

func processorTime() time.Duration {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// handovers has the leadership go round while a caller appends at whoever leads, and returns how
// long each handover kept an append waiting.
func handovers(ctx context.Context, nodes []*cluster.Node, lasts time.Duration) (outcome, error) {
	h, recs := measure.NewHist(), make([]byte, shapes.FillSchema().Width())
	most := time.Duration(0)
	for at, end := 0, time.Now().Add(lasts); time.Now().Before(end); at = (at + 1) % len(nodes) {
		to := nodes[(at+1)%len(nodes)]
		if _, _, err := appendAnywhere(ctx, nodes, at, recs); err != nil {
			return outcome{}, err
		}
		handed := make(chan error, 1)
		go func() {
			err := nodes[at].Transfer(ctx, to.Status().Node)
			for errors.Is(err, cluster.ErrMember) && ctx.Err() == nil { // it has to catch up first
				err = nodes[at].Transfer(ctx, to.Status().Node)
			}
			handed <- err
		}()
		longest := time.Duration(0)
		for k, done := at, false; !done; {
			began := time.Now()
			var err error
			if k, _, err = appendAnywhere(ctx, nodes, k, recs); err != nil {
				return outcome{}, err
			}
			longest = max(longest, time.Since(began))
			select {
			case err := <-handed:
				if err != nil {
					return outcome{}, err
				}
				done = true
			default:
			}
		}
		h.Add(longest)
		most = max(most, longest)
	}
	o := figuresOf(h)
	o.Figures["most"] = float64(most)
	return o, nil
}

// appendAnywhere appends at node k, or at the one that leads, and returns which it was.
func appendAnywhere(ctx context.Context, nodes []*cluster.Node, k int, recs []byte) (int, uint64, error) {
	for {
		first, _, err := nodes[k].Append(ctx, "fills", recs)
		switch {
		case err == nil:
			return k, uint64(first), nil
		case errors.Is(err, cluster.ErrNotLeader), errors.Is(err, cluster.ErrUnknown), errors.Is(err, cluster.ErrClosed):
			k = (k + 1) % len(nodes)
		default:
			return k, 0, err
		}
		if ctx.Err() != nil {
			return k, 0, ctx.Err()
		}
	}
}
