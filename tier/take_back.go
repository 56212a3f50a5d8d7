package tier

// A copy on another machine cannot be told from a directory that has moved, so it uploads: see copies.go. The original
// has uploaded the records 0 to 2, and such a copy then stores its own 3 to 7. This file limits that damage:
//
//   - The copy marks its roots as Unadopted, before it stores any record.
//   - The original compares its records again with each such root, and so never continues the copy's.
//   - Its adoption then takes the archive back: the next root ends at 3. The copy's objects are not deleted.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"example.com/ledger/stream"
)

// mayBeCopy reports whether the directory uploads although it is not known to be the one that became the owner.
func (t *Tier) mayBeCopy() bool {
	_, doubtful := t.original()
	return doubtful
}

// declareUnadopted commits a root with that mark if the directory may be a copy, and the newest root lacks it.
func (t *Tier) declareUnadopted(ctx context.Context) error {
	if !t.mayBeCopy() {
		return nil
	}
	root, err := t.refresh(ctx)
	if err != nil || root == nil || root.Unadopted {
		return t.failed("upload the settings", err)
	}
	return t.UploadSettings(ctx)
}

// mayTakeBack reports whether this is the directory that became the owner, and a copy of it has uploaded since.
func (t *Tier) mayTakeBack(root *manifest) bool {
	if root == nil || !root.Unadopted || t.replicated() {
		return false
	}
	original, doubtful := t.original()
	s, err := readState(t.fsys, t.dir, t.id())
	// An interrupted adoption has left a higher epoch.
	return err == nil && s.Epoch >= root.Epoch && original == "" && !doubtful
}

// withRemedy adds to an ErrForked how the original takes its archive back.
func (t *Tier) withRemedy(err error) error {
	if !errors.Is(err, ErrForked) || !t.mayTakeBack(t.seen()) {
		return err
	}
	return fmt.Errorf("%w; a copy of this directory has uploaded there without an adoption; if that is a test system, "+
		"take the archive back with ledgerctl tier adopt %s", err, t.dir)
}

// ownPart returns a root without what follows the last segment that the stream shares with it.
func (t *Tier) ownPart(ctx context.Context, root *manifest, s *source) (*manifest, error) {
	v := &view{store: t.store, root: root}
	end, err := t.sharedEnd(ctx, v, s.snap)
	if err != nil {
		return nil, err
	}
	own := root.clone()
	cut := slices.IndexFunc(own.Parts, func(p manifestPart) bool { return p.End > end })
	if cut >= 0 {
		if own.Entries, err = t.store.part(ctx, own.Parts[cut]); err != nil {
			return nil, err
		}
		own.Parts = own.Parts[:cut]
	}
	own.End, own.Entries, own.Sources = end, own.Entries[:find(own.Entries, end)], nil
	for len(own.Tables) > 0 && own.Tables[len(own.Tables)-1].End > end { // other engines read all tables in the folder
		last := own.Tables[len(own.Tables)-1]
		own.Dying = append(own.Dying, doomed{Key: last.Key(), SHA256: last.SHA256, Root: root.Number + 1})
		own.Tables = own.Tables[:len(own.Tables)-1]
	}
	err = t.compareEvidence(own, s)
	if errors.Is(err, ErrForked) { // the stream's own log is stored afresh
		own.Evidence = nil
		own.Files = slices.DeleteFunc(own.Files, func(r objectRef) bool { return isEvidenceFile(r.Name) })
	} else if err != nil {
		return nil, err
	}
	t.store.warn.warn("taking the archive back", fmt.Errorf("%s no longer lists what the copy has uploaded from record "+
		"%d on; those objects are not deleted", t.store.name(""), end))
	return own, nil
}

// checkShared returns ErrForked unless all segments of a root are the stream's own.
func (t *Tier) checkShared(ctx context.Context, root *manifest, snap *stream.Snapshot) error {
	end, err := t.sharedEnd(ctx, &view{store: t.store, root: root}, snap)
	if err == nil && end < root.End {
		return fmt.Errorf("%w: from %d", ErrForked, end)
	}
	return err
}

// sharedEnd returns the end of the bucket's segments that are the stream's own. Those that the stream has dropped are,
// because retention has compared them.
func (t *Tier) sharedEnd(ctx context.Context, v *view, snap *stream.Snapshot) (uint64, error) {
	end := min(v.root.End, uint64(snap.End()))
	for p, err := range snap.Parts(snap.First(), stream.Seq(end)) {
		if errors.Is(err, stream.ErrDropped) {
			continue
		}
		if err != nil {
			return 0, err
		}
		h, sealed := p.Header()
		if sealed {
			err = t.compareLocal(ctx, v, h)
		}
		if !sealed || errors.Is(err, ErrForked) {
			end = uint64(p.First)
			break
		}
		if err != nil {
			return 0, err
		}
	}
	e, listed, err := v.at(ctx, end)
	if err != nil {
		return 0, err
	}
	if listed && e.First < end { // the copy has sealed elsewhere
		end = e.First
	}
	if slices.ContainsFunc(snap.Tiered(), func(r stream.DroppedError) bool { return uint64(r.To) > end }) {
		return 0, fmt.Errorf("%w: the segment from %d has records of both copies, which this one no longer has",
			ErrForked, end)
	}
	return max(end, v.root.Floor), nil
}
