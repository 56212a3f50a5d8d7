package client

import (
	"fmt"
	"time"

	"example.com/ledger/internal/remote/protocol"
	"example.com/ledger/wire"
)

// answers are a wireStream as the receiver of what its appends are answered with.
type answers struct{ *wireStream }

// lost does nothing: the link tells the stream once, for all its appends.
func (answers) lost(*link) {}

var errOutOfOrder = fmt.Errorf("%w: appends were acknowledged out of order", wire.ErrProtocol)

// receive applies the outcomes of one frame's batches, as if each had had a response of its own.
func (r answers) receive(l *link, h protocol.Header, body []byte) (bool, error) {
	s, a := r.wireStream, &r.appends
	var one [1]protocol.Outcome
	outcomes, remembered, err := decodeOutcomes(one[:0], h, body)
	if err != nil {
		return true, err // an unreadable response says nothing about the outcome
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.link != l {
		return true, nil
	}
	batches := a.batchesOf(h.Request)
	if h.Type == protocol.TypeError {
		outcomes[0].Batches = batches
	}
	if !a.expects(outcomes, batches) {
		return true, errOutOfOrder
	}
	a.frames--
	if remembered > 0 {
		a.remembered, a.rememberedAt = remembered, time.Now()
	} else {
		a.expireWindow()
	}
	for _, o := range outcomes {
		s.apply(o)
	}
	if a.mend(a.window()) && (a.pause || a.fail != nil) {
		s.awaken()
	}
	if s.send() {
		l.out.Kick()
	}
	return true, nil
}

// decodeOutcomes reads any response to a frame of appends. It may append the outcomes to scratch.
func decodeOutcomes(scratch []protocol.Outcome, h protocol.Header, body []byte,
) (_ []protocol.Outcome, remembered int, err error) {
	switch h.Type {
	case protocol.TypeAppendedGroup:
		var m protocol.AppendedGroup
		err = protocol.Decode(h, body, &m)
		return m.Outcomes, int(min(m.Remembered, windowMost)), err
	case protocol.TypeError:
		m := new(protocol.Error)
		err = protocol.Decode(h, body, m)
		return append(scratch, protocol.Outcome{Error: m}), 0, err
	}
	var m protocol.Appended
	err = protocol.Decode(h, body, &m)
	return append(scratch, protocol.Outcome{Batches: 1, First: m.First, Repeated: m.Repeated}), 0, err
}

// batchesOf returns how many of the oldest unanswered batches were sent with a request. mu must be held.
func (a *producerState) batchesOf(request uint64) (n uint32) {
	for _, p := range a.queue[a.kept:a.sent] {
		if p.request != request {
			break
		}
		n += uint32(p.size())
	}
	return n
}

// expects reports whether outcomes are those of so many batches, none of them stored after one that has failed.
func (a *producerState) expects(outcomes []protocol.Outcome, batches uint32) bool {
	broken, covered := a.broken, uint32(0)
	for _, o := range outcomes {
		if broken && o.Error == nil {
			return false
		}
		broken = o.Error != nil
		covered += o.Batches
	}
	return batches > 0 && covered == batches
}

// apply gives the oldest unanswered batches their outcome. appends.mu must be held.
func (s *wireStream) apply(o protocol.Outcome) {
	a := &s.appends
	for left := int(o.Batches); left > 0; {
		if o.Error != nil || a.queue[a.kept].size() > left {
			a.unbundle()
		}
		p := a.queue[a.kept]
		left -= p.size()
		if o.Error != nil {
			kind := producerKind{s.ordered, s.random, s.declared, len(s.client.endpoints) > 1}
			if outcome := a.refuse(o.Error, kind); outcome != nil {
				s.finish(a.kept, 0, outcome)
			}
			continue
		}
		a.acknowledge(p.size())
		a.acknowledgedOn, a.acknowledgedIn = a.link, a.lineage
		p.repeated = o.Repeated
		first, records := o.First, p.count*uint32(p.size())
		s.guarding.noteStored(first, records)
		o.First += uint64(records)
		s.finish(a.kept, first, nil)
	}
}
