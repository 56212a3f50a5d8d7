package server

import (
	"cmp"
	"context"
	"sync"
	"time"

	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/partition"
	"example.com/ledger/report"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// This file makes a handle's first read wait for the appends that the server has received. Their client may have been
// killed, and its successor must read them before it appends.

// arrivals counts the appends to a stream or set that have no outcome yet. The zero value is ready.
type arrivals struct {
	mu     sync.Mutex
	newest *sync.WaitGroup // has those since the last wait, and ends after all earlier ones
}

// add counts an append until the caller calls Done on the result.
func (a *arrivals) add() *sync.WaitGroup {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.newest == nil {
		a.newest = new(sync.WaitGroup)
	}
	a.newest.Add(1)
	return a.newest
}

// wait returns when all appends so far have an outcome. Later ones do not delay it.
func (a *arrivals) wait(ctx context.Context) error {
	later := new(sync.WaitGroup)
	later.Add(1)
	a.mu.Lock()
	earlier := cmp.Or(a.newest, new(sync.WaitGroup))
	a.newest = later
	a.mu.Unlock()
	ended := make(chan struct{})
	go func() {
		earlier.Wait()
		later.Done()
		close(ended)
	}()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// settlePatience bounds the wait, so that a disk that is hung or full stops no read.
const settlePatience = 5 * time.Second

const unsettledWarning = "earlier appends have no outcome yet, so records may follow this read that were sent before it"

// awaitReceived returns when the appends that the server has received for a stream or set have an outcome. Those of a
// killed client may still be in its socket, behind one that waits for the disk.
func (s *Server) awaitReceived(ctx context.Context, f *family) error {
	var appenders []*conn
	s.mu.Lock()
	for c := range s.conns {
		if c.appends.Load() {
			appenders = append(appenders, c)
		}
	}
	s.mu.Unlock()
	for _, c := range appenders {
		if !hasHungUp(c.c) {
			continue
		}
		select {
		case <-c.ended:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return f.arrivals.wait(ctx)
}

// settle precedes a read of records. It waits only in the connection's first read of a stream or set since that was
// last opened. A strict read accepts no staleness, so it also waits for the appends of a cluster's other nodes.
// Any partition stands for its set.
//
// If the wait fails, the read proceeds, because it still has all that was acknowledged. complete is then false.
func (c *conn) settle(ctx context.Context, name string, strict bool) (complete bool, _ error) {
	registry := c.server.registry
	family := registry.family(name)
	wasStrict, settled := c.settled.Load(family)
	if settled && (wasStrict.(bool) || !strict) {
		return true, nil
	}
	limited, cancel := context.WithTimeout(ctx, registry.settlePatience)
	defer cancel()
	err := c.server.awaitReceived(limited, family)
	if err == nil && strict {
		err = registry.mode.settle(limited, name)
	}
	if ctx.Err() != nil {
		return false, ctx.Err()
	}
	if err != nil {
		c.log.Warn(unsettledWarning, "stream", name, "error", err)
	}
	c.settled.Store(family, strict)
	return err == nil, nil
}

// settle is conn.settle for a call on a stream that exists.
func (x *call) settle(ctx context.Context, s *store.Stream) error {
	strict := x.MaxStaleness != nil && *x.MaxStaleness == 0
	// Ensure looks at the records before it declares a field, and that is not the program's first read.
	declares := x.Op == wirecall.OpIntern.Name && len(x.Entries) == 0
	if x.Op == wirecall.OpOpen.Name || declares {
		x.conn.settled.Delete(x.conn.server.registry.family(x.Name))
	}
	switch x.Op {
	case wirecall.OpAppend.Name:
		x.conn.appends.Store(true)
	case wirecall.OpScan, wirecall.OpQuery:
		name := x.Name
		if s.Partitions() > 0 {
			name = partition.Name(x.Name, 0)
		}
		complete, err := x.conn.settle(ctx, name, strict)
		if err != nil || complete {
			return err
		}
		return x.addEvent(report.Event{Kind: report.NoteResult, Note: unsettledWarning})
	case wirecall.OpDescribe.Name: // clients describe a stream to open it, so that does not count as the first read
		if strict {
			server := x.conn.server
			limited, cancel := context.WithTimeout(ctx, server.registry.settlePatience)
			defer cancel()
			_ = server.awaitReceived(limited, server.registry.family(x.Name)) // only the end of ctx is an error
			return ctx.Err()
		}
	}
	return nil
}

func (standalone) settle(context.Context, string) error { return nil }

// settle asks for a batch number, as nodeWriter.Settle does. That has its own goroutine, because a leader's caller
// writes the log itself, and no context ends a write.
func (n clustered) settle(ctx context.Context, name string) error {
	outcome := make(chan error, 1)
	go func() {
		outcome <- n.throughLeader(ctx, func(ctx context.Context) error {
			_, err := n.node.Producer(ctx, name, stream.ProducerID{})
			return err
		})
	}()
	select {
	case err := <-outcome:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
