package stream

import (
	"errors"
	"io/fs"
	"path/filepath"
	"sync/atomic"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/catalogue"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
)

// The bucket's catalogue, which package tier writes, is a local list of tiered segments. It lets a snapshot skip and
// count those segments without a request. Parts and all reads still ask the bucket, because records can expire.

// A catalogueView is a RemoteView backed by the catalogue. Its files have headers and bounds, but no records.
type catalogueView struct {
	*catalogue.Archive
	place   *gapLookup
	schemas map[uint32]*schema.Schema
	groups  []atomic.Pointer[catalogue.Group] // loaded on first use
}

// bucketCatalogue returns the catalogue of the snapshot's bucket, or nil if there is no bucket or no usable catalogue.
func (snap *Snapshot) bucketCatalogue() *catalogueView {
	r := &snap.remote
	if r.source == nil {
		return nil
	}
	r.catalogueRead.Do(func() { r.catalogue = snap.readBucketCatalogue() })
	return r.catalogue
}

// readBucketCatalogue reads the list of groups, and reuses the groups that earlier snapshots have read.
func (snap *Snapshot) readBucketCatalogue() *catalogueView {
	a, err := catalogue.ReadArchive(snap.gone.fsys, snap.gone.dir, snap.v.lineages)
	if err != nil || a.Stream != snap.gone.id {
		return nil
	}
	c := &catalogueView{Archive: a, place: snap.gone, schemas: schemasByTag(snap.Versions(), a.Stream),
		groups: make([]atomic.Pointer[catalogue.Group], len(a.Groups))}
	old := snap.v.owner.bucketCatalogue.Swap(c)
	if old == nil {
		return c
	}
	for i, s := range a.Groups {
		if k := old.Archive.Find(s.First); k < len(old.Groups) && old.Groups[k] == s {
			c.groups[i].Store(old.groups[k].Load())
		}
	}
	return c
}

func (c *catalogueView) First() Seq          { return Seq(c.Floor) }
func (c *catalogueView) Start() (Seq, error) { return Seq(c.Manifest.Start), nil }
func (c *catalogueView) Close()              {}

func (c *catalogueView) Find(seq Seq) (f *segment.File, next Seq, err error) {
	k := c.Archive.Find(uint64(seq))
	if k == len(c.Groups) {
		return nil, Seq(c.End), nil
	}
	if first := Seq(c.Groups[k].First); first > seq {
		return nil, first, nil
	}
	g, err := c.load(k)
	if err != nil {
		return nil, 0, err
	}
	i := g.Find(uint64(seq))
	if first := Seq(g.First(i)); first > seq {
		return nil, first, nil
	}
	f, err = segment.OpenListed(noFiles{}, "", c.schemas, g, i)
	return f, 0, err
}

// load returns group k of the catalogue, reading it from disk on first use.
func (c *catalogueView) load(k int) (*catalogue.Group, error) {
	if g := c.groups[k].Load(); g != nil {
		return g, nil
	}
	g, err := c.Group(c.place.fsys, c.place.dir, c.Groups[k])
	if err == nil {
		c.groups[k].Store(g)
	}
	return g, err
}

// headerAt returns the header of the first segment that ends after seq. c may be nil.
func (c *catalogueView) headerAt(seq uint64) (h segment.Header, ok bool) {
	if c == nil {
		return h, false
	}
	k := c.Archive.Find(seq)
	if k == len(c.Groups) {
		return h, false
	}
	g, err := c.load(k)
	if err != nil {
		return h, false
	}
	raw := g.Header(g.Find(seq))
	h, err = segment.DecodeHeader(raw[:])
	return h, err == nil
}

// noFiles is an empty file system, for segments known only from the catalogue. Only a footer read tries to open them.
type noFiles struct{ disk.FS }

func (noFiles) Open(string) (disk.File, error) { return nil, fs.ErrNotExist }

// groupAt returns the totals of the catalogue group that begins at seq. It returns false if there is no such group, or
// if the group has a gap or extends beyond upTo. c may be nil.
func (c *catalogueView) groupAt(seq, upTo uint64) (catalogue.Totals, bool) {
	if c == nil {
		return catalogue.Totals{}, false
	}
	k := c.Archive.Find(seq)
	if k == len(c.Groups) {
		return catalogue.Totals{}, false
	}
	t := c.Groups[k].Totals
	return t, t.First == seq && t.End <= upTo && t.Records == t.End-t.First
}

// catalogued returns the tiered part that holds seq. It contacts the bucket only if the local catalogue has no answer.
func (snap *Snapshot) catalogued(seq, upTo uint64) (p Part, at uint64, err error) {
	if c := snap.bucketCatalogue(); c != nil && seq < c.End {
		p, at, err = snap.partIn(c, seq, upTo)
		if err == nil || errors.Is(err, ErrDropped) {
			return p, at, err
		}
	}
	return snap.elsewhere(seq, upTo)
}

// unconfirmed reports whether the part is known only from the catalogue of the bucket.
func (p Part) unconfirmed() bool { return p.far && p.n.remote.current(p.file).Listed() }

// confirm asks the bucket for a part that is known only from the catalogue. Later reads use the bucket's file.
func (p Part) confirm() error {
	found, _, err := p.n.elsewhere(uint64(p.First), uint64(p.End))
	if gap, ok := errors.AsType[*DroppedError](err); ok {
		return &DroppedError{From: p.First, To: p.End, Reason: gap.Reason}
	}
	if err != nil {
		return err
	}
	if a, b := found.file.Header(), p.file.Header(); a.First != b.First || a.Count != b.Count || a.CRC != b.CRC {
		return notAsListed(p.n.bucketCataloguePath(), b)
	}
	moved := &p.n.remote.moved
	moved.CompareAndSwap(nil, new(movedFiles))
	moved.Load().copies.LoadOrStore(p.file, found.file)
	return nil
}

func (snap *Snapshot) bucketCataloguePath() string {
	return filepath.Join(snap.gone.dir, metafile.Tier, catalogue.ArchiveFile)
}

// checkCatalogues returns an error if a catalogue entry disagrees with the part's file. Such an entry can hide records.
func (p Part) checkCatalogues(actual *segment.File) error {
	h := actual.Header()
	if !p.far {
		if actual == p.file && !p.file.AsListed(actual) {
			return notAsListed(filepath.Join(p.n.gone.dir, catalogue.Folder), h)
		}
		return nil
	}
	c := p.n.bucketCatalogue()
	if c == nil {
		return nil
	}
	right := h.First >= c.Floor
	if k := c.Archive.Find(h.First); k < len(c.Groups) && c.Groups[k].First <= h.First {
		right = c.Groups[k].MinTime <= h.MinTime && h.MaxTime <= c.Groups[k].MaxTime
	}
	listed, _, _ := c.Find(Seq(h.First)) // ignore errors: an unreadable group cannot make a query skip records
	if !right || listed != nil && !listed.AsListed(actual) {
		return notAsListed(p.n.bucketCataloguePath(), h)
	}
	return nil
}

// TieredTotals returns the totals of the segments in TieredSegments. It uses the catalogue where possible.
func (snap *Snapshot) TieredTotals() (sum catalogue.Totals, _ error) {
	for _, r := range snap.Tiered() {
		end := min(uint64(r.To), snap.end)
		for seq := uint64(r.From); seq < end; {
			t, whole := snap.bucketCatalogue().groupAt(seq, end)
			if !whole {
				p, at, err := snap.catalogued(seq, end)
				if errors.Is(err, ErrDropped) {
					seq = at
					continue
				}
				if err != nil {
					return catalogue.Totals{}, err
				}
				t = catalogue.TotalsOf(p.file.Header(), p.file.Size())
				t.First, t.End, t.Records = seq, uint64(p.End), uint64(p.Len())
			}
			sum.Add(t)
			seq = t.End
		}
	}
	return sum, nil
}
