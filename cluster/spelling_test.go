package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/stream"
)

func skipIfCaseIsIgnored(t *testing.T) {
	if foldsCase := disk.IgnoresCase(disk.OS(), "spelling_test.go"); foldsCase {
		t.Skip("needs a file system that tells cases apart")
	}
}

// Only the third node ignores case. The leader refuses for it, also while it is down.
func TestNamesThatDifferInCase(t *testing.T) {
	t.Parallel()
	skipIfCaseIsIgnored(t)
	b := newBench(t, 2)
	b.ignoresCase = map[int]bool{2: true}
	b.join()
	b.await("three voters", func() bool {
		conf := b.leader().members().Conf
		return len(conf.Voters) == 3 && !conf.Joint()
	})
	b.stop(2)
	n := b.leader()
	b.ok(n.Create(b.ctx, "fills", smallOrders))
	b.ok(n.CreatePartitions(b.ctx, "quotes", smallOrders, 2, "n"))
	b.is(n.Create(b.ctx, "Fills", smallOrders), stream.ErrName)
	b.is(n.Create(b.ctx, "QUOTES", smallOrders), stream.ErrName)
	b.is(n.CreatePartitions(b.ctx, "FILLS", smallOrders, 2, "n"), stream.ErrName)
	b.is(n.Create(b.ctx, "fills", smallOrders), stream.ErrExists)

	b.ok(n.Consumer("fills", "risk").Hold(b.ctx, 10))
	b.is(n.Consumer("fills", "Risk").Commit(b.ctx, 0), stream.ErrConsumerName)
	_, err := n.Consumer("fills", "RISK").Position(b.ctx)
	b.is(err, stream.ErrConsumerName)
	b.ok(n.Consumer("fills", "risk").Commit(b.ctx, 0))

	var clients sync.WaitGroup
	errs := make([]error, 3)
	for i, name := range []string{"trades", "Trades", "TRADES"} {
		clients.Go(func() { errs[i] = n.Create(b.ctx, name, smallOrders) })
	}
	clients.Wait()
	created := slices.DeleteFunc(errs, func(err error) bool { return errors.Is(err, stream.ErrName) })
	b.equal(fmt.Sprint(created), "[<nil>]")
}

// A node that was down has the files of the old spelling, and gets the new one from a checkpoint.
func TestNameIsReusedInAnotherCase(t *testing.T) {
	t.Parallel()
	skipIfCaseIsIgnored(t)
	b := newBench(t, 2)
	b.ignoresCase = map[int]bool{2: true}
	b.join()
	b.ok(b.leader().Create(b.ctx, "fills", smallOrders))
	b.append("fills", 1, make([]byte, orders.Width()))
	b.ok(b.nodes[2].Barrier(b.ctx))
	b.stop(2)
	b.ok(b.leader().Remove(b.ctx, "fills"))
	b.ok(b.leader().Create(b.ctx, "Fills", smallOrders))
	const batches = 60
	for number := range uint64(batches) {
		b.append("Fills", number+1, make([]byte, 32*orders.Width()))
	}
	b.start(2)
	b.ok(b.nodes[2].Barrier(b.ctx))
	b.equal(len(b.values(b.nodes[2], "Fills")), 32*batches)
	names, err := streamsIn(b.fs(2), b.dirs[2])
	b.ok(err)
	b.equal(fmt.Sprint(names), "[Fills]")
}

func TestBothSpellingsWhereCaseCounts(t *testing.T) {
	t.Parallel()
	skipIfCaseIsIgnored(t)
	b := newBench(t, 1)
	n := b.leader()
	for _, name := range []string{"fills", "Fills"} {
		b.ok(n.Create(b.ctx, name, smallOrders))
		b.ok(n.Consumer("fills", name).Hold(b.ctx, 1))
	}
	b.ignoresCase = map[int]bool{1: true}
	b.addr = append(b.addr, "127.0.0.1:0")
	o := b.options(1)
	defer func() { _ = o.Listener.Close() }()
	_, err := joinOn(b.ctx, b.fs(1), t.TempDir(), JoinOptions{Members: b.addr[:1]}, o)
	b.is(err, ErrMember)
	b.equal(strings.Contains(err.Error(), "fills and Fills differ only in case"), true)
}
