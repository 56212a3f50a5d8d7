package evidence

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"example.com/ledger/internal/format/evidencelog"
	"example.com/ledger/stream"
)

// recheckRecords is how many of the newest signed records are hashed again before the first signature.
const recheckRecords = 1 << 16

const rollbackRemedy = "restore the missing records, or start a new generation"

// confirm returns an error unless the stream extends every checkpoint that is known. The first call also
// rehashes the newest signed records and asks the anchors, which finds a restore followed by other appends.
func (l *Log) confirm(ctx context.Context, snap *stream.Snapshot) error {
	t := l.t
	if signed := t.seq(t.size()); uint64(snap.End()) < signed {
		l.confirmed = false
		return tampered("the stream ends before record %d, but records up to %d were signed; %s",
			snap.End(), signed-1, rollbackRemedy)
	}
	if l.confirmed {
		return nil
	}
	if err := l.confirmOrigin(ctx); err != nil {
		return err
	}
	from := max(0, t.size()-recheckRecords)
	if end, isCopy, err := evidencelog.CopyEnd(l.host.FS, l.dir); err != nil {
		return err
	} else if isCopy {
		from = min(from, t.index(end))
	}
	r := t.records(ctx, snap)
	defer r.close()
	from = t.skipMatching(r, from, t.index(localFirst(snap)))
	err := t.compareRecords(r, from, t.size(), func(x node, err error) error {
		if errors.Is(err, ErrTampered) {
			return fmt.Errorf("%w; %s", err, rollbackRemedy)
		}
		return nil // unreadable records are for verify and repair, and no reason to stop signing
	})
	if err != nil {
		return err
	}
	if err := l.compareAnchors(ctx, r); err != nil {
		return err
	}
	l.confirmed = true
	if l.host.Writer {
		l.adoptIntents()
	}
	return nil
}

// skipMatching compares the records with cached nodes, which takes no frame of the log. It returns the leaf from
// which compareRecords must continue. It reads no record before the leaf local.
func (t *tree) skipMatching(r *records, from, local int64) int64 {
	from = max(from, local)
	for x := (node{cachedLevel, from >> cachedLevel}); x.from() >= local && x.to() <= t.size(); x.n++ {
		tiles := make([]Hash, 0, 1<<(cachedLevel-tileLevel))
		for tile := range cover(x.from(), x.to()) {
			h, err := r.hash(tile)
			if err != nil {
				return from
			}
			tiles = append(tiles, h)
		}
		if fold(tiles) != t.cached[x] {
			break
		}
		from = x.to()
	}
	return from
}

// confirmGeneration returns an ErrTampered if only others have signed a later generation. Starting one needs no
// earlier key, so anyone can list this signer's key in theirs, and its signature would vouch for their deletions.
// A cluster's nodes do continue each other's generations, which they get from the replicated log.
func (l *Log) confirmGeneration() error {
	t := l.t
	if t.log.Generation == 1 || l.host.Commit != nil {
		return nil
	}
	var own PublicKeys
	for _, k := range l.o.Keys {
		own = append(own, k.Public)
	}
	for _, change := range t.keyChanges {
		if _, err := change.checkpoint.Verify(own); err == nil {
			return nil
		}
	}
	if _, err := t.last.Verify(own); err != nil {
		return tampered("generation %d was not started with this key (%v); if its key is yours, rotate from it, "+
			"or else start a new generation", t.log.Generation, err)
	}
	return nil
}

// localFirst returns where the records on the local disk begin.
func localFirst(snap *stream.Snapshot) (first uint64) {
	for _, d := range snap.Tiered() {
		first = max(first, uint64(d.To))
	}
	return first
}

func (l *Log) compareAnchors(ctx context.Context, r *records) error {
	for _, a := range l.o.Anchors {
		c, err := l.latestOf(ctx, a)
		if err != nil {
			return err
		}
		if err := compareAnchored(r, c); err != nil {
			return err
		}
		l.warnIfBehind(a, c)
	}
	return nil
}

// compareAnchored returns an ErrTampered if the stream contradicts an anchor's newest checkpoint.
func compareAnchored(r *records, c Checkpoint) error {
	generation := r.t.log.Generation
	if c.Generation > generation {
		return tampered("the anchor has generation %d, the stream only %d; %s", c.Generation, generation, rollbackRemedy)
	}
	if c.Generation < generation {
		return nil
	}
	err := r.t.extends(r, c)
	if errors.Is(err, ErrTampered) {
		return fmt.Errorf("%w (from the anchor); %s", err, rollbackRemedy)
	}
	return err
}

// extends returns an ErrTampered unless both trees extend those of a checkpoint of their generation.
// It relies on the stored hashes as far as they reach.
func (t *tree) extends(r *records, c Checkpoint) error {
	if end := t.seq(c.Size); uint64(r.snap.End()) < end {
		missing := Range{uint64(r.snap.End()), end}
		return rangeError{tampered("the stream ends before record %d, but the checkpoint covers records up to %d",
			missing.From, end-1), missing}
	}
	if c.AuditSize > t.audit.size() {
		return tampered("the audit log has %d entries, but the checkpoint covers %d", t.audit.size(), c.AuditSize)
	}
	if t.audit.tree.root(c.AuditSize) != c.AuditRoot {
		return tampered("the first %d entries of the audit log differ from the checkpoint", c.AuditSize)
	}
	root, err := tlog.TreeHash(c.Size, readerOf(t.hasher(r).hash))
	if deleted(err) {
		return tampered("the log does not have the checkpoint of %d records, and some of them are gone: %v", c.Size, err)
	}
	if err == nil && root != c.Root {
		return rangeError{tampered("the first %d records differ from the checkpoint", c.Size),
			Range{t.seq(0), t.seq(c.Size)}}
	}
	return err
}

// compareRecords hashes the records again for each stored subtree that ends in (from, to]. It calls
// problem for each one that differs (ErrTampered) or that has records that cannot be checked.
func (t *tree) compareRecords(r *records, from, to int64, problem func(node, error) error) error {
	for _, ref := range t.framesOver(from, to) {
		subtrees, err := t.subtrees(ref)
		if err != nil {
			return err
		}
		for _, x := range subtrees {
			if x.to() <= from || x.to() > to {
				continue
			}
			h, err := t.rehash(r, x.node)
			if r.ctx.Err() != nil {
				return r.ctx.Err()
			}
			if err == nil && h != x.hash {
				err = tampered("records among %d to %d differ from what was signed", t.seq(x.from()), t.seq(x.to()-1))
			}
			if err != nil {
				if err := problem(x.node, err); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// rehash computes a node from all of its records that exist, and from edges for the others.
func (t *tree) rehash(r *records, x node) (Hash, error) {
	h, err := r.hash(x)
	if !errors.Is(err, stream.ErrDropped) {
		return h, err
	}
	if r.allMissing(x) {
		if h, ok := t.edges[x]; ok {
			return h, nil
		}
		if len(t.edges) == 0 || x.level == 0 {
			return h, err
		}
	}
	return x.fromChildren(func(child node) (Hash, error) { return t.rehash(r, child) })
}

// confirmOrigin is confirmGeneration, which a stream that a new cluster adopts may also pass by inherited.
func (l *Log) confirmOrigin(ctx context.Context) error {
	refusal := l.confirmGeneration()
	if refusal == nil || !l.host.Adopting {
		return refusal
	}
	ok, err := l.inherited(ctx)
	if err != nil || ok {
		return err
	}
	return refusal
}

// inherited reports whether an unbroken chain of signatures leads to the current generation, from the first one or
// from a key of this signer. Any node of a lost cluster may have started it, but not someone without a key.
func (l *Log) inherited(ctx context.Context) (bool, error) {
	var keys PublicKeys
	for _, k := range l.o.Keys {
		keys = append(keys, k.Public)
	}
	for generation := 1; generation < l.t.log.Generation; generation++ {
		t, err := l.load(ctx, generation)
		if errors.Is(err, ErrTampered) || errors.Is(err, stream.ErrCorrupt) {
			continue // a lost log is a reason for a new generation
		}
		if err != nil {
			return false, err
		}
		if generation == 1 && len(t.keyChanges) > 0 {
			keys = append(keys, t.keyChanges[0].entry.AddKeys...)
		}
		keys = t.trusted(keys).without(t.audit.retired)
	}
	_, err := l.t.last.Verify(l.t.trusted(keys))
	return err == nil, nil
}
