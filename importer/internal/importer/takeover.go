package importer

import (
	"context"
	"errors"

	"example.com/ledger/internal/host"
	"example.com/ledger/internal/text/retry"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// directSender recognizes or finishes, in the stream's directory, imports that went through a server.
func (im *importer) directSender(s *stream.Stream) *sender {
	return &sender{im: im, targets: []target{writerTarget{&host.DirWriter{Stream: s}}},
		encode: func([]byte) error { return im.dict.Save(im.o.Dir) }}
}

// A writerTarget is a stream that nobody else appends to.
type writerTarget struct{ *host.DirWriter }

// AppendWith implements target. Like retry.Append, it recognizes a batch from another version of the schema.
func (t writerTarget) AppendWith(ctx context.Context, rows []byte, o stream.AppendOptions) ([]store.Appended, error) {
	send := func(version *schema.Schema, rows []byte) ([]store.Appended, error) {
		s, err := t.Stream.WithSchema(version)
		if err != nil {
			return nil, err
		}
		done, err := (&host.DirWriter{Stream: s}).Append(ctx, rows, o)
		return []store.Appended{done}, err
	}
	done, err := send(t.Stream.Schema(), rows)
	if !errors.Is(err, stream.ErrProducer) {
		return done, err
	}
	return retry.InOtherVersions(t.Stream.Info().Versions(), t.Stream.Schema(), rows, err, send)
}

// Producer implements target.
func (t writerTarget) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	batch, err := t.NewestBatch(ctx, id)
	return batch.Newest, err
}

// Get implements target.
func (t writerTarget) Get(_ context.Context, seq stream.Seq) ([]byte, error) {
	snap, err := t.Stream.Snapshot()
	if err != nil {
		return nil, err
	}
	record, err := snap.Get(nil, seq)
	return record, errors.Join(err, snap.Close())
}

// BatchMax implements target.
func (t writerTarget) BatchMax() int { return 2 * t.Stream.Info().Capacity }
