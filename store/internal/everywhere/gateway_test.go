package everywhere

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"example.com/ledger/internal/testkit/poll"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// reopen changes the files of the stream "s" while nobody has it open.
func (s *producerSite) reopen(change func(dir string)) {
	_ = s.db.Close() // it repeats the errors of producers
	change(filepath.Join(s.root, "s"))
	s.db = s.connect()
}

// A waitingContext tells when its user begins to wait.
type waitingContext struct {
	context.Context
	waits func()
}

func (c waitingContext) Done() <-chan struct{} {
	c.waits()
	return c.Context.Done()
}

func TestEveryRunningFlushReturnsARefusal(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		p := s.gateway("s", "east", hourly)
		must(orders.Append(s.ctx, rawOrders(1, 1)))
		s.deafen()
		pending := must(p.Send(s.ctx, rawOrders(1, 1)))
		var begun, ended sync.WaitGroup
		for range 4 {
			begun.Add(1)
			ended.Go(func() {
				wantError(s.T, p.Flush(waitingContext{s.ctx, sync.OnceFunc(begun.Done)}), store.ErrDuplicate)
			})
		}
		begun.Wait()
		select {
		case <-pending.Done():
			s.Error("the batch is done before its response")
		default:
		}
		s.hear()
		wantError(s.T, failure(pending.Wait(s.ctx)), store.ErrDuplicate)
		ended.Wait()
		check(s.T, p.Flush(s.ctx))
	}, "server")
}

// Keys that nobody had asked for give a warning, and only while they are inside the window. Lost ones refuse.
func TestUnsavedAndLostKeys(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		o := store.ProducerOptions{Unique: "id", Window: 500, Takeover: true}
		orders := s.orders(s.db, "s", store.Config{})
		must(orders.Append(s.ctx, rawOrders(1000, 1)))
		s.dropAll(orders.Stream()) // without a declared window, so the keys are not saved
		wantError(s.T, failure(s.gateway("s", "east", o).Append(s.ctx, rawOrders(1499, 2))), store.ErrKeysGone)
		must(s.gateway("s", "east", o).Append(s.ctx, rawOrders(1500, 3)))
		s.dropAll(orders.Stream())
		if s.kind != "directory" {
			return
		}
		for _, repair := range []bool{true, false} {
			s.reopen(func(dir string) {
				path := filepath.Join(dir, "keys.json")
				check(s.T, os.WriteFile(path, bytes.Replace(must(os.ReadFile(path)), []byte("rules"), nil, 1), 0o600))
				must(verify.Repair(s.ctx, dir, verify.RepairOptions{Apply: repair}))
				if repaired := !bytes.Contains(must(os.ReadFile(path)), []byte("window")); repaired != repair {
					s.Errorf("repaired: %v", repaired)
				}
			})
			wantError(s.T, failure(s.gateway("s", "east", o).Append(s.ctx, rawOrders(1999, 9))), store.ErrKeysGone)
		}
		must(s.gateway("s", "east", o).Append(s.ctx, rawOrders(2000, 9)))
	})
}

func TestNewNodeHasSavedKeys(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		must(s.gateway("s", "east", hourly).Append(s.ctx, rawOrders(1000, 1)))
		s.dropAll(orders.Stream())
		s.addNode(s.addNode(s.peers))
		poll.Until(s.T, "another leader", func() bool {
			_ = s.nodes[0].node.Transfer(s.ctx, 0) // the others may not vote yet
			return s.nodes[1].node.Leader().Here || s.nodes[2].node.Leader().Here
		})
		p := s.gateway("s", "west", hourly)
		wantError(s.T, failure(p.Append(s.ctx, rawOrders(1001, 1))), store.ErrDuplicate)
		must(p.Append(s.ctx, rawOrders(1001, 2)))
	}, "cluster")
}

func TestRepeatsAreNotSentAgainAndAgain(t *testing.T) {
	t.Parallel()
	const count = 600
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		p := s.gateway("s", "east", hourly)
		for round, every := range []int{1, 2, 7} {
			var repeats []int
			for n := round * count; n < (round+1)*count; n += every {
				repeats = append(repeats, n)
			}
			for some := range slices.Chunk(repeats, 100) {
				must(orders.Append(s.ctx, rawOrders(1, some...)))
			}
			before, sent := s.written.Load(), map[int]*store.Pending{}
			for n := round * count; n < (round+1)*count; n++ {
				sent[n] = must(p.Send(s.ctx, rawOrders(1, n)))
			}
			for n, pending := range sent {
				if _, err := pending.Wait(s.ctx); (err != nil) != slices.Contains(repeats, n) {
					s.Fatalf("order %d: %v", n, err)
				}
			}
			if times := int(s.written.Load()-before) / count / orders.Stream().Schema().Width(); times > 8 {
				s.Errorf("with a repeat in %d orders, %d times their bytes were sent", every, times)
			}
		}
	}, "server", "cluster")
}

// A string that was used on any connection needs none, even if a restore then gives its code to another.
func TestSendDuringOutage(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := must(store.Ensure[clientOrder](s.ctx, s.db, "s", store.Config{}))
		dir, backup := filepath.Join(s.root, "s"), s.TempDir()
		must(restoring.Copy(s.ctx, dir, backup))
		p := must(orders.OpenProducer(s.ctx, "east", hourly))
		must(orders.Append(s.ctx, []clientOrder{{Account: "alice"}, {Account: "bob"}}))
		want := []string{"bob", "alice", "bob"}
		for i, account := range want {
			check(s.T, s.nodes[0].stop())
			s.awaitDisconnect()
			pending := must(p.Send(s.ctx, []clientOrder{{ID: fmt.Sprint("A-", i), Account: account}}))
			if i == 0 {
				check(s.T, os.RemoveAll(dir))
				check(s.T, os.Rename(backup, dir))
			}
			s.nodes[0].serve(s.root, must(net.Listen("tcp", "127.0.0.1:0")))
			must(pending.Wait(s.ctx))
		}
		var got []string
		for some, err := range orders.Scan(s.ctx, store.ScanRequest{}) {
			for _, order := range must(some, err) {
				got = append(got, order.Account)
			}
		}
		if !slices.Equal(got, want) {
			s.Errorf("the accounts are %q", got)
		}
	}, "server")
}

// awaitDisconnect returns when the clients have closed their connections.
func (s *producerSite) awaitDisconnect() {
	poll.Until(s.T, "closed connections", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		return !slices.ContainsFunc(s.conns, func(c net.Conn) bool { return c.(*net.TCPConn).SetNoDelay(true) == nil })
	})
}

func TestRetriedWindowTakesFewEntries(t *testing.T) {
	t.Parallel()
	const count = 200
	producerSites(t, func(s *producerSite) {
		width := must(store.Ensure[rawOrder](s.ctx, s.db, "s", store.Config{})).Stream().Schema().Width()
		p, node := s.gateway("s", "east", hourly), s.nodes[0].node
		must(p.Append(s.ctx, rawOrders(1, count)))
		s.deafen()
		allWritten := s.written.Load() + int64(count*width)
		for n := range count {
			must(p.Send(s.ctx, rawOrders(1, n)))
		}
		poll.Until(s.T, "the stored window", func() bool {
			if s.written.Load() < allWritten { // most batches wait for one response, and then travel together
				s.mu.Lock()
				close(s.deaf)
				s.deaf = make(chan struct{})
				s.mu.Unlock()
			}
			snap := must(node.Snapshot(s.ctx, "s"))
			defer snap.Close()
			return snap.End() > count
		})
		before := node.Status().Last
		s.breakConnections()
		s.hear()
		check(s.T, p.Flush(s.ctx))
		if entries := node.Status().Last - before; entries > count/4 {
			s.Errorf("the retry of %d batches took %d entries of the log", count, entries)
		}
	}, "cluster")
}

func TestResumeInAConsumedQueue(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders, o := s.orders(s.db, "s", store.Config{}), hourly
		o.Takeover = true
		line := func(n int) []rawOrder { return []rawOrder{{TS: 1, ID: rawID(n), Batch: int64(n)}} }
		must(s.gateway("s", "east", o).Append(s.ctx, line(7)))
		must(orders.Stream().Seal(s.ctx))
		var consumed atomic.Int64
		ctx, cancel := context.WithCancel(s.ctx)
		var consumer sync.WaitGroup
		defer consumer.Wait()
		defer cancel()
		consumer.Go(func() {
			for some, _ := range orders.Consume(ctx, "engine", store.ConsumeOptions{}) {
				for _, order := range some {
					consumed.Store(order.Batch)
				}
			}
		})
		poll.Until(s.T, "an empty queue", func() bool {
			dropped, err := orders.Stream().Retain(s.ctx, retention.Policy{Consumed: true}, false)
			return err == nil && len(dropped[0]) > 0
		})
		p, place := s.gateway("s", "east", o), int(consumed.Load())
		wantError(s.T, failure(p.Last(s.ctx)), stream.ErrDropped)
		wantError(s.T, failure(p.Append(s.ctx, line(place))), store.ErrDuplicate)
		must(p.Append(s.ctx, line(place+1)))
		if last := must(p.Last(s.ctx)); last[0].Batch != 8 {
			s.Errorf("the last record is %v", last)
		}
	})
}
