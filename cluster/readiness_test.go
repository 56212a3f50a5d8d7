package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestDivergedNodeIsNotReady(t *testing.T) {
	t.Parallel()
	b := newBenchWith(t, 1, nil, func(*Options) {})
	n := b.leader()
	if err := n.Create(b.ctx, "orders", StreamOptions{Schema: orders, Capacity: 64}); err != nil {
		t.Fatal(err)
	}
	number := uint64(0)
	b.check("orders", b.fill("orders", 0, &number, 20))
	e, err := n.current(b.ctx)
	if err = errors.Join(err, n.Ready(b.ctx)); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(b.dirs[0], "orders", "00000000000000000000.seg")
	b.await("the file is sealed", func() bool { _, err := os.Stat(path); return err == nil })
	rot(t, path) // no other node has a copy, so it stays
	e.health.add(damagedFile{1, 0}, differs)
	if err := n.Ready(b.ctx); !errors.Is(err, ErrDiverged) || !slices.Equal(n.Status().Diverged, []string{"orders"}) {
		t.Errorf("Ready returns %v, with %q diverged", err, n.Status().Diverged)
	}
	if err := n.ConfirmLeader(b.ctx); err != nil {
		t.Errorf("a diverged leader is not confirmed: %v", err)
	}
}
