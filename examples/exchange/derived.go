package main

import (
	"context"
	"fmt"
	"iter"
	"os"
	"path/filepath"

	"example.com/ledger/store"
	"example.com/ledger/stream"
)

const derivedCapacity = 16384

// writeDerived writes a stream that follows from the audited day, and is named after its shape. The records are the
// same on every run, so it skips as many as the stream has, and a run that was killed here is completed by the next.
func writeDerived[T any](ctx context.Context, db *store.Store, shape string, names symbolNames, scale uint8,
	records iter.Seq2[T, error]) error {
	typed, err := openOrCreate[T](ctx, db, shape, scale, derivedCapacity, stream.Commit)
	if err != nil {
		return err
	}
	if err := names.save(ctx, typed.Stream()); err != nil {
		return err
	}
	written, err := typed.Stream().Locate(ctx, store.Start{End: true})
	if err != nil {
		return err
	}
	batch := make([]T, 0, derivedCapacity)
	for record, err := range records {
		if err != nil {
			return err
		}
		if written > 0 {
			written--
			continue
		}
		if len(batch) == cap(batch) {
			if _, err := typed.Append(ctx, batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
		batch = append(batch, record)
	}
	if len(batch) > 0 {
		if _, err := typed.Append(ctx, batch); err != nil {
			return err
		}
	}
	_, err = typed.Stream().Seal(ctx)
	return err
}

// requireDerived fails if a day that retention has shortened lacks a stream that the settings ask for, because such
// a stream needs every order.
func requireDerived(s *settings) error {
	for _, d := range []struct {
		name   string
		wanted bool
	}{{"trades", s.trades}, {"quotes", s.quotes}} {
		if _, err := os.Stat(filepath.Join(s.dir, d.name)); d.wanted && err != nil {
			return fmt.Errorf("--%s needs the whole day, but retention has dropped records; use another --dir: %w",
				d.name, err)
		}
	}
	return nil
}
