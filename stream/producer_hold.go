package stream

import (
	"sync"

	"example.com/ledger/internal/format/producer"
)

// ProducersHeldMax is the hard limit on the producers that a stream remembers, even with [Stream.HoldProducer]. The
// usual limit is ProducersMax.
const ProducersHeldMax = producer.HeldMax

// HoldProducer keeps the stream from forgetting a producer's batch numbers, however many other producers append. The
// hold lasts until release is called or the stream is closed. Releasing it marks the producer as recently active. A
// server holds the producers that are connected to it.
func (s *Stream) HoldProducer(id ProducerID) (release func()) {
	s.heldProducers.add(producer.ID(id), 1)
	return sync.OnceFunc(func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.producers.Touch(producer.ID(id), s.appended)
		s.heldProducers.add(producer.ID(id), -1)
	})
}

// heldProducers counts the HoldProducer calls in effect for each producer. It has its own lock, because the sealer's
// copy of the producer table reads the counts too.
type heldProducers struct {
	mu    sync.Mutex
	count map[producer.ID]int
}

func (h *heldProducers) add(id producer.ID, n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.count == nil {
		h.count = make(map[producer.ID]int)
	}
	if h.count[id] += n; h.count[id] == 0 {
		delete(h.count, id)
	}
}

func (h *heldProducers) has(id producer.ID) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.count[id] > 0
}
