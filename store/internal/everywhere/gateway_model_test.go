package everywhere

import (
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/retention"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

var hourly = store.ProducerOptions{Unique: "id", Window: time.Hour, Takeover: true}

func (s *producerSite) dropAll(of *store.Stream) {
	must(of.Seal(s.ctx))
	must(of.Retain(s.ctx, retention.Policy{BeforeSeq: math.MaxInt64}, false))
}

// A modelGateway has handlers that share a producer, and take turns with the lines of an input.
type modelGateway struct {
	name  string
	input []rawOrder // Batch is the line

	mu                 sync.Mutex
	next               int
	confirmed, refused []rawOrder
	numbers            map[int64]uint64 // by line
}

// run resumes as the guide says, and handles the input up to a line. It abandons the producer with its last batches on
// their way, as a crash would.
func (g *modelGateway) run(s *producerSite, p *store.Producer[rawOrder], end, abandoned int) {
	g.next = 0
	for _, last := range must(p.Last(s.ctx)) {
		g.next = int(last.Batch) + 1
	}
	var handlers sync.WaitGroup
	for range 4 {
		handlers.Go(func() {
			for g.handle(s, p, end-abandoned) {
			}
		})
	}
	handlers.Wait()
	for ; g.next < end; g.next++ {
		_, _ = p.Send(s.ctx, []rawOrder{g.input[g.next]}) // nobody learns the outcome
	}
}

func (g *modelGateway) handle(s *producerSite, p *store.Producer[rawOrder], end int) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.next >= end {
		return false
	}
	order := g.input[g.next]
	g.next++
	pending, err := p.Send(s.ctx, []rawOrder{order})
	if err == nil {
		g.mu.Unlock()
		<-pending.Done()
		_, err = pending.Wait(s.ctx)
		g.mu.Lock()
		g.numbers[order.Batch] = pending.Number()
	}
	switch {
	case err == nil:
		g.confirmed = append(g.confirmed, order)
	case errors.Is(err, store.ErrDuplicate):
		g.refused = append(g.refused, order)
	default:
		s.Error(err)
	}
	return true
}

func (g *modelGateway) check(s *producerSite, stored []rawOrder) {
	own := slices.DeleteFunc(slices.Clone(stored), func(o rawOrder) bool { return o.Account != g.input[0].Account })
	for _, order := range g.input {
		copies := 0
		for _, o := range stored {
			if o == order || (o.ID == order.ID && o.ID != [8]byte{}) {
				copies++
			}
		}
		if copies != 1 {
			s.Errorf("%+v is stored %d times", order, copies)
		}
	}
	for i, order := range slices.Concat(g.confirmed, g.refused) {
		place, confirmed := slices.Index(own, order)+1, i < len(g.confirmed)
		if confirmed != (place > 0) || g.numbers[order.Batch] != uint64(place) {
			s.Errorf("%+v, confirmed %v as batch %d, is batch %d", order, confirmed, g.numbers[order.Batch], place)
		}
	}
	if len(g.confirmed) == 0 || len(g.refused) == 0 {
		s.Errorf("%d confirmed and %d refused orders show nothing", len(g.confirmed), len(g.refused))
	}
}

// Two gateways feed a queue under outages and restarts. Their inputs repeat each other, and some lines have no key.
func TestGatewaysAgainstModel(t *testing.T) {
	t.Parallel()
	const lines = 30 // of a round
	producerSites(t, func(s *producerSite) {
		rounds, random := longtest.Short(4, 10), rand.New(rand.NewPCG(100, 1))
		queue := s.orders(s.db, "s", store.Config{}).Stream()
		gateways := []*modelGateway{{name: "east"}, {name: "west"}}
		for i, g := range gateways {
			g.numbers = map[int64]uint64{}
			for line := range rounds * lines {
				order := rawOrder{TS: int64(1000 + line), Account: uint32(i), Batch: int64(line)}
				if line%5 != 0 {
					order.ID = rawID(random.IntN(2 * line))
				}
				g.input = append(g.input, order)
			}
		}
		var stored []rawOrder
		for round := 1; round <= rounds; round++ {
			var running sync.WaitGroup
			for _, g := range gateways {
				p := s.gateway("s", g.name, hourly)
				running.Go(func() { g.run(s, p, round*lines, 6*min(1, rounds-round)) })
			}
			s.disturb(round)
			running.Wait()
			consumed := uint64(len(stored))
			for _, order := range s.storedOrders("s") {
				if !slices.Contains(stored[:consumed], order) {
					stored = append(stored, order)
				}
			}
			must(queue.Seal(s.ctx))
			must(queue.Retain(s.ctx, retention.Policy{BeforeSeq: max(1, consumed)}, false))
		}
		end := must(queue.Locate(s.ctx, store.Start{End: true}))
		if left := len(s.storedOrders("s")); int(end) != len(stored) || left == len(stored) || s.notes.Load() > 0 {
			s.Errorf("%d records for %d orders, %d left, %d warnings", end, len(stored), left, s.notes.Load())
		}
		for _, g := range gateways {
			g.check(s, stored)
		}
	}, "directory", "server", "three nodes")
}

func TestLastRecordThatIsGone(t *testing.T) {
	t.Parallel()
	producerSites(t, func(s *producerSite) {
		orders := s.orders(s.db, "s", store.Config{})
		must(s.gateway("s", "east", hourly).Append(s.ctx, rawOrders(1000, 1, 2)))
		must(orders.Append(s.ctx, rawOrders(1000, 3)))
		p := s.gateway("s", "east", hourly)
		if got := must(p.Last(s.ctx)); !slices.Equal(got, rawOrders(1000, 2)) {
			s.Errorf("the last record is %v", got)
		}
		s.dropAll(orders.Stream())
		wantError(s.T, failure(p.Last(s.ctx)), stream.ErrDropped)
		if s.kind == "directory" {
			s.reopen(func(dir string) { check(s.T, os.Remove(filepath.Join(dir, "producers"))) })
			wantError(s.T, failure(s.gateway("s", "west", hourly).Last(s.ctx)), stream.ErrProducerUnknown)
		}
	})
}
