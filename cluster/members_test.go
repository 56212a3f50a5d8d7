package cluster

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/ports"
	"example.com/ledger/stream"
)

// TestJoinWithStreams: a directory that has streams is no new node's. They would be in the way of the
// cluster's, and the node would end when it votes already.
func TestJoinWithStreams(t *testing.T) {
	t.Parallel()
	b := newBench(t, 1)
	dir := filepath.Join(t.TempDir(), "node")
	s, err := stream.Create(filepath.Join(dir, "orders"), stream.Options{Schema: orders})
	if err == nil {
		err = s.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	b.addr = append(b.addr, "127.0.0.1:0")
	n, err := Join(b.ctx, dir, JoinOptions{Members: b.addr[:1]}, b.options(1))
	if !errors.Is(err, ErrExists) {
		t.Errorf("a directory with a stream: %v", err)
	}
	if err == nil {
		_ = n.Close()
	}
}

// TestJoinAgain: a node joined, and never heard that it had; its directory is gone. Another try takes its
// place. So does one at the address of a node that votes and has lost its disk, but not while that is up.
func TestJoinAgain(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	b := newBench(t, 3)
	i := b.standByGhost()
	join := func(i int) (err error) {
		b.dirs[i] = filepath.Join(b.root, fmt.Sprint("again", i))
		b.nodes[i], err = joinOn(b.ctx, b.fs(i), b.dirs[i], JoinOptions{Members: []string{b.addr[0], b.addr[2]}}, b.options(i))
		return err
	}
	if err := join(i); err != nil {
		t.Fatal(err)
	}
	b.awaitVoters(1, 2, 3, 5)
	if got := b.leader().Status().Members; len(got) != 4 {
		t.Errorf("%+v are members: one never came", got)
	}
	_, err := askToJoin(b.ctx, JoinOptions{Members: b.addr}, identity{Address: b.addr[1], Token: randomID()}, b.o)
	if !errors.Is(err, ErrMember) {
		t.Errorf("a node joins at the address of one that is up: %v", err)
	}
	b.stop(1)
	if err := join(1); err != nil {
		t.Fatal(err)
	}
	b.awaitVoters(1, 3, 5, 6)
}

// standByGhost adds a member that never comes, and returns the place of one that is to take its own.
func (b *bench) standByGhost() int {
	b.t.Helper()
	address := ports.Reserve(b.t)
	b.addr, b.dirs, b.nodes = append(b.addr, address), append(b.dirs, ""), append(b.nodes, nil)
	ghost := identity{Address: address, Token: randomID()}
	if _, err := askToJoin(b.ctx, JoinOptions{Members: b.addr[:1]}, ghost, b.o); err != nil {
		b.t.Fatal(err)
	}
	return len(b.nodes) - 1
}

func (b *bench) awaitVoters(want ...uint64) {
	b.t.Helper()
	b.await(fmt.Sprint(want, " vote"), func() bool {
		c := b.leader().members().Conf
		return !c.Joint() && slices.Equal(slices.Sorted(slices.Values(c.Voters)), want)
	})
}
