package server

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/cluster"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
	"example.com/ledger/wire"
)

// openSession decides whether an instance may use a producer, and records that durably. old is the
// producer's seat on this server, or nil.
func (s *seat) openSession(ctx context.Context, h *Handle, m *wire.Open, old *seat) error {
	if node := h.registry.o.Node; node != nil {
		err := h.registry.throughLeader(ctx, func(ctx context.Context) (err error) {
			s.replicated, err = node.Pin(h.Name(), h.entry.id).OpenSession(ctx, cluster.SessionOptions{
				Producer: m.Producer, Instance: m.Instance, Takeover: m.Takeover, New: m.Fresh, Active: s.active})
			return err
		})
		if errors.Is(err, context.DeadlineExceeded) {
			return &wire.LeaderError{} // nobody leads: another node may know more
		}
		return fromCluster(err)
	}
	err := s.openLocal(h, m, old)
	if errors.Is(err, wire.ErrFenced) || errors.Is(err, wire.ErrProducerBusy) {
		return fmt.Errorf("%w: %x on %s", err, m.Producer, m.Name)
	}
	return err
}

// A localSession is a producer's session on a standalone server. After it is opened, the holder of the
// seat's appending lock uses it.
type localSession struct {
	owners  *owners // nil on a server that only reads
	id      producer.Session
	fresh   bool // the producer had never sent a batch
	claimed bool // owners has it

	writer  *stream.Stream // that holds the producer
	release func()
}

func (s *seat) openLocal(h *Handle, m *wire.Open, old *seat) (err error) {
	l, id := &s.local, producer.ID(m.Producer)
	w, readOnly := h.Writer()
	if readOnly == nil {
		if l.owners, err = s.producers.ownersOf(h, w); err != nil {
			return err
		}
		if l.id, err = l.owners.newSession(id, m.Instance); err != nil {
			return err
		}
	}
	var others []producer.Instance
	if old != nil && old.instance != m.Instance {
		if !m.Takeover && old.active() {
			return wire.ErrProducerBusy
		}
		others = append(others, old.instance)
	}
	l.fresh, l.claimed = m.Fresh, m.Takeover || !m.Fresh
	switch {
	case readOnly != nil:
		return nil
	case m.Takeover:
		err = l.owners.takeOver(id, l.id, others...)
	case !m.Fresh:
		if err = l.owners.claim(id, l.id); err != nil {
			return err
		}
		if err := l.owners.save(); err != nil { // a full disk must not keep a reader out
			h.registry.log.Warn("after a restart, a takeover would not fence this instance", "stream", h.Name(),
				"err", err)
		}
	}
	if err == nil {
		l.hold(w, m.Producer)
	}
	return err
}

// prepare is called before each numbered append to w, which is a new stream after a disk failure.
func (l *localSession) prepare(w *stream.Stream, o *stream.AppendOptions) error {
	if !l.claimed && l.owners != nil {
		if err := l.owners.claim(producer.ID(o.Producer), l.id); err != nil {
			return err
		}
		l.claimed = true
	}
	l.hold(w, o.Producer)
	o.NewProducer = l.fresh
	return nil
}

func (l *localSession) hold(w *stream.Stream, id stream.ProducerID) {
	if l.writer != w {
		l.writer, l.release = w, w.HoldProducer(id)
	}
}

func (s *seat) closeSession() {
	if s.replicated != nil {
		s.replicated.Close()
	}
	if l := &s.local; l.release != nil {
		l.release()
		if l.owners != nil {
			l.owners.release(producer.ID(s.key.id), l.id)
		}
	}
}
