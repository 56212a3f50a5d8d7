package tables

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"example.com/ledger/stream"
	"example.com/ledger/tier"
)

// restore stores deleted files again, with the bytes that the root lists.
func (m member) restore(ctx context.Context, lost []tier.Table, o Options, report *StreamResult) (errs error) {
	for _, b := range lost {
		err := m.copyHidden(ctx, b)
		if err != nil {
			err = m.rewrite(ctx, b, o)
		}
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("%s is missing: %w", m.tier.Objects(dataFolder).URL(b.Key()), err))
			continue
		}
		report.Files++
		report.Bytes += b.Size
	}
	return errs
}

// copyHidden stores the version below a delete marker again. Unlike rewrite, it also works for a file
// that another release encoded, and for one with expired records.
func (m member) copyHidden(ctx context.Context, b tier.Table) error {
	const piece = 8 << 20
	return withTemp(func(temp *os.File) error {
		from, sum := objectReader{ctx, m.tier.Objects(dataFolder), b.Key()}, sha256.New()
		_, err := io.CopyBuffer(io.MultiWriter(temp, sum), io.NewSectionReader(from, 0, b.Size), make([]byte, piece))
		if err != nil {
			return err
		}
		if tier.Sum(sum.Sum(nil)) != b.SHA256 {
			return tier.ErrCorrupt
		}
		return m.tier.AddTableIn(ctx, b.Schema, stream.Seq(b.First), stream.Seq(b.End),
			io.NewSectionReader(temp, 0, b.Size))
	})
}

// rewrite encodes the records again. That succeeds only if the bytes come out the same.
func (m member) rewrite(ctx context.Context, b tier.Table, o Options) error {
	return m.read(ctx, o.version.Schema, func(snap *stream.Snapshot) error {
		f := &file{tier: m.tier, from: stream.Seq(b.First), to: stream.Seq(b.End)}
		if err := f.checkEnd(snap); err != nil {
			return err
		}
		err := f.store(ctx, snap, o)
		if errors.Is(err, stream.ErrRange) || err == nil && f.size == 0 {
			return fmt.Errorf("%w: the same file cannot be written again; restore the object", tier.ErrCorrupt)
		}
		return err
	})
}
