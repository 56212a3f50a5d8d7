package tier

import (
	"context"

	"example.com/ledger/stream"
)

// A Status is how far a bucket is with a stream.
type Status struct {
	Root     uint64 // the newest one's number; 0 if there is none
	Owner    string
	Epoch    uint64
	Fenced   bool // another copy owns it
	First    stream.Seq
	End      stream.Seq
	Recovery stream.Seq // a machine that is lost now leaves the records below
	Segments int
	Bytes    int64  // of the segments' objects
	Dying    int    // objects that wait to be deleted
	Behind   uint64 // durable records that aren't there yet
	Held     string // as in ExpireReport, but without locks, which only an attempt to delete reveals

	// Reinstatable is the number of expired records that the next upload may bring back.
	Reinstatable uint64
	// KeepDays is the setting that the bucket has recorded. Other copies of the directory expire by it.
	KeepDays int
}

// Status asks for the newest root, and compares it with the stream. It changes nothing.
func (t *Tier) Status(ctx context.Context) (Status, error) {
	s, err := t.status(ctx)
	return s, t.failed("status", err)
}

func (t *Tier) status(ctx context.Context) (s Status, err error) {
	r, err := stream.OpenReader(t.dir)
	if err != nil {
		return s, err
	}
	defer r.Close()
	durable := r.Cursors().Durable
	state, err := readState(t.fsys, t.dir, t.id())
	if err != nil {
		return s, err
	}
	root, err := t.refresh(ctx)
	if err != nil {
		return s, err
	}
	if root == nil {
		snap, err := r.Snapshot()
		if err != nil {
			return s, err
		}
		defer snap.Close()
		return Status{Behind: uint64(durable - min(durable, snap.First()))}, nil
	}
	s = Status{Root: root.Number, Owner: root.Owner, Epoch: root.Epoch,
		Fenced: !t.owns(state, root),
		First:  stream.Seq(root.first()), End: stream.Seq(root.End), Dying: len(root.Dying),
		Behind: uint64(durable - min(durable, stream.Seq(root.End)))}
	recovery, err := t.store.tailEnd(ctx, root)
	if err != nil {
		return s, err
	}
	s.Recovery = stream.Seq(recovery)
	s.Segments, s.Bytes = root.size()
	recorded, err := t.recordedDays(ctx, root.Files)
	s.KeepDays = recorded.days
	if err != nil || s.Fenced {
		return s, err
	}
	if err := t.describeExpiry(ctx, root, &s); !damage(err) { // Verify reports damage
		return s, err
	}
	return s, nil
}

// describeExpiry fills in the parts of a status that depend on the stream's KeepDays.
func (t *Tier) describeExpiry(ctx context.Context, root *manifest, s *Status) error {
	life, err := t.lifetime(ctx, root)
	if err != nil {
		return err
	}
	if s.Held, err = t.heldBack(ctx, root, life); err != nil {
		return err
	}
	found, err := t.findExpired(ctx, root, life.cutoff)
	if err != nil {
		return err
	}
	kept := found.keptFrom(life.cutoff, root.Floor)
	s.Reinstatable = root.Floor - kept
	if kept < root.lapsedFrom() {
		s.Held = life.keepsExpired(kept, root.lapsedFrom())
	}
	return nil
}

// size returns the number of segments, and their bytes.
func (r *manifest) size() (segments int, bytes int64) {
	for _, p := range r.Parts {
		segments += p.Count
		bytes += p.Bytes
	}
	for _, e := range r.Entries {
		segments++
		bytes += e.objectSize()
	}
	return segments, bytes
}
