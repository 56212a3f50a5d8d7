//go:build faultfs && linux

package faults

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/client"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

// A traffic is producers that append batches to a cluster's stream, and what each was answered.
type traffic struct {
	t         *testing.T
	began     time.Time
	ctx       context.Context // ends when nobody waits for answers any more
	stop      chan struct{}
	stopping  sync.Once
	work      sync.WaitGroup
	clients   []*client.Client
	producers []*producer

	mu   sync.Mutex
	acks []time.Duration // when each came, since it began
	idle []time.Duration // when this process itself had stood still
}

// A producer appends one batch after the other, and waits for each answer.
type producer struct {
	id      uint16
	stream  *store.Stream
	rng     *rand.Rand
	batches []sent
}

// A sent batch is one that a producer began to append.
type sent struct {
	records      uint8
	acknowledged bool
	first        uint64        // record
	began, ended time.Duration // since it began
}

// orders is of records that say whose they are.
var orders = func() *schema.Schema {
	s, err := schema.New(schema.Nanosecond, schema.Field{Name: "batch", Kind: schema.U32},
		schema.Field{Name: "producer", Kind: schema.U16}, schema.Field{Name: "i", Kind: schema.U8},
		schema.Field{Name: "n", Kind: schema.U8})
	if err != nil {
		panic(err)
	}
	return s
}()

// clientsAt are the addresses that producers append from.
var clientsAt = []byte{101, 102}

// append begins n producers, which wait pace on average between two batches.
func (g *group) append(stream string, n int, pace time.Duration) *traffic {
	g.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	g.t.Cleanup(cancel)
	l := &traffic{t: g.t, began: time.Now(), ctx: ctx, stop: make(chan struct{})}
	for i := range 8 {
		var c *client.Client
		g.eventually("a client connects", func() (err error) {
			c, err = g.connect(ctx, clientsAt[i%len(clientsAt)], g.machines...)
			return err
		})
		g.t.Cleanup(func() { _ = c.Close() })
		l.clients = append(l.clients, c)
	}
	for i := range n {
		s, err := l.clients[i%len(l.clients)].Store().Open(ctx, stream, store.OpenOptions{})
		check(g.t, err)
		p := &producer{id: uint16(i), stream: s, rng: rand.New(rand.NewPCG(*seed, uint64(i)))}
		l.producers = append(l.producers, p)
	}
	l.work.Go(l.watch)
	for _, p := range l.producers {
		l.work.Go(func() {
			for l.next(p) {
				select {
				case <-l.stop:
					return
				case <-time.After(time.Duration(p.rng.Int64N(int64(2 * pace)))):
				}
			}
		})
	}
	return l
}

// next appends a batch. It reports whether it was answered.
func (l *traffic) next(p *producer) bool {
	n := 1 + p.rng.IntN(6)
	rows := make([]byte, n*orders.Width())
	for i := range n {
		r := rows[i*orders.Width():]
		schema.PutTime(r, int64(len(p.batches)))
		binary.LittleEndian.PutUint32(r[16:], uint32(len(p.batches)))
		binary.LittleEndian.PutUint16(r[20:], p.id)
		r[22], r[23] = byte(i), byte(n)
	}
	p.batches = append(p.batches, sent{records: uint8(n), began: time.Since(l.began)})
	b := &p.batches[len(p.batches)-1]
	done, err := p.stream.Append(l.ctx, rows)
	b.ended = time.Since(l.began)
	if err != nil {
		if l.ctx.Err() == nil {
			l.t.Errorf("producer %d, batch %d: %v", p.id, len(p.batches)-1, err)
		}
		return false
	}
	first, end := done[0].First, done[0].End
	if int(end-first) != n {
		l.t.Errorf("producer %d, batch %d: records [%d, %d) of %d", p.id, len(p.batches)-1, first, end, n)
	}
	b.acknowledged, b.first = true, uint64(first)
	l.mu.Lock()
	l.acks = append(l.acks, b.ended)
	l.mu.Unlock()
	return true
}

// now is the time since it began.
func (l *traffic) now() time.Duration { return time.Since(l.began) }

// resumes waits until a batch is acknowledged after a fault.
func (l *traffic) resumes(g *group, fault time.Duration) {
	l.t.Helper()
	g.eventually("appends go on", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		if len(l.acks) == 0 || l.acks[len(l.acks)-1] < fault+50*time.Millisecond {
			return silence{g}
		}
		return nil
	})
}

// watch notes when this process has stood still for a second: pauses tell nothing then.
func (l *traffic) watch() {
	for last := l.now(); ; {
		select {
		case <-l.stop:
			return
		case <-time.After(20 * time.Millisecond):
		}
		now := l.now()
		if now-last > time.Second {
			l.mu.Lock()
			l.idle = append(l.idle, now)
			l.mu.Unlock()
		}
		last = now
	}
}

// A silence is an error that asks all machines what they know when somebody reads it.
type silence struct{ g *group }

func (s silence) Error() string {
	text := "nothing is acknowledged"
	for _, m := range s.g.machines {
		now, err := m.ask()
		text += fmt.Sprintf("\nmachine %d: %+v, %v", m.space.id, now, err)
	}
	return text
}

// pause adds the longest time without an acknowledgement around a fault to the tally: from the
// last one before it until now.
func (l *traffic) pause(to *tally, fault time.Duration) {
	l.t.Helper() // the log's line tells which fault it was
	l.mu.Lock()
	defer l.mu.Unlock()
	i, _ := slices.BinarySearch(l.acks, fault)
	i = max(i, 1)
	if len(l.idle) > 0 && len(l.acks) > 0 && l.idle[len(l.idle)-1] > l.acks[i-1] {
		return
	}
	longest := time.Duration(0)
	for ; i < len(l.acks); i++ {
		longest = max(longest, l.acks[i]-l.acks[i-1])
	}
	*to = append(*to, longest)
	l.t.Logf("pause %.3f s", longest.Seconds())
}

// end lets every producer get its last answer, and ends.
func (l *traffic) end() {
	l.t.Helper()
	l.stopping.Do(func() { close(l.stop) })
	late := unless(patience/2, func() {
		l.t.Error("appends are not answered")
		for _, c := range l.clients {
			_ = c.Close()
		}
	})
	l.work.Wait()
	late()
	for _, c := range l.clients {
		_ = c.Close()
	}
}

// check takes the records of the stream, in order, and holds them against what was answered:
// each batch is there once and whole, where its answer says; no other is; and one that was
// answered before another was begun comes before it.
func (l *traffic) check(rows []byte) error {
	type place struct{ producer, batch int }
	var order []place
	seen := make([][]bool, len(l.producers))
	for i, p := range l.producers {
		seen[i] = make([]bool, len(p.batches))
	}
	w := orders.Width()
	for at := 0; at < len(rows); {
		r := rows[at:]
		batch, id, n := int(binary.LittleEndian.Uint32(r[16:])), int(binary.LittleEndian.Uint16(r[20:])), int(r[23])
		if id >= len(seen) || batch >= len(seen[id]) || n != int(l.producers[id].batches[batch].records) {
			return fmt.Errorf("record %d is of batch %d of producer %d: nobody sent it", at/w, batch, id)
		}
		b := &l.producers[id].batches[batch]
		switch {
		case seen[id][batch]:
			return fmt.Errorf("batch %d of producer %d is there twice, at record %d, too", batch, id, at/w)
		case b.acknowledged && b.first != uint64(at/w):
			return fmt.Errorf("batch %d of producer %d was acknowledged at record %d and is at %d", batch, id, b.first, at/w)
		}
		seen[id][batch] = true
		order = append(order, place{id, batch})
		for i := range n {
			if len(rows)-at < w || schema.Seq(rows[at:]) != uint64(at/w) || string(rows[at+16:at+22]) != string(r[16:22]) || int(rows[at+22]) != i {
				return fmt.Errorf("record %d is not number %d of batch %d of producer %d", at/w, i, batch, id)
			}
			at += w
		}
	}
	for i, p := range l.producers {
		for k, b := range p.batches {
			if b.acknowledged && !seen[i][k] {
				return fmt.Errorf("batch %d of producer %d was acknowledged at record %d, and is lost", k, i, b.first)
			}
		}
	}
	earliest := time.Duration(math.MaxInt64) // answer of what comes later in the stream
	for _, x := range slices.Backward(order) {
		b := l.producers[x.producer].batches[x.batch]
		if b.began > earliest {
			return fmt.Errorf("batch %d of producer %d, at record %d, was begun after a later one was acknowledged", x.batch, x.producer, b.first)
		}
		if b.acknowledged {
			earliest = min(earliest, b.ended)
		}
	}
	return nil
}

// acknowledged returns how many batches were, and the end of the last of them.
func (l *traffic) acknowledged() (batches int, end uint64) {
	for _, p := range l.producers {
		for _, b := range p.batches {
			if b.acknowledged {
				batches++
				end = max(end, b.first+uint64(b.records))
			}
		}
	}
	return batches, end
}
