package importer

import (
	"context"
	"errors"

	"example.com/ledger/internal/host"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// directSender recognizes or finishes, in the stream's directory, imports that went through a server.
func (im *importer) directSender(s *stream.Stream) *sender {
	return &sender{im: im, targets: []target{writerTarget{s}},
		encode: func([]byte) error { return im.dict.Save(im.o.Dir) }}
}

// A writerTarget is a stream that nobody else appends to.
type writerTarget struct{ s *stream.Stream }

// AppendWith implements target.
func (t writerTarget) AppendWith(_ context.Context, rows []byte, o stream.AppendOptions) ([]store.Appended, error) {
	var done store.Appended
	var err error
	done.First, done.End, err = t.s.AppendWith(rows, o)
	return []store.Appended{done}, err
}

// Producer implements target.
func (t writerTarget) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	return host.NewestBatch(ctx, t.s, id)
}

// Get implements target.
func (t writerTarget) Get(_ context.Context, seq stream.Seq) ([]byte, error) {
	snap, err := t.s.Snapshot()
	if err != nil {
		return nil, err
	}
	record, err := snap.Get(nil, seq)
	return record, errors.Join(err, snap.Close())
}

// BatchMax implements target.
func (t writerTarget) BatchMax() int { return 2 * t.s.Info().Capacity }
