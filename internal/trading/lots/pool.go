package lots

import (
	"fmt"
	"iter"
	"math"

	"example.com/ledger/internal/base/budget"
)

// A Lot is an open quantity at one price. The quantity is above 0: the holding has the direction.
type Lot struct{ Px, Qty int64 }

// A lotQueue has the indexes of a holding's oldest and newest lot. Both are 0 if it is empty.
type lotQueue struct{ head, tail uint32 }

// chunkLots is the number of slots in a chunk, which fills a cache line. The last slot is not a
// lot: its px is the index of the next chunk.
const chunkLots = 4

// pageLots is the number of slots by which a pool grows. Pages never move, so growth leaves no garbage.
const pageLots = 512

// A lotPool stores queues as linked chunks. Chunk 0 is unused.
type lotPool struct {
	pages []*[pageLots]Lot
	used  uint32 // index of the highest chunk
	free  uint32 // index of the first free chunk, or 0
}

// reserve makes room for n calls of push.
func (p *lotPool) reserve(mem *budget.Budget, n int) error {
	need := int64(p.used) + int64(n+1)*chunkLots
	if need > math.MaxInt32 {
		return fmt.Errorf("%w: more than %d open lots", budget.ErrTooMany, p.used)
	}
	for int64(len(p.pages))*pageLots < need {
		if err := mem.Reserve(pageLots * budget.Footprint[Lot]()); err != nil {
			return err
		}
		p.pages = append(p.pages, new([pageLots]Lot))
	}
	return nil
}

func (p *lotPool) at(i uint32) *Lot { return &p.pages[i/pageLots][i%pageLots] }

func (p *lotPool) link(i uint32) *int64 { return &p.at(i | (chunkLots - 1)).Px }

func endsChunk(i uint32) bool { return i%chunkLots == chunkLots-2 }

func (p *lotPool) next(i uint32) uint32 {
	if endsChunk(i) {
		return uint32(*p.link(i))
	}
	return i + 1
}

func (p *lotPool) newChunk() uint32 {
	if i := p.free; i != 0 {
		p.free = uint32(*p.link(i))
		return i
	}
	p.used += chunkLots
	return p.used
}

func (p *lotPool) push(q *lotQueue, px, qty int64) {
	switch last := p.at(q.tail); {
	case q.head == 0:
		q.head = p.newChunk()
		q.tail = q.head
	case last.Px == px && last.Qty <= math.MaxInt64-qty:
		last.Qty += qty
		return
	case endsChunk(q.tail):
		i := p.newChunk()
		*p.link(q.tail) = int64(i)
		q.tail = i
	default:
		q.tail++
	}
	*p.at(q.tail) = Lot{px, qty}
}

// take removes qty from the oldest lots, and returns the part that exceeds them.
func (p *lotPool) take(q *lotQueue, qty int64) int64 {
	for q.head != 0 {
		i := q.head
		l := p.at(i)
		if l.Qty > qty {
			l.Qty -= qty
			return 0
		}
		qty -= l.Qty
		if q.head = p.next(i); i == q.tail {
			*q = lotQueue{}
		}
		if q.head != i+1 {
			*p.link(i), p.free = int64(p.free), i&^(chunkLots-1)
		}
	}
	return qty
}

// all yields a queue's lots, oldest first.
func (p *lotPool) all(q lotQueue) iter.Seq[Lot] {
	return func(yield func(Lot) bool) {
		for i := q.head; i != 0 && yield(*p.at(i)) && i != q.tail; {
			i = p.next(i)
		}
	}
}
