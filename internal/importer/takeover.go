package importer

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/localstore"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// takeOver recognizes or finishes, in the stream's directory, an import that went through a server.
// It returns false if imports.json decides about the input.
func (w *writer) takeOver(ctx context.Context) (handled bool, err error) {
	im := w.im
	s := &sender{im: im, targets: []target{writerTarget{w.s}}}
	s.encode = func([]byte) error { return im.dict.Save(im.o.Dir) }
	whole, deduped, err := s.history(ctx, w.in)
	old := w.positions.find(w.in.sum)
	switch {
	case err != nil:
		return true, err
	case old != nil && old.Done < old.Records && deduped.begun() && !im.o.Dedupe && !im.o.Again:
		return true, fmt.Errorf("%s: %w", w.in.name, errDeduped)
	case old != nil, im.o.Again, !whole.begun() && !deduped.begun():
		return false, nil
	}
	if err := s.send(ctx, w.in, false); err != nil {
		return true, err
	}
	return true, w.s.Sync()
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
	return localstore.NewestBatch(ctx, t.s, id)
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
