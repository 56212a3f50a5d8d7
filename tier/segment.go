package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/tier/bucket"
)

// storeSegment checks a whole file, stores it, and returns what a root says of it.
func (t *Tier) storeSegment(ctx context.Context, l localSegment) (manifestEntry, error) {
	e, err := t.storeSegmentAs(ctx, l, storing{compress: t.compressing})
	if t.compressing && errors.Is(err, errNoSpool) { // a bucket can hold both forms
		t.store.warn.warn("uploading without compression", err)
		return t.storeSegmentAs(ctx, l, storing{})
	}
	return e, err
}

// storing says how a segment is stored.
type storing struct {
	compress bool
	replace  bool // its key has an object, which is known to be corrupt
}

// storeSegmentAs is storeSegment, whatever the settings say.
func (t *Tier) storeSegmentAs(ctx context.Context, l localSegment, how storing) (manifestEntry, error) {
	f, err := t.openIn(t.fsys, l.path)
	if err != nil {
		return manifestEntry{}, err
	}
	defer f.Evict()
	if f.Header() != l.h {
		return manifestEntry{}, fmt.Errorf("%w: %s is another segment now", ErrCorrupt, l.path)
	}
	d, err := descriptors.OpenFile(l.path, os.O_RDONLY, 0)
	if err != nil {
		return manifestEntry{}, err
	}
	defer d.Close()
	body := paced{io.NewSectionReader(d, 0, f.Size())}
	e, err := t.prove(ctx, f, body)
	if err != nil {
		return manifestEntry{}, err
	}
	var object bucket.Content = body
	if how.compress {
		spool, err := newSpool()
		if err != nil {
			return manifestEntry{}, spoolError(err)
		}
		defer spool.discard()
		if object, err = t.compress(ctx, &e, body, spool); err != nil {
			return manifestEntry{}, spoolError(err)
		}
	}
	put := t.store.put
	if how.replace {
		put = t.store.replace
	}
	err = put(ctx, e.key(), &throttled{object, t, ctx}, e.objectSum())
	if errors.Is(err, errTaken) {
		e, err = t.same(ctx, e, body)
	}
	if err == nil && t.o.OnProgress != nil {
		t.o.OnProgress(e.Size)
	}
	return e, err
}

// prove checks a sealed file, and makes its entry. One file at a time is enough to keep the
// requests busy, and leaves the other processors to who appends.
func (t *Tier) prove(ctx context.Context, f *segment.File, body bucket.Content) (manifestEntry, error) {
	t.proving.Lock()
	defer t.proving.Unlock()
	if err := f.Check(ctx); err != nil {
		return manifestEntry{}, err
	}
	return describe(f.Schema(), body)
}

// describe makes the entry of a file with the schema s.
func describe(s *schema.Schema, body bucket.Content) (manifestEntry, error) {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(body, 0, body.Size())); err != nil {
		return manifestEntry{}, err
	}
	head := make([]byte, segment.HeaderSize)
	tail := make([]byte, min(footerMax, body.Size()))
	if _, err := body.ReadAt(head, 0); err != nil {
		return manifestEntry{}, err
	}
	if _, err := body.ReadAt(tail, body.Size()-int64(len(tail))); err != nil && !errors.Is(err, io.EOF) {
		return manifestEntry{}, err
	}
	return newEntry(s, head, tail, body.Size(), Sum(sum.Sum(nil)))
}

// readPiece is how much of an object is read by one request where all of it is wanted.
const readPiece = 8 << 20

// same takes the object that is there under a segment's key. It was sealed at another time,
// after a crash perhaps, so that its header differs; all else must be the same, byte for byte.
// Another version of the compressor may also have made other frames of the same file.
func (t *Tier) same(ctx context.Context, e manifestEntry, local bucket.Content) (manifestEntry, error) {
	c, object, err := t.store.unlistedContent(ctx, stray{e.key(), e.First, e.end()})
	if err != nil {
		return e, err
	}
	if c.size != e.Size {
		return e, t.store.corrupt(c.key, fmt.Errorf("want %d bytes", e.Size))
	}
	e.Compressed = object
	e.SHA256, err = t.store.readFile(ctx, c, func(got []byte, off int64) error {
		mine := make([]byte, len(got))
		if _, err := local.ReadAt(mine, off); err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		from := 0
		if off == 0 {
			from = segment.HeaderSize
			e.Header = bytes.Clone(got[:from])
		}
		if !bytes.Equal(got[from:], mine[from:]) {
			return t.store.corrupt(c.key, errors.New("not the records that its key says"))
		}
		return nil
	})
	if err != nil {
		return e, err
	}
	return e, e.check()
}
