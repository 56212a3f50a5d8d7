package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"example.com/ledger/internal/text/records"
	"example.com/ledger/retention"
	"example.com/ledger/store"
)

// checkInput reads the input without appending, if the input is a regular file. Otherwise the batches before an invalid
// line would stay, and the corrected file would store them again.
func (a *app) checkInput(ctx context.Context, s *store.Stream, f appendFlags) error {
	info, err := a.in.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return err
	}
	start, err := a.in.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	b, err := f.newBatcher(ctx, s)
	if err != nil {
		return err
	}
	f.input.Rounded = nil // the second pass counts
	err = readAll(ctx, a.in, s, f.input)
	if err != nil && b.Encoder != nil {
		err = cmp.Or(b.Encoder.Err(), err)
	}
	if err != nil {
		return newAppender(a, s, &f).finish(ctx, err)
	}
	_, err = a.in.Seek(start, io.SeekStart)
	return err
}

// readAll returns the error of the first record that an append would refuse.
func readAll(ctx context.Context, in io.Reader, s *store.Stream, o records.Options) error {
	source, err := records.New(in, s.Schema(), o)
	policy := retention.Policy{MaxAge: s.MaxAge()}
	record := make([]byte, s.Schema().Width())
	for err == nil && ctx.Err() == nil {
		clear(record)
		if err = source.Next(record); err != nil {
			break
		}
		if err := policy.CheckTimes(record, s.Schema(), time.Now); err != nil {
			return fmt.Errorf("line %d: %w", source.Line(), err)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return cmp.Or(err, ctx.Err())
}
