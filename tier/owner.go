package tier

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"example.com/ledger/internal/backup"
	"example.com/ledger/internal/remote/tierapi"
	"example.com/ledger/stream"
)

var errReplicated = fmt.Errorf("%w: its leader writes to the bucket; see cluster.RequestTier", stream.ErrReplicated)

// replicated reports whether the stream is a cluster's. Then the owner is the cluster's ID, in any
// epoch, and there is no State on disk.
func (t *Tier) replicated() bool { return t.info.Durability == stream.Replicated }

// owns reports whether this copy of the stream, whose state is s, may follow a root.
func (t *Tier) owns(s tierState, root *manifest) bool {
	if t.replicated() {
		return root.Owner == t.o.Owner
	}
	original, _ := t.original()
	return s.Owner == root.Owner && s.Epoch == root.Epoch && original == ""
}

func (t *Tier) checkOwner(s tierState, root *manifest) error {
	if err := t.checkOriginal(); err != nil {
		return err
	}
	if t.owns(s, root) {
		return nil
	}
	return fmt.Errorf("%w: manifest %d belongs to owner %.8s", ErrFenced, root.Number, root.Owner)
}

// refreshOwned reads the newest root, which must exist and be this copy's.
func (t *Tier) refreshOwned(ctx context.Context) error {
	root, err := t.newestRoot(ctx)
	var s tierState
	if err == nil {
		s, err = readState(t.fsys, t.dir, t.id())
	}
	if err == nil {
		err = t.checkOwner(s, root)
	}
	return err
}

// claim makes this copy of the stream the owner of a bucket that has none. It is ErrFenced
// where another copy is it.
func (t *Tier) claim(base *manifest) error {
	if err := t.checkOriginal(); err != nil {
		return err
	}
	s := t.state
	if t.replicated() {
		s = tierState{}
	}
	switch {
	case s.Owner != "" && (base == nil || t.owns(s, base)):
		return nil
	case s.Owner == "" && base == nil:
		if err := backup.CheckWritable(t.fsys, t.dir); err != nil { // a backup would fence its own stream
			return err
		}
		s = tierState{Stream: t.id(), Owner: cmp.Or(t.o.Owner, newOwner()), Epoch: 1}
		if !t.replicated() && t.moved() { // a new owner shares no bucket with the directory that it was copied from
			if err := t.markLocation(); err != nil {
				return err
			}
		}
	case s.Owner == "" && base.Owner == t.o.Owner: // a replica of the one that began
		s = tierState{Stream: t.id(), Owner: base.Owner, Epoch: base.Epoch}
	default:
		return fmt.Errorf("%w: manifest %d belongs to owner %.8s, epoch %d, and this copy is %.8s, epoch %d", ErrFenced,
			base.Number, base.Owner, base.Epoch, cmp.Or(s.Owner, t.o.Owner, "none"), s.Epoch)
	}
	return t.setState(s)
}

// setState stores the state. The caller has the turn.
func (t *Tier) setState(s tierState) error {
	if !t.replicated() {
		if err := t.withReserve(func() error { return s.write(t.fsys, t.dir) }); err != nil {
			return err
		}
	}
	t.state = s
	return nil
}

// noteEnd records that the records below end may be in the bucket. That only helps to notice a lost root, so a full
// disk does without it until the next commit. The caller has the turn.
func (t *Tier) noteEnd(end uint64) error {
	if t.state.End >= end {
		return nil
	}
	s := t.state
	s.End = end
	if !t.replicated() {
		if err := s.write(t.fsys, t.dir); err != nil && !errors.Is(err, stream.ErrNoSpace) {
			return err
		}
	}
	t.state = s
	return nil
}

// shorter is the error for a stream that lacks what the bucket has. A replica only has to catch
// up with what its own cluster has uploaded.
func (t *Tier) shorter(root *manifest) error {
	if t.replicated() && root.Owner == t.o.Owner {
		return tierapi.ErrBehind
	}
	return ErrForked
}

// checkOrder keeps a deposed leader from publishing an older state than the root has.
func (t *Tier) checkOrder(root *manifest, s *source) error {
	switch {
	case s.cut == nil:
	case root == nil && s.cut.Uploaded > 0:
		return lostArchive(t, s.cut.Target)
	case root != nil && root.Index > s.cut.Index:
		return fmt.Errorf("%w: manifest %d is from log entry %d, and this node is at %d; if this persists, "+
			"the cluster's disks were rolled back: restore from the bucket",
			tierapi.ErrBehind, root.Number, root.Index, s.cut.Index)
	}
	return nil
}
