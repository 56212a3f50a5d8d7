package store

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/metafile"
	"example.com/ledger/internal/wait"
	"example.com/ledger/stream"
)

// Rebuild starts a program: it becomes the writer, and then calls apply for every record that precedes the next append.
// Partitions are merged as by Scan. A compacted stream gives the records that compaction has kept.
//
// It fails with stream.ErrLocked while an earlier instance could still append to the directory, and with
// stream.ErrDropped if retention or a repair has removed records. After an error, discard what apply has built. Records
// that a power loss took from a Sealed or Os stream were never durable, so they only give a warning.
//
// A server lets other clients append too. To exclude an earlier instance there, first open a producer with Takeover.
func (t Typed[T]) Rebuild(ctx context.Context, apply func(T)) error {
	writer, err := t.s.store.Open(ctx, t.s.Name(), OpenOptions{Write: true})
	if err != nil {
		return err
	}
	if err := writer.Close(); err != nil { // a directory stays locked for as long as t is open
		return err
	}
	ctx = wait.Linearizable(ctx)
	all, err := t.s.firstCursor(ctx, ScanRequest{Amendments: AmendmentsIgnore})
	if err != nil {
		return err
	}
	for i := range all { // a scan reports a dropped prefix only if it starts there
		all[i].Next.Seq, all[i].Next.Session = 0, 0
	}
	for batch, err := range t.ScanReusing(ctx, ScanRequest{Resume: all}) {
		gap, isGap := errors.AsType[*stream.DroppedError](err)
		switch {
		case isGap && metafile.KindOf(gap.Reason) == metafile.DropBefore: // Config.FirstSeq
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
