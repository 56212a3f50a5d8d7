package tier

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/tier/bucket"
)

// storeSegment checks a whole file, stores it, and returns what a root says of it.
func (t *Tier) storeSegment(ctx context.Context, l localSegment) (Entry, error) {
	f, err := t.openIn(t.fsys, l.path)
	if err != nil {
		return Entry{}, err
	}
	defer f.Evict()
	if f.Header() != l.h {
		return Entry{}, fmt.Errorf("%w: %s is another segment now", ErrCorrupt, l.path)
	}
	d, err := os.Open(l.path)
	if err != nil {
		return Entry{}, err
	}
	defer d.Close()
	body := resting{io.NewSectionReader(d, 0, f.Size()), &t.read}
	e, err := t.prove(ctx, f, body)
	if err != nil {
		return Entry{}, err
	}
	err = t.store.put(ctx, e.key(), &throttled{body, t, ctx}, e.SHA256)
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
func (t *Tier) prove(ctx context.Context, f *segment.File, body bucket.Content) (Entry, error) {
	t.proving.Lock()
	defer t.proving.Unlock()
	if err := f.Check(ctx); err != nil {
		return Entry{}, err
	}
	return describe(f.Schema(), body)
}

// describe makes the entry of a file with the schema s.
func describe(s *schema.Schema, body bucket.Content) (Entry, error) {
	sum := sha256.New()
	if _, err := io.Copy(sum, io.NewSectionReader(body, 0, body.Size())); err != nil {
		return Entry{}, err
	}
	head := make([]byte, segment.HeaderSize)
	tail := make([]byte, min(footerMax, body.Size()))
	if _, err := body.ReadAt(head, 0); err != nil {
		return Entry{}, err
	}
	if _, err := body.ReadAt(tail, body.Size()-int64(len(tail))); err != nil && !errors.Is(err, io.EOF) {
		return Entry{}, err
	}
	return newEntry(s, head, tail, body.Size(), Sum(sum.Sum(nil)))
}

// readPiece is how much of an object is read by one request where all of it is wanted.
const readPiece = 8 << 20

// same takes the object that is there under a segment's key. It was sealed at another time,
// after a crash perhaps, so that its header differs; all else must be the same, byte for byte.
func (t *Tier) same(ctx context.Context, e Entry, local bucket.Content) (Entry, error) {
	sum := sha256.New()
	mine := make([]byte, min(readPiece, local.Size()))
	for off := int64(0); off < e.Size; {
		got, err := t.store.get(ctx, e.key(), off, readPiece)
		if err != nil {
			return e, err
		}
		if len(got) == 0 || off+int64(len(got)) > e.Size {
			return e, t.store.corrupt(e.key(), fmt.Errorf("want %d bytes", e.Size))
		}
		if _, err := local.ReadAt(mine[:len(got)], off); err != nil && !errors.Is(err, io.EOF) {
			return e, err
		}
		from := 0
		if off == 0 {
			e.Header = bytes.Clone(got[:min(len(got), segment.HeaderSize)])
			from = len(e.Header)
		}
		if !bytes.Equal(got[from:], mine[from:len(got)]) {
			return e, t.store.corrupt(e.key(), errors.New("not the records that its key says"))
		}
		sum.Write(got)
		off += int64(len(got))
	}
	e.SHA256 = Sum(sum.Sum(nil))
	return e, e.check()
}
