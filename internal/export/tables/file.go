package tables

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/export/parquet"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// dataFolder holds the files of records in the first schema version, below a stream's ID.
const dataFolder = "parquet"

// A file is the Parquet file of the records [from, to).
type file struct {
	tier     *tier.Tier
	from, to stream.Seq

	size    int64 // 0 if the range has no records, and so no file
	missing []stream.DroppedError
}

// withTemp calls f with a temporary file.
func withTemp(f func(*os.File) error) error {
	temp, err := descriptors.CreateTemp("", "ledger-*.parquet")
	if err != nil {
		return err
	}
	return errors.Join(f(temp), temp.Close(), os.Remove(temp.Name()))
}

// checkEnd returns stream.ErrRange if the snapshot ends before the file does.
func (f *file) checkEnd(snap *stream.Snapshot) error {
	if snap.End() < f.to {
		return fmt.Errorf("%w: this copy of the stream ends at %d, before the bucket does; "+
			"in a cluster, use another node or wait for this one to catch up", stream.ErrRange, snap.End())
	}
	return nil
}

// store writes the file and adds it to the bucket. The snapshot must have passed checkEnd.
func (f *file) store(ctx context.Context, snap *stream.Snapshot, o Options) error {
	return withTemp(func(temp *os.File) error {
		w, err := parquet.NewWriter(temp, snap.Schema(), o.Parquet)
		if err != nil {
			return err
		}
		records, err := f.copy(ctx, snap, w)
		if err != nil {
			return err
		}
		if err := w.Close(); err != nil || records == 0 {
			return err
		}
		if f.size, err = temp.Seek(0, io.SeekEnd); err != nil {
			return err
		}
		return f.tier.AddTableIn(ctx, o.version.Number, f.from, f.to, io.NewSectionReader(temp, 0, f.size))
	})
}

// copy writes the records to w and returns their count.
func (f *file) copy(ctx context.Context, snap *stream.Snapshot, w *parquet.Writer) (records int, err error) {
	for b, err := range snap.Range(f.from, f.to) {
		if gap, ok := errors.AsType[*stream.DroppedError](err); ok {
			if err := f.skip(ctx, *gap); err != nil {
				return 0, err
			}
			continue
		}
		if err == nil {
			err = ctx.Err()
		}
		if err == nil {
			b.Segment().Recheck()
			err = w.Write(b.Segment(), nil)
		}
		if err != nil {
			return 0, err
		}
		records += b.Len()
	}
	return records, nil
}

// skip records a gap. It returns an error if the bucket has or should have any of its records.
func (f *file) skip(ctx context.Context, gap stream.DroppedError) error {
	gap.From, gap.To = max(gap.From, f.from), min(gap.To, f.to)
	if gap.Is(stream.ErrTiered) {
		return &gap
	}
	r := f.tier.NewReader(ctx, nil) // only the manifest is read, so it needs no cache
	defer r.Close()
	view, err := r.View(ctx, gap.To)
	if err != nil {
		return err
	}
	defer view.Close()
	held, next, err := view.Find(gap.From)
	if err != nil {
		return err
	}
	if held != nil || next < gap.To {
		return fmt.Errorf("the bucket has records that the reader lacks; open it with a Remote: %w", &gap)
	}
	f.missing = append(f.missing, gap)
	return nil
}
