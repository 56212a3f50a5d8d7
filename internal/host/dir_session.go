package host

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/format/producer"
	"example.com/ledger/stream"
)

// A dirSession is the Session of a DirWriter.
type dirSession struct {
	owners   *Owners
	producer stream.ProducerID
	id       producer.Session
	fresh    bool // the producer had never sent a batch
	claimed  bool // owners has it

	writer  *DirWriter // that holds the producer
	release func()
}

// OpenSession implements Writer. A new producer is recorded only with its first batch: clients name one even if
// they only read.
func (w *DirWriter) OpenSession(_ context.Context, o SessionOptions) (Session, error) {
	s, err := w.openSession(o)
	if errors.Is(err, producer.ErrFenced) || errors.Is(err, producer.ErrBusy) {
		return nil, fmt.Errorf("%w: %x on %s", err, o.Producer, w.Owners.Name)
	}
	return s, err
}

func (w *DirWriter) openSession(o SessionOptions) (Session, error) {
	if err := w.Owners.load(w.Stream); err != nil {
		return nil, err
	}
	id := producer.ID(o.Producer)
	session, err := w.Owners.newSession(id, o.Instance)
	if err != nil {
		return nil, err
	}
	var rivals []producer.Instance
	if o.Rival != nil {
		if !o.Takeover && o.Rival.Active() {
			return nil, producer.ErrBusy
		}
		rivals = append(rivals, o.Rival.Instance)
	}
	switch {
	case o.Takeover:
		err = w.Owners.takeOver(id, session, rivals...)
	case !o.New:
		err = w.Owners.claimDurably(id, session)
	}
	if err != nil {
		return nil, err
	}
	s := &dirSession{owners: w.Owners, producer: o.Producer, id: session, fresh: o.New, claimed: o.Takeover || !o.New}
	s.hold(w)
	return s, nil
}

// prepare is called before each numbered append to w, which is a new stream after a disk failure.
func (s *dirSession) prepare(w *DirWriter, o *stream.AppendOptions) error {
	if !s.claimed {
		if err := s.owners.claim(producer.ID(s.producer), s.id); err != nil {
			return err
		}
		s.claimed = true
	}
	s.hold(w)
	o.NewProducer = s.fresh
	return nil
}

func (s *dirSession) hold(w *DirWriter) {
	if s.writer == w {
		return
	}
	if s.release != nil {
		defer s.release() // the earlier writer may be another version of the same open stream
	}
	s.writer, s.release = w, w.Stream.HoldProducer(s.producer)
}

func (s *dirSession) Newest(ctx context.Context) (uint64, error) {
	batch, err := s.writer.NewestBatch(ctx, s.producer)
	return batch.Newest, err
}

func (s *dirSession) Close() {
	s.release()
	s.owners.release(producer.ID(s.producer), s.id)
}
