package tier

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
	"example.com/ledger/stream"
)

// The catalogue is a local copy of the headers and bounds in a root and its parts. Snapshots use it to rule out tiered
// segments without a request. Confirm and Expire never read it.

// digest identifies the segments that a root lists.
func (r *manifest) digest() Sum {
	b := fmt.Appendln(nil, r.Floor, r.End)
	for _, p := range r.Parts {
		b = append(b, p.SHA256[:]...)
	}
	for _, e := range r.Entries {
		b = append(b, e.SHA256[:]...)
	}
	return sha256.Sum256(b)
}

// readCatalogue returns nil if there is no usable catalogue.
func (t *Tier) readCatalogue() *catalogue.Archive {
	drops, err := t.readDrops()
	if err != nil {
		return nil
	}
	a, _ := catalogue.ReadArchive(t.fsys, t.dir, drops.Lineages) // the bucket has the same facts
	return a
}

// updateCatalogue makes the catalogue that of the newest root that was seen. A failure is only logged, because uploads
// and retention must work on a full disk.
func (t *Tier) updateCatalogue(ctx context.Context) {
	t.cataloguing.Lock()
	defer t.cataloguing.Unlock()
	root := t.seen()
	if root == nil {
		return
	}
	err := disk.ErrNoSpace
	if t.hasRoom() {
		err = t.writeCatalogue(ctx, &view{store: t.store, root: root})
	}
	if err == nil {
		return
	}
	if old := t.readCatalogue(); old != nil && old.Floor != root.Floor { // it would count expired records
		_ = t.fsys.Remove(filepath.Join(t.dir, metafile.Tier, catalogue.ArchiveFile))
	}
	if ctx.Err() == nil && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, fs.ErrNotExist) {
		t.store.warn.warn("cannot update the catalogue: queries and statistics may need the bucket", err)
	}
}

// reinstatedSince reports whether the catalogue shows that expired records have come back after a root.
func (t *Tier) reinstatedSince(root *manifest) bool {
	if root.Floor == root.erasedEnd() {
		return false
	}
	c := t.readCatalogue()
	return c != nil && c.Floor < root.Floor
}

// noteExpiry updates a catalogue that has missed an expiry by another copy of the stream, or by an earlier release.
func (t *Tier) noteExpiry(ctx context.Context, root *manifest) {
	if old := t.readCatalogue(); old != nil && old.Floor != root.Floor {
		t.updateCatalogue(ctx)
	}
}

func (t *Tier) writeCatalogue(ctx context.Context, v *view) error {
	now, err := streamdir.ReadIdentity(t.fsys, t.dir)
	if err != nil || now.ID != t.id() || !t.place.sameBucket(newProgress(stream.Info{Tier: now.Tier})) {
		return err // only the bucket of the stream's settings has a catalogue
	}
	drops, err := t.readDrops()
	if err != nil {
		return err
	}
	root := v.root
	start, err := t.store.start(ctx, root)
	if err != nil {
		return err
	}
	b := catalogueBuilder{t: t, v: v}
	b.next.Manifest = catalogue.Manifest{Stream: t.info.ID, Origin: catalogue.Origin(now.Tier, drops.Lineages, root.End),
		Digest: root.digest(), Start: start, Floor: root.Floor, End: root.End}
	old := t.readCatalogue()
	if old != nil && old.Start == start && old.Floor <= root.Floor && old.End <= root.End {
		err = b.build(ctx, old)
		if err == nil && b.next.Manifest == old.Manifest && slices.Equal(b.next.Groups, old.Groups) {
			return nil
		}
	} else {
		err = errOtherSegments
	}
	if errors.Is(err, errOtherSegments) {
		err = b.build(ctx, new(catalogue.Archive))
	}
	if err != nil {
		return err
	}
	return b.next.Write(t.fsys, t.dir)
}

// errOtherSegments means that a root does not continue the one of the old catalogue, as after a repair.
var errOtherSegments = errors.New("the manifest lists other segments than the catalogue")

// A catalogueBuilder makes the catalogue of a root. It fetches only the entries that an older catalogue lacks.
type catalogueBuilder struct {
	t       *Tier
	v       *view
	next    catalogue.Archive
	pending []catalogue.Entry // of the group that follows those in next
}

func (b *catalogueBuilder) build(ctx context.Context, old *catalogue.Archive) error {
	t, root := b.t, b.v.root
	b.next.Groups, b.pending = nil, nil
	at := root.Floor
	for i, s := range old.Groups {
		if s.First < root.Floor || !old.Intact(t.fsys, t.dir, &s) {
			continue
		}
		if err := b.fetch(ctx, at, s.First); err != nil {
			return err
		}
		at = s.End
		if i < len(old.Groups)-1 || old.Digest == b.next.Digest {
			b.next.Groups = append(b.next.Groups, s)
		} else if err := b.resume(ctx, old, s); err != nil {
			return err
		}
	}
	if err := b.fetch(ctx, at, root.End); err != nil {
		return err
	}
	missing, _ := root.size()
	for _, s := range b.next.Groups {
		missing -= int(s.Segments)
	}
	if missing != 0 {
		return errOtherSegments
	}
	return nil
}

// resume continues the last group of the old catalogue, whose last segment the root must list.
func (b *catalogueBuilder) resume(ctx context.Context, old *catalogue.Archive, s catalogue.Summary) error {
	entries, err := old.Entries(b.t.fsys, b.t.dir, s)
	if err != nil {
		return errOtherSegments
	}
	last := entries[len(entries)-1].Header
	e, ok, err := b.v.at(ctx, last.First)
	if err != nil {
		return err
	}
	if !ok || e.header() != last {
		return errOtherSegments
	}
	b.pending = entries
	return nil
}

// fetch adds the root's segments that begin in [from, to), and ends the group.
func (b *catalogueBuilder) fetch(ctx context.Context, from, to uint64) error {
	for from < to {
		e, ok, err := b.v.at(ctx, from)
		if err != nil {
			return err
		}
		if !ok || e.First >= to {
			break
		}
		if len(b.pending) == catalogue.GroupMax {
			if err := b.endGroup(); err != nil {
				return err
			}
		}
		listed := catalogue.Entry{Header: e.header(), Size: e.Size}
		if f, err := b.t.openIn(&object{e: e}, e.key()); err == nil { // otherwise a read reports it
			listed = catalogue.Describe(f)
		}
		b.pending = append(b.pending, listed)
		from = e.end()
	}
	return b.endGroup()
}

func (b *catalogueBuilder) endGroup() error {
	entries := b.pending
	b.pending = nil
	if len(entries) == 0 {
		return nil
	}
	return b.next.Append(b.t.fsys, b.t.dir, entries)
}

// cataloguedIn returns a function that reports whether the catalogue shows that root lists a segment. It saves an
// upload from fetching all the parts. Pass it segments in order.
func (t *Tier) cataloguedIn(root *manifest) func(segment.Header) bool {
	a := t.readCatalogue()
	if a == nil || a.Digest != root.digest() {
		return func(segment.Header) bool { return false }
	}
	var g *catalogue.Group
	current := len(a.Groups)
	return func(h segment.Header) bool {
		k := a.Find(h.First)
		if k == len(a.Groups) {
			return false
		}
		if k != current {
			current = k
			g, _ = a.Group(t.fsys, t.dir, a.Groups[k]) // the bucket is asked instead
		}
		if g == nil {
			return false
		}
		raw := g.Header(g.Find(h.First))
		listed, err := segment.DecodeHeader(raw[:])
		return err == nil && listed == h
	}
}

// UpdateCatalogue is for package stream, whose index rules out only the tiered segments that the catalogue lists.
func (v *remoteView) UpdateCatalogue() { v.r.t.updateCatalogue(v.ctx) }
