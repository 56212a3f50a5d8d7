//go:build faultfs && linux

package faults

import (
	"context"
	"fmt"
	"sync"
	"time"

	"example.com/ledger/store"
)

// A feed is the producer and the consumer of one of a venue's streams, and the model of what it must hold.
type feed struct {
	v    *venue
	name string
	to   store.Typed[deal]

	mu       sync.Mutex
	batches  [][]store.Appended // the answer to each; nil if the outcome is unknown
	acks     int
	consumed map[uint64]bool // by ID
	ended    bool            // no batch follows
}

// A deal is a record in the first version of the schema. Its ID decides all its values.
type deal struct {
	Seq     uint64
	TS      int64
	ID      uint64
	Account uint32
	Sym     uint32
}

const (
	dealsEach = 32 // in a batch
	accounts  = 97
)

func dealOf(id uint64) deal { return deal{TS: int64(id), ID: id, Account: uint32(id % accounts)} }

// symbolOf is new for every fourth batch.
func symbolOf(id uint64) string { return fmt.Sprint("S", id/(4*dealsEach)) }

func (v *venue) newFeed(name string) *feed {
	v.t.Helper()
	f := &feed{v: v, name: name, consumed: make(map[uint64]bool)}
	v.eventually("a producer connects", func() error {
		c, err := v.connect(v.ctx, clientsAt[0], v.machines...)
		if err != nil {
			return err
		}
		v.t.Cleanup(func() { _ = c.Close() })
		s, err := c.Store().Open(v.ctx, name, store.OpenOptions{})
		if err != nil {
			return err
		}
		f.to, err = store.Bind[deal](s)
		return err
	})
	return f
}

// produce appends one batch after the other. It never sends one again: that is the client's job.
func (f *feed) produce() {
	for id := uint64(0); !f.v.stopping.Load(); id += dealsEach {
		excused := f.v.mayFail.Load()
		answer, err := f.send(id)
		f.mu.Lock()
		if err == nil {
			f.acks++
		}
		f.batches = append(f.batches, answer)
		f.mu.Unlock()
		if err != nil && f.v.ctx.Err() == nil {
			f.v.heard(f.name, err)
			f.v.t.Logf("%s, batch %d: %v", f.name, id/dealsEach, err)
			if !excused && !f.v.mayFail.Load() {
				f.v.t.Errorf("seed %d: an append to %s failed, although it needs nothing that is faulty", *seed, f.name)
				break
			}
		}
		time.Sleep(40 * time.Millisecond)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.ended = true
}

func (f *feed) send(first uint64) ([]store.Appended, error) {
	codes, err := f.to.Stream().Intern(f.v.ctx, "sym", symbolOf(first))
	if err != nil {
		return nil, err
	}
	deals := make([]deal, dealsEach)
	for i := range deals {
		deals[i] = dealOf(first + uint64(i))
		deals[i].Sym = uint32(codes[0])
	}
	answer, err := f.to.Append(f.v.ctx, deals)
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// consume runs a named consumer, and starts it again after an error, as a service would.
func (f *feed) consume() {
	for f.v.ctx.Err() == nil {
		err := f.session(f.v.ctx)
		if err != nil && f.v.ctx.Err() == nil {
			f.v.heard("the consumer of "+f.name, err)
			f.v.t.Logf("the consumer of %s starts again: %v", f.name, err)
			time.Sleep(500 * time.Millisecond)
		}
	}
}

func (f *feed) session(ctx context.Context) error {
	c, err := f.v.connect(ctx, clientsAt[1], f.v.machines...)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	s, err := c.Store().Open(ctx, f.name, store.OpenOptions{})
	if err != nil {
		return err
	}
	from, err := store.Bind[deal](s)
	if err != nil {
		return err
	}
	for deals, err := range from.Consume(ctx, "risk", store.ConsumeOptions{}) {
		if err != nil {
			return err
		}
		f.receive(deals)
	}
	return nil
}

func (f *feed) receive(deals []deal) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, d := range deals {
		want := dealOf(d.ID)
		if d.TS != want.TS || d.Account != want.Account {
			f.v.t.Errorf("seed %d: the consumer of %s got %+v", *seed, f.name, d)
		}
		f.consumed[d.ID] = true
	}
}

// acknowledged counts batches.
func (f *feed) acknowledged() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.acks
}

// answered fails until the producer has ended.
func (f *feed) answered() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.ended {
		return fmt.Errorf("batch %d of %s has no answer", len(f.batches), f.name)
	}
	return nil
}

// delivered fails until the consumer has got every acknowledged record.
func (f *feed) delivered() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	for id := range uint64(len(f.batches) * dealsEach) {
		if f.batches[id/dealsEach] != nil && !f.consumed[id] {
			return fmt.Errorf("the consumer of %s lacks the record with the ID %d", f.name, id)
		}
	}
	return nil
}
