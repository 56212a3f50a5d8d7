package evidence

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
)

func (l *Log) withRecords(ctx context.Context, t *tree, f func(*records) error) error {
	return l.givingWay(ctx, func(ctx context.Context) error {
		snap, err := l.snapshot(ctx)
		if err != nil {
			return err
		}
		defer snap.Close()
		r := t.records(ctx, snap)
		defer r.close()
		return f(r)
	})
}

// proving runs f with the tree that a checkpoint belongs to, and with the checkpoint itself. The zero
// Checkpoint stands for the newest one that the records reach.
func (l *Log) proving(ctx context.Context, c Checkpoint, f func(*records, Checkpoint) error) error {
	return l.reading(ctx, func(t *tree) (err error) {
		if !c.IsZero() && c.Stream != l.id {
			return fmt.Errorf("%w: the checkpoint is of the stream %x, not %x", stream.ErrStreamChanged, c.Stream, l.id)
		}
		if !c.IsZero() && c.Generation != t.log.Generation {
			if t, err = l.load(ctx, c.Generation); err != nil {
				return err
			}
		}
		return l.withRecords(ctx, t, func(r *records) error {
			if c.IsZero() {
				if c, err = t.newestWithin(uint64(r.snap.End())); err != nil {
					return err
				}
			}
			if err := t.extends(r, c); err != nil {
				return err
			}
			return f(r, c)
		})
	})
}

// newestWithin returns the newest checkpoint that covers no record from end on. In a copy, that may not be
// the last one.
func (t *tree) newestWithin(end uint64) (Checkpoint, error) {
	if t.seq(t.size()) <= end {
		return t.last, nil
	}
	for _, ref := range slices.Backward(t.framesOver(0, t.index(end))) {
		frames, err := t.readFrames(ref)
		if err != nil {
			return Checkpoint{}, err
		}
		for _, f := range slices.Backward(frames) {
			if t.seq(f.checkpoint.Size) <= end {
				return f.checkpoint, nil
			}
		}
	}
	payload, err := t.log.Frame(0)
	if err != nil {
		return Checkpoint{}, err
	}
	f, err := decodeFrame(payload)
	return f.checkpoint, err
}

// Prove returns a proof that a checkpoint covers the record seq. The zero Checkpoint stands for the newest one.
// Errors: ErrNotSigned, stream.ErrNotFound, stream.ErrDropped for a deleted record, ErrTampered.
func (l *Log) Prove(ctx context.Context, seq stream.Seq, at Checkpoint) (p *Proof, err error) {
	err = l.proving(ctx, at, func(r *records, c Checkpoint) error {
		t := r.t
		index := t.index(uint64(seq))
		switch {
		case seq >= r.snap.End():
			return fmt.Errorf("%w: record %d; the stream ends at %d", stream.ErrNotFound, seq, r.snap.End())
		case uint64(seq) < t.seq(0):
			return fmt.Errorf("%w: record %d is before %d, where the evidence starts", ErrNotSigned, seq, t.seq(0))
		case index >= c.Size:
			return fmt.Errorf("%w: record %d is newer; it ends at %d", ErrNotSigned, seq, t.seq(c.Size))
		}
		leaf, version, err := r.leaf(index)
		if err != nil {
			return err
		}
		p = &Proof{Version: proofVersion, Checkpoint: c, Record: &Inclusion{Index: index, Leaf: leaf}}
		if p.Record.Path, err = tlog.ProveRecord(c.Size, index, readerOf(t.hasher(r).hash)); err != nil {
			return fmt.Errorf("record %d cannot be proved without its neighbours: %w", seq, err)
		}
		if p.Entries, err = t.audit.meaning(leaf, version, c.AuditSize); err != nil {
			return err
		}
		if metafile.Extended(t.audit.history.Prefix(version)) {
			p.Version = proofVersionExtended
		}
		_, err = p.checkRecord()
		return err
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}

// meaning returns the entries, among the first size, that are needed to read a leaf.
func (a *auditLog) meaning(leaf []byte, version int, size int64) ([]Inclusion, error) {
	if version > len(a.schemas) || a.history.Version(version).Stored.Width() != len(leaf)-leafHeader {
		return nil, tampered("the record's schema version %d is not the signed one", version)
	}
	indexes := []int64{0, a.schemas[version-1]}
	s := a.history.Version(version).Stored
	for i, f := range s.Fields() {
		strings := a.strings[a.history.Original(f.Name)]
		if code := s.Uint(leaf[leafHeader:], i); code >= 1 && code <= uint64(len(strings)) && strings[code-1].entry < size {
			indexes = append(indexes, strings[code-1].entry)
		}
	}
	entries := make([]Inclusion, len(indexes))
	for i, index := range indexes {
		path, err := tlog.ProveRecord(size, index, a.tree)
		if err != nil {
			return nil, tampered("the checkpoint does not cover audit entry %d", index)
		}
		entries[i] = Inclusion{Index: index, Leaf: a.entries[index], Path: path}
	}
	return entries, nil
}

// ProveConsistency returns a proof that the checkpoint newer extends older: nothing that older covers was
// changed or removed from the trees. It also works for records that retention has deleted. A zero newer
// stands for the newest checkpoint.
func (l *Log) ProveConsistency(ctx context.Context, older, newer Checkpoint) (p *Proof, err error) {
	err = l.proving(ctx, newer, func(r *records, c Checkpoint) (err error) {
		switch {
		case older.Stream != c.Stream:
			return fmt.Errorf("%w: the older checkpoint is of the stream %x, not %x",
				stream.ErrStreamChanged, older.Stream, l.id)
		case older.Generation != c.Generation:
			return fmt.Errorf("%w: the checkpoints are of generations %d and %d, which do not extend each other",
				ErrNotSigned, older.Generation, c.Generation)
		}
		if err := r.t.extends(r, older); err != nil {
			return err
		}
		if older.Size > c.Size || older.AuditSize > c.AuditSize {
			return fmt.Errorf("%w: the checkpoint that should be older is newer", stream.ErrOption)
		}
		p = &Proof{Version: proofVersion, Checkpoint: c, Consistency: &Consistency{Older: older}}
		if older.Size > 0 {
			if p.Consistency.Path, err = tlog.ProveTree(c.Size, older.Size, readerOf(r.t.hasher(r).hash)); err != nil {
				return err
			}
		}
		if p.Consistency.AuditPath, err = tlog.ProveTree(c.AuditSize, older.AuditSize, r.t.audit.tree); err != nil {
			return err
		}
		return p.checkConsistency()
	})
	if err != nil {
		return nil, err
	}
	return p, nil
}
