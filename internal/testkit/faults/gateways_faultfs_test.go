//go:build faultfs && linux

package faults

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"example.com/ledger/store"
	"example.com/ledger/wire"
)

const gatewayStream = "gateway"

// gateways are instances of one producer. Each takes it over from the one before, which keeps
// appending until it is fenced. Batch n is one record with n and its instance's index.
type gateways struct{ instances []*gateway }

type gateway struct {
	newest       uint64 // the producer's batch number at the takeover
	acknowledged uint64 // its own last batch
	err          error
}

func (w *gateways) run(d *desk, rng *rand.Rand) error {
	var running sync.WaitGroup
	defer running.Wait()
	for more := true; more; more = d.rest(rng, time.Second) {
		var p *store.Producer[byte]
		s, c, err := d.open(rng, gatewayStream, store.OpenOptions{})
		if err == nil {
			p, err = s.OpenProducer(d.ctx, "gateway", store.ProducerOptions{Takeover: true})
		}
		if err != nil {
			return fmt.Errorf("takeover %d: %w", len(w.instances), err)
		}
		x, index := &gateway{newest: p.Newest()}, len(w.instances)
		w.instances = append(w.instances, x)
		own := rand.New(rand.NewPCG(rng.Uint64(), 0))
		running.Go(func() {
			x.err = x.send(d, p, index, own)
			_ = c.Close()
		})
	}
	return nil
}

// send appends bursts of batches without waiting between them, so that most travel in groups.
func (x *gateway) send(d *desk, p *store.Producer[byte], index int, rng *rand.Rand) error {
	for next := x.newest + 1; d.rest(rng, 40*time.Millisecond); {
		var burst []*store.Pending
		var refused error
		for n := uint64(0); n <= rng.Uint64N(400) && refused == nil; n++ {
			row := make([]byte, orders.Width())
			binary.LittleEndian.PutUint32(row[16:], uint32(next+n))
			binary.LittleEndian.PutUint16(row[20:], uint16(index))
			var pending *store.Pending
			pending, refused = p.Send(d.ctx, row)
			if refused == nil {
				burst = append(burst, pending)
			}
		}
		for _, pending := range burst {
			if _, err := pending.Wait(d.ctx); err != nil {
				return err
			}
			x.acknowledged = next
			next++
		}
		if refused != nil {
			return refused
		}
	}
	return nil
}

// check wants every batch once, each from the instance whose takeover came last before it.
func (w *gateways) check(d *desk) (string, error) {
	rows, err := d.records(gatewayStream)
	if err != nil {
		return "", err
	}
	count, owner := uint64(len(rows)/orders.Width()), 0
	for n := uint64(1); n <= count; n, rows = n+1, rows[orders.Width():] {
		for owner+1 < len(w.instances) && w.instances[owner+1].newest < n {
			owner++
		}
		batch, index := binary.LittleEndian.Uint32(rows[16:]), binary.LittleEndian.Uint16(rows[20:])
		if uint64(batch) != n || int(index) != owner {
			return "", fmt.Errorf("batch %d of instance %d is where batch %d of instance %d belongs",
				batch, index, n, owner)
		}
	}
	for i, x := range w.instances {
		last, limit := i == len(w.instances)-1, count
		if !last {
			limit = w.instances[i+1].newest
		}
		if x.acknowledged > limit {
			return "", fmt.Errorf("instance %d had batch %d acknowledged, and its turn ends at %d",
				i, x.acknowledged, limit)
		}
		if x.err != nil && (last || !errors.Is(x.err, wire.ErrFenced)) {
			return "", fmt.Errorf("instance %d of %d: %w", i, len(w.instances), x.err)
		}
	}
	return fmt.Sprintf("%d takeovers, %d batches", len(w.instances)-1, count), nil
}
