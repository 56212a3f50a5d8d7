package store

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

// Rebuild restores a program's state at startup. It becomes the stream's writer, and then calls apply for every
// existing record. Partitions are merged as by Scan. On a compacted stream, apply gets the records that remain.
//
// Rebuild fails with stream.ErrLocked while an earlier instance of the program could still append to the directory, and
// with stream.ErrDropped if retention or a repair has removed records. After an error, discard the partial state.
// Records that a Sealed or Os stream lost in a power failure were never durable, so they only cause a warning.
//
// On a server, Rebuild fences the earlier instances instead: from then on, the appends of a handle that has called
// Rebuild before fail with ErrFenced. Programs that write to one stream together use Scan.
func (t Typed[T]) Rebuild(ctx context.Context, apply func(T)) error {
	if err := t.s.becomeWriter(ctx); err != nil {
		return err
	}
	t.s = t.s.fresh()
	all, err := t.s.firstCursor(ctx, ScanRequest{Amendments: AmendmentsIgnore})
	if err != nil {
		return err
	}
	for i := range all { // start at 0, so that the scan reports records dropped from the start
		all[i].Next.Seq, all[i].Next.Session = 0, 0
	}
	for batch, err := range t.ScanReusing(ctx, ScanRequest{Resume: all}) {
		gap, isGap := errors.AsType[*stream.DroppedError](err)
		switch {
		case isGap && metafile.KindOf(gap.Reason) == metafile.DropBefore: // numbers below Config.FirstSeq never existed
		case isGap && metafile.KindOf(gap.Reason) == metafile.DropUnsynced:
			t.s.warn(fmt.Sprintf("the state is rebuilt without records that a power loss took: %v", err))
		case err != nil:
			return fmt.Errorf("rebuild from %s: %w", t.s.Name(), err)
		}
		for i := range batch {
			apply(batch[i])
		}
	}
	return nil
}

// becomeWriter returns when no earlier instance of the program can append.
func (s *Stream) becomeWriter(ctx context.Context) error {
	writer, err := s.store.Open(ctx, s.Name(), OpenOptions{Write: true})
	if err != nil {
		return err
	}
	if err := writer.Close(); err != nil { // the write lock stays held, because s still has the stream open
		return err
	}
	if _, isLocal := s.log().(lender); isLocal {
		return nil
	}
	return s.takeOver(ctx)
}
