//go:build faultfs && linux

package faults

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/store"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

const symbolStream = "symbols"

// symbols has two clients add the same strings in different orders. Each must get one code for good.
type symbols struct{ codes [2]map[string]uint64 }

func (w *symbols) run(d *desk, rng *rand.Rand) error {
	var running sync.WaitGroup
	var errs [2]error
	for i := range w.codes {
		own := rand.New(rand.NewPCG(rng.Uint64(), 0))
		w.codes[i] = map[string]uint64{}
		running.Go(func() { errs[i] = learn(d, own, w.codes[i]) })
	}
	running.Wait()
	return errors.Join(errs[:]...)
}

func learn(d *desk, rng *rand.Rand, codes map[string]uint64) error {
	s, _, err := d.open(rng, symbolStream, store.OpenOptions{})
	for step := 0; err == nil && d.rest(rng, 200*time.Millisecond); step++ {
		text := fmt.Sprint("SYM", step/2+rng.IntN(4))
		var got []uint64
		if got, err = s.Intern(d.ctx, "producer", text); err == nil {
			if old, known := codes[text]; known && old != got[0] {
				return fmt.Errorf("%s had code %d, and has %d", text, old, got[0])
			}
			codes[text] = got[0]
		} else if errors.Is(err, wire.ErrFateUnknown) {
			err = nil
		}
	}
	return err
}

func (w *symbols) check(d *desk) (string, error) {
	s, err := d.openCurrent(symbolStream)
	if err != nil {
		return "", err
	}
	f, err := s.Dictionary(d.ctx)
	if err != nil {
		return "", err
	}
	stored := f.Texts()["producer"]
	for _, codes := range w.codes {
		for text, code := range codes {
			if code == 0 || code > uint64(len(stored)) || stored[code-1] != text {
				return "", fmt.Errorf("%s got code %d, and the dictionary is %v", text, code, stored)
			}
		}
	}
	return fmt.Sprintf("%d symbols", len(stored)), nil
}

// consumer commits positions. A new connection must find the last acknowledged one, or one whose
// outcome was unknown.
type consumer struct {
	committed, attempted stream.Seq
	commits              int
}

func (w *consumer) run(d *desk, rng *rand.Rand) error {
	for d.rest(rng, 200*time.Millisecond) {
		s, c, err := d.open(rng, "orders", store.OpenOptions{})
		if err == nil {
			err = errors.Join(w.step(d, s), c.Close())
		}
		if err != nil && !errors.Is(err, wire.ErrFateUnknown) {
			return err
		}
	}
	return nil
}

func (w *consumer) step(d *desk, s *store.Stream) error {
	risk, err := s.Consumer(d.ctx, "risk")
	if err != nil {
		return err
	}
	at, _, err := risk.Position(d.ctx)
	if err != nil {
		return err
	}
	if at.Seq < w.committed || at.Seq > w.attempted {
		return fmt.Errorf("position %d, want %d to %d", at.Seq, w.committed, w.attempted)
	}
	now, err := s.Describe(d.ctx)
	if err != nil || now[0].Stats.NextSeq <= w.attempted {
		return err
	}
	w.attempted = now[0].Stats.NextSeq
	if err = risk.Commit(d.ctx, stream.Position{Stream: at.Stream, Lineage: at.Lineage, Seq: w.attempted}); err == nil {
		w.committed = w.attempted
		w.commits++
	}
	return err
}

func (w *consumer) check(d *desk) (string, error) {
	s, err := d.openCurrent("orders")
	if err == nil {
		err = w.step(d, s)
	}
	return fmt.Sprintf("%d consumer commits", w.commits), err
}

// tail follows the orders through all faults, and must get exactly the stream.
type tail struct {
	bound *time.Duration
	done  chan error

	mu   sync.Mutex
	rows []byte
}

func (w *tail) run(d *desk, rng *rand.Rand) error {
	s, _, err := d.open(rng, "orders", store.OpenOptions{MaxStaleness: w.bound})
	if w.done = make(chan error, 1); err == nil {
		go func() { w.done <- w.follow(d.ctx, s) }()
	}
	return err
}

func (w *tail) follow(ctx context.Context, s *store.Stream) (err error) {
	for next := stream.Seq(0); err == nil || w.bound != nil && errors.Is(err, wire.ErrStale); {
		for step, failure := range s.Scan(ctx, store.ScanRequest{From: new(next), Follow: true}) {
			var rows []byte
			if err = failure; err == nil {
				rows, err = step.AppendRows(nil)
			}
			if err != nil {
				break
			}
			w.mu.Lock()
			w.rows, next = append(w.rows, rows...), next+stream.Seq(step.Len())
			w.mu.Unlock()
		}
	}
	return err
}

func (w *tail) check(d *desk) (string, error) {
	want, err := d.records("orders")
	for err == nil {
		w.mu.Lock()
		got := w.rows
		w.mu.Unlock()
		if !bytes.HasPrefix(want, got) {
			return "", errors.New("the tail's records differ from the stream's")
		}
		if len(got) == len(want) {
			break
		}
		select {
		case err = <-w.done:
		case <-d.ctx.Done():
			err = fmt.Errorf("the tail is stuck after %d of %d bytes", len(got), len(want))
		case <-time.After(20 * time.Millisecond):
		}
	}
	return fmt.Sprintf("a tail has all %d records", len(want)/orders.Width()), err
}

// administrator seals, alters, moves the leadership, and creates and removes streams. Requests may
// fail during faults, but what succeeded must show in a linearizable read.
type administrator struct{ done, failed int }

func (w *administrator) run(d *desk, rng *rand.Rand) error {
	c, err := d.dial(rng)
	count := func(err error) bool {
		if err != nil {
			w.failed++
		} else {
			w.done++
		}
		return err == nil
	}
	for step := 0; err == nil && d.rest(rng, time.Second); step++ {
		switch rng.IntN(5) {
		case 0:
			count(seal(d.ctx, c.Store(), "orders"))
		case 1:
			s, err := c.Store().Open(d.ctx, gatewayStream, store.OpenOptions{})
			if err == nil {
				_, err = s.Alter(d.ctx, stream.Change{Capacity: new(64 << rng.IntN(4))})
			}
			count(err)
		case 2:
			_, err := c.Manage(d.ctx, protocol.Change{Lead: new(uint64(0))})
			count(err)
		default:
			err = useStream(d, rng, fmt.Sprint("scratch", step), c.Store(), count)
		}
	}
	return err
}

func useStream(d *desk, rng *rand.Rand, name string, db *store.Store, count func(error) bool) error {
	if !count(db.Create(d.ctx, name, store.Config{Schema: orders, Capacity: 64})) {
		return nil
	}
	s, c, err := d.open(rng, name, store.OpenOptions{}) // no node may deny a stream that was created
	if err == nil {
		_, err = s.Append(d.ctx, make([]byte, orders.Width()))
		err = errors.Join(err, c.Close())
	}
	if err != nil {
		return fmt.Errorf("%s after it was created: %w", name, err)
	}
	if count(db.Remove(d.ctx, name)) {
		if _, err := d.openCurrent(name); !errors.Is(err, stream.ErrNotFound) {
			return fmt.Errorf("%s after it was removed: got %v, want ErrNotFound", name, err)
		}
	}
	return nil
}

func (w *administrator) check(*desk) (summary string, err error) {
	if w.done == 0 {
		err = errors.New("no request succeeded")
	}
	return fmt.Sprintf("%d administrative changes, %d failed", w.done, w.failed), err
}
