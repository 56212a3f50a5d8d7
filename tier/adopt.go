package tier

import (
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

// Adopt makes this copy of the stream the bucket's owner: a restored one, but never a
// backup. The copy that was it before is fenced from then on, wherever it is. It is ErrForked if
// this copy lacks records that the bucket has, or has others in their place: restore it first.
//
// The owner may call it too, to fence the copies of its directory. A directory that is such a copy, or that has moved,
// must call it before it can shorten KeepDays. If a copy has uploaded other records without an adoption, the original
// takes the archive back: the bucket no longer lists those records.
func (t *Tier) Adopt(ctx context.Context) error {
	if err := backup.CheckWritable(t.fsys, t.dir); err != nil {
		return t.failed("adopt", err)
	}
	err := t.withTurn(ctx, func() error {
		return t.withSource(func(s *source) error { return t.adopt(ctx, s, nil) })
	})
	return t.failed("adopt", err)
}

// adopt takes the bucket over; with from, only from that owner.
func (t *Tier) adopt(ctx context.Context, s *source, from *tierapi.Owner) error {
	for {
		base, err := t.refresh(ctx)
		if err != nil {
			return err
		}
		if original, _ := t.original(); base == nil && original != "" && from == nil {
			return t.markLocation() // the first upload makes it the owner
		}
		if base == nil {
			return fmt.Errorf("%w: the first upload makes this copy its owner", ErrNone)
		}
		decides, err := t.mayShorten(ctx, base.Files)
		if err != nil {
			return err
		}
		switch {
		case from != nil && *from != (tierapi.Owner{Owner: base.Owner, Epoch: base.Epoch}):
			return nil
		case t.o.Owner == base.Owner && t.owns(t.state, base) && decides && !base.Unadopted: // a new epoch would fence nobody
			return nil
		}
		t.compared = false
		t.state.End = 0 // that of the copy before is in the root
		shipped, err := t.store.tailEnd(ctx, base)
		if err != nil {
			return err
		}
		next, takenBack, err := t.adoptable(ctx, base, s, shipped)
		if err != nil {
			return err
		}
		next.Number, next.Index = base.Number+1, s.index()
		next.Owner, next.Epoch, next.Name = newOwner(), base.Epoch+1, t.name()
		next.Shipped, next.Unadopted = 0, false // the new epoch has no pieces
		if t.o.Owner != "" {
			next.Owner = t.o.Owner
		}
		// Before the root: whoever dies here is fenced, and adopts again.
		state := tierState{Stream: t.id(), Owner: next.Owner, Epoch: next.Epoch, End: next.End}
		if err := t.setState(state); err != nil {
			return err
		}
		if err := t.adoptKeepDays(ctx, next, s.files, from == nil); err != nil {
			return err
		}
		if takenBack { // the bucket has the copy's consumers, strings and settings
			next.noteSchema(s.files)
			if err := s.files.store(ctx, t, next); err != nil {
				return err
			}
		}
		if err = t.commit(ctx, next); err == nil {
			t.settleOwnDays(ctx)
			err = t.carryTail(ctx, next, s, min(shipped, s.durable))
		}
		if err != errOutrun {
			return err
		}
	}
}

// adoptable returns a copy of base that the stream can continue. shipped is the end of its tail.
func (t *Tier) adoptable(ctx context.Context, base *manifest, s *source,
	shipped uint64) (_ *manifest, takenBack bool, _ error) {
	err := t.compare(ctx, base, s.snap)
	if err == nil {
		err = t.compareEvidence(base, s)
	}
	if errors.Is(err, ErrForked) && t.mayTakeBack(base) {
		own, err := t.ownPart(ctx, base, s)
		return own, true, err
	}
	if err != nil {
		return nil, false, err
	}
	return base.clone(), false, t.keepDictionary(ctx, base, s.files, shipped)
}

// adoptKeepDays puts this directory's setting in force, and records it in next. A server may know the directory by
// another path, and so could not record a shorter one itself. Only an adoption on request overrules another directory.
func (t *Tier) adoptKeepDays(ctx context.Context, next *manifest, files *smallFiles, requested bool) error {
	if err := t.markLocation(); err != nil {
		return err
	}
	wanted, err := t.wantedDays()
	if err != nil {
		return err
	}
	recorded, err := t.recordedDays(ctx, next.Files)
	if err != nil || recorded.days == wanted {
		return err
	}
	if requested {
		if err := t.writeOwnDays(recorded.days); err != nil {
			return err
		}
	}
	next.noteSchema(files)
	return files.store(ctx, t, next)
}

// tailEnd returns the end of the pieces that continue a root.
func (s *store) tailEnd(ctx context.Context, root *manifest) (uint64, error) {
	chain, err := s.pieces(ctx, root.Epoch, root.End)
	if len(chain) == 0 {
		return root.End, err
	}
	return chain[len(chain)-1].end, err
}

// carryTail stores the records between a new owner's root and end again. A restore reads only the
// pieces of the newest epoch, so an adoption would otherwise move the recovery point back.
func (t *Tier) carryTail(ctx context.Context, root *manifest, s *source, end uint64) error {
	t.tail.mu.Lock()
	defer t.tail.mu.Unlock()
	t.tail.epoch, t.tail.sent = 0, nil
	step := tailMax / newestWidth(s.snap)
	for from := root.End; from < end; from += step {
		err := t.shipPieces(ctx, root, s, from, min(end, from+step))
		if errors.Is(err, stream.ErrDropped) {
			return nil // retention deleted them while the stream had no bucket
		}
		if err != nil {
			return fmt.Errorf("the bucket is adopted, but the recovery point is %d until the next upload: %w", from, err)
		}
	}
	return nil
}
