//go:build unix

package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/replay"
	"example.com/ledger/store"
	"example.com/ledger/store/local"
)

type order struct {
	TS      int64
	ID      string `ledger:"id,char16"`
	Account string `ledger:"account,dict"`
	Qty     int64
}

// totals outputs each order with the sum of its account's quantities so far.
type totals struct {
	sums    map[string]int64
	applied int // since the snapshot
}

func (s *totals) Apply(in *order, out []order) []order {
	s.applied++
	s.sums[in.Account] += in.Qty
	return append(out, order{in.TS, in.ID, in.Account, s.sums[in.Account]})
}

func (s *totals) MarshalBinary() ([]byte, error) { return json.Marshal(s.sums) }
func (s *totals) UnmarshalBinary(b []byte) error { return json.Unmarshal(b, &s.sums) }

// The service was killed with 250 inputs and outputs, and snapshots at 100 and 200. Retention has dropped the first
// 100 inputs, so only a snapshot accounts for them.
func TestFrozenReplaySnapshots(t *testing.T) {
	for _, snapshot := range longtest.Short([]int{200}, []int{200, 100}) {
		t.Run(fmt.Sprint("from ", snapshot), func(t *testing.T) {
			p := unpack(t, "4aa0460-service")
			p.expect("dump data/orders --columns seq", lines("seq", 100, 250, strconv.Itoa))
			if snapshot == 100 {
				check(t, os.Remove(filepath.Join(p.dir, "snapshots", "00000000000000000200.snapshot")))
			}
			p.runService(snapshot, 250, 300)
			p.runService(300, 300, 310)
			p.expect("dump data/totals --columns seq,id,account,qty", lines("seq,id,account,qty", 0, 310,
				func(i int) string { return fmt.Sprintf("%d,ORDER-%d,A%d,%d", i, i, i%3, (1+i%3)*(1+i/3)) }))
			p.run("verify data/orders data/totals")
		})
	}
}

// runService appends the orders [from, to), and requires the service to start at the given snapshot.
func (p program) runService(snapshot, from, to int) {
	t, ctx := p.t, p.t.Context()
	db, err := local.Open(filepath.Join(p.dir, "data"), local.Options{})
	check(t, err)
	defer func() { check(t, db.Close()) }()
	in, err := store.Ensure[order](ctx, db, "orders", store.Config{})
	check(t, err)
	out, err := store.Ensure[order](ctx, db, "totals", store.Config{})
	check(t, err)
	var orders []order
	for i := from; i < to; i++ {
		orders = append(orders, order{int64(i), fmt.Sprint("ORDER-", i), fmt.Sprint("A", i%3), int64(1 + i%3)})
	}
	_, err = in.Append(ctx, orders)
	check(t, err)
	state := &totals{sums: map[string]int64{}}
	check(t, replay.Run(ctx, in, out, state, replay.Options{Dir: filepath.Join(p.dir, "snapshots"), Version: 3}))
	if start := to - state.applied; start != snapshot {
		t.Errorf("the service started at input %d, want %d", start, snapshot)
	}
}
