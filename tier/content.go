package tier

import (
	"context"
	"crypto/sha256"
	"fmt"
	"iter"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/journal"
	"example.com/ledger/tier/internal/compressed"
)

// A segment's object is its file, or a compressed form of that. This file hides the difference from readers:
// offsets are always those of the file.

// compressedSuffix follows ".seg" in the key of a compressed object.
const compressedSuffix = "z"

// A content is an object from which a segment's file can be read.
type content struct {
	key        string
	first, end uint64            // of the records
	size       int64             // of the file
	blocks     compressed.Blocks // nil unless the object is compressed
}

func (e manifestEntry) content() content {
	c := content{key: e.key(), first: e.First, end: e.end(), size: e.Size}
	if e.Compressed != nil {
		c.blocks, _ = compressed.Parse(e.Compressed.Table) // checked when the entry was read or made
	}
	return c
}

// objectSize returns the size of the entry's object.
func (e manifestEntry) objectSize() int64 {
	if e.Compressed == nil {
		return e.Size
	}
	_, size := e.content().blocks.InObject()
	return size
}

// objectSum returns the checksum of the entry's object.
func (e manifestEntry) objectSum() Sum {
	if e.Compressed == nil {
		return e.SHA256
	}
	return Sum(e.Compressed.SHA256)
}

// wanted returns the object that the bucket must have for the entry.
func (e manifestEntry) wanted() wanted {
	return wanted{e.key(), e.objectSize(), e.objectSum(), e.First, e.end()}
}

func (e manifestEntry) checkCompressed() error {
	if e.Compressed == nil {
		return nil
	}
	blocks, err := compressed.Parse(e.Compressed.Table)
	if err != nil {
		return fmt.Errorf("entry %d: %w", e.First, err)
	}
	if _, size := blocks.InFile(); size != e.Size || len(e.Compressed.SHA256) != sha256.Size {
		return fmt.Errorf("entry %d does not match its compressed object", e.First)
	}
	return nil
}

// widen returns the smallest range around x that can be fetched by itself.
func (c content) widen(x journal.Range) journal.Range {
	if c.blocks == nil || x.From >= x.To {
		return x
	}
	from, to := c.blocks.Covering(int64(x.From), int64(x.To)).InFile()
	return journal.Range{From: uint64(from), To: uint64(to)}
}

// pieces divides a range into ranges of about size bytes that can be fetched by themselves.
func (c content) pieces(x journal.Range, size uint64) iter.Seq[journal.Range] {
	return func(yield func(journal.Range) bool) {
		for at := x.From; at < x.To; {
			piece := c.widen(journal.Range{From: at, To: min(at+size, x.To)})
			if !yield(piece) {
				return
			}
			at = piece.To
		}
	}
}

// readPiece returns one of c.pieces, with one request.
func (s *store) readPiece(ctx context.Context, c content, x journal.Range) ([]byte, error) {
	from, to := int64(x.From), int64(x.To)
	var blocks compressed.Blocks
	if c.blocks != nil {
		blocks = c.blocks.Covering(from, to)
		from, to = blocks.InObject()
	}
	b, err := s.get(ctx, c.key, from, to-from)
	if err != nil {
		return nil, err
	}
	if int64(len(b)) != to-from {
		err = fmt.Errorf("%d bytes, want %d", len(b), to-from)
	} else if blocks != nil {
		b, err = blocks.Expand(b)
	}
	if err != nil {
		return nil, &disk.CorruptError{Path: s.name(c.key), Offset: from, From: c.first, To: c.end, Detail: err.Error()}
	}
	return b, nil
}

// readFile calls f with each piece of the file in order, and returns the file's checksum.
func (s *store) readFile(ctx context.Context, c content, f func(b []byte, off int64) error) (Sum, error) {
	sum := sha256.New()
	for x := range c.pieces(journal.Range{To: uint64(c.size)}, readPiece) {
		b, err := s.readPiece(ctx, c, x)
		if err != nil {
			return Sum{}, err
		}
		sum.Write(b)
		if err := f(b, int64(x.From)); err != nil {
			return Sum{}, err
		}
	}
	return Sum(sum.Sum(nil)), nil
}

// readEntry is readFile of a listed segment, which it checks against the entry at the end.
func (s *store) readEntry(ctx context.Context, e manifestEntry, f func(b []byte, off int64) error) error {
	sum, err := s.readFile(ctx, e.content(), f)
	if err == nil && sum != e.SHA256 {
		return s.corrupt(e.key(), fmt.Errorf("checksum mismatch: SHA-256 is %v, want %v", sum, e.SHA256))
	}
	return err
}

// unlistedContent returns what an object says about itself, and the Entry.Compressed that would list it.
func (s *store) unlistedContent(ctx context.Context, x stray) (content, *compressed.Object, error) {
	o, err := s.locate(ctx, x.key)
	c := content{key: x.key, first: x.first, end: x.end, size: o.Size}
	if err != nil || !strings.HasSuffix(x.key, compressedSuffix) {
		return c, nil, err
	}
	start, err := s.get(ctx, x.key, 0, compressed.TableMax)
	if err != nil {
		return c, nil, err
	}
	if c.blocks, err = compressed.Parse(start); err != nil {
		return c, nil, s.corrupt(x.key, err)
	}
	if _, want := c.blocks.InObject(); o.Size != want {
		return c, nil, s.corrupt(x.key, fmt.Errorf("%d bytes, want %d", o.Size, want))
	}
	_, c.size = c.blocks.InFile()
	sum, err := s.sumOf(ctx, x.key, o)
	return c, &compressed.Object{SHA256: sum[:], Table: c.blocks.Table()}, err
}

// sameSegment reports whether two keys name the same records, compressed or not.
func sameSegment(a, b string) bool {
	return strings.TrimSuffix(a, compressedSuffix) == strings.TrimSuffix(b, compressedSuffix)
}
