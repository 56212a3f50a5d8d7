package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"

	"example.com/ledger/partition"
	"example.com/ledger/shapes"
	"example.com/ledger/stream"
)

// An audit reads what the desk writes, while it does: orders are numbered without a gap,
// and each has exactly one fill, in order within its partition.
type audit struct {
	dir string

	mu      sync.Mutex
	more    *sync.Cond
	ended   bool
	orders  uint64           // read, which is the number of the last one
	fills   uint64           // that had their order
	waiting [][]shapes.Order // of each partition: orders without a fill
	net     map[uint16]int64 // what the exposure must be
}

func newAudit(dir string) *audit {
	a := &audit{dir: dir, net: make(map[uint16]int64)}
	a.more = sync.NewCond(&a.mu)
	return a
}

// run reads until ctx ends, or something is wrong.
func (a *audit) run(ctx context.Context) error {
	fills, err := await(ctx, func() (*partition.Reader, error) { return partition.OpenReader(fillsDir(a.dir)) })
	if err != nil {
		return err
	}
	defer fills.Close()
	orders, err := await(ctx, func() (*stream.Reader, error) { return stream.OpenReader(ordersDir(a.dir)) })
	if err != nil {
		return err
	}
	defer orders.Close()
	a.waiting = make([][]shapes.Order, fills.Len())
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(ctx, a.end)()
	both := make(chan error, 2)
	go func() { both <- a.readOrders(ctx, orders) }()
	go func() { both <- a.readFills(ctx, fills) }()
	err = <-both
	cancel()
	if second := <-both; errors.Is(err, context.Canceled) {
		err = second
	}
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

func (a *audit) end() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.ended = true
	a.more.Broadcast()
}

func (a *audit) readOrders(ctx context.Context, r *stream.Reader) error {
	var list []shapes.Order
	for b, err := range r.Consume(ctx, "audit", stream.ConsumeOptions{}) {
		if isRewind(err) {
			continue
		}
		if err == nil {
			list, err = stream.Records(list[:0], b)
		}
		if err != nil {
			return fmt.Errorf("orders: %w", err)
		}
		a.mu.Lock()
		for _, o := range list {
			if a.orders++; uint64(o.Order) != a.orders {
				a.mu.Unlock()
				return fmt.Errorf("orders: record %d is order %d, not %d", o.Seq, o.Order, a.orders)
			}
			p := partition.Of(uint64(o.Sym), len(a.waiting))
			a.waiting[p] = append(a.waiting[p], o)
		}
		a.more.Broadcast()
		a.mu.Unlock()
	}
	return nil
}

func (a *audit) readFills(ctx context.Context, r *partition.Reader) error {
	for e, err := range r.Consume(ctx, "audit", partition.ConsumeOptions{}) {
		if isRewind(err) {
			continue
		}
		var f shapes.Fill
		if err == nil {
			f, err = stream.RecordOf[shapes.Fill](r.Schema(), e.Record)
		}
		if err != nil {
			return fmt.Errorf("fills: %w", err)
		}
		if err := a.match(e.ID, f); err != nil {
			return err
		}
	}
	return nil
}

// match compares a fill with the order that is the next one in its partition.
func (a *audit) match(id partition.ID, f shapes.Fill) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(a.waiting[id.Partition]) == 0 { // the orders are read alongside
		if a.ended {
			return context.Canceled
		}
		a.more.Wait()
	}
	o := a.waiting[id.Partition][0]
	a.waiting[id.Partition] = a.waiting[id.Partition][1:]
	if f.Taker != o.Order || f.Sym != o.Sym || f.Side != o.Side || f.Px != o.Px || f.Qty != o.Qty {
		return fmt.Errorf("fills: %v is of order %d, and the next one there is %d", id, f.Taker, o.Order)
	}
	a.fills++
	a.net[f.Sym] += held(f)
	return nil
}

// complete reports whether all orders up to that one, at least, have their fills.
func (a *audit) complete(last uint64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.orders >= last && a.fills == a.orders
}

// compare checks what the risk program has: the exposure after just those fills that it
// has read. All programs have ended.
func (a *audit) compare() error {
	has, err := loadExposures(filepath.Join(a.dir, "risk.json"))
	if err != nil {
		return err
	}
	r, err := partition.OpenReader(fillsDir(a.dir))
	if err != nil {
		return err
	}
	defer r.Close()
	snap, err := r.Snapshot()
	if err != nil {
		return err
	}
	defer snap.Close()
	var fills []shapes.Fill
	for i, at := range has.At { // what it hasn't read yet
		for b, err := range snap[i].Range(at.Seq, snap[i].End()) {
			if err == nil {
				fills, err = stream.Records(fills[:0], b)
			}
			if err != nil {
				return err
			}
			for _, f := range fills {
				has.Net[f.Sym] += held(f)
			}
		}
	}
	for sym, want := range a.net {
		if has.Net[sym] != want {
			return fmt.Errorf("risk: it has %d of symbol %d, and the fills make %d", has.Net[sym], sym, want)
		}
	}
	return nil
}
