package tier

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/tier/bucket"
	"example.com/ledger/tier/internal/compressed"
)

// compresses reports whether tier settings, in the form of stream.Info, ask for compression.
func compresses(settings string) bool {
	var s Settings
	_ = json.Unmarshal([]byte(settings), &s) // a Tier from Open needs no valid settings
	return s.Compress
}

// A spool is a temporary file for a compressed object, which can be too large for memory.
type spool struct {
	*os.File
	named bool
}

func newSpool() (spool, error) {
	f, err := descriptors.CreateTemp("", "ledger-upload-")
	if err != nil {
		return spool{}, fmt.Errorf("compression needs a temporary file: %w", err)
	}
	err = os.Remove(f.Name()) // so that a killed process leaves nothing; Windows refuses
	return spool{File: f, named: err != nil}, nil
}

var errNoSpool = errors.New("the temporary directory is full")

// spoolError marks the error of a spool that has no room.
func spoolError(err error) error {
	if errors.Is(disk.Classify(err), disk.ErrNoSpace) {
		return fmt.Errorf("%w: %w", errNoSpool, err)
	}
	return err
}

func (s spool) discard() {
	_ = s.Close() // nothing depends on its content any more
	if s.named {
		_ = os.Remove(s.Name())
	}
}

// compress writes the compressed object of a file to a spool, notes it in the file's entry, and returns it.
//
// It expands the object again and compares the result with the file. Confirm later compares the object's checksum
// with the bucket's. Together they show that the bucket has the file.
func (t *Tier) compress(ctx context.Context, e *manifestEntry, file bucket.Content, to spool) (bucket.Content, error) {
	t.proving.Lock()
	defer t.proving.Unlock()
	regions, err := e.regions()
	if err != nil {
		return nil, err
	}
	blocks, err := compressed.Write(ctx, to, file, regions)
	if err != nil {
		return nil, err
	}
	_, size := blocks.InObject()
	object := paced{io.NewSectionReader(to, 0, size)}
	objectSum, fileSum := sha256.New(), sha256.New()
	if _, err := io.Copy(objectSum, io.NewSectionReader(object, 0, size)); err != nil {
		return nil, err
	}
	if err := compressed.ExpandAll(fileSum, object); err != nil {
		return nil, fmt.Errorf("check the compressed segment %d: %w", e.First, err)
	}
	if Sum(fileSum.Sum(nil)) != e.SHA256 {
		return nil, fmt.Errorf("the compressed segment %d does not expand to its file", e.First)
	}
	e.Compressed = &compressed.Object{SHA256: objectSum.Sum(nil), Table: blocks.Table()}
	return object, nil
}

// regions returns the header, the columns and the footer of the entry's file.
func (e manifestEntry) regions() ([]compressed.Region, error) {
	h := e.header()
	regions := []compressed.Region{{End: segment.HeaderSize, Width: 1}}
	if h.Layout() == segment.Rows {
		return append(regions, compressed.Region{End: e.Size, Width: int(h.Width)}), nil
	}
	footer, err := segment.DecodeFooter(e.Footer)
	if err != nil {
		return nil, err
	}
	geometry, err := footer.Locate(h)
	if err != nil {
		return nil, err
	}
	for c, column := range footer.Columns {
		r := compressed.Region{End: geometry.Footer, Width: schema.I64.Size()}
		if c+1 < len(footer.Columns) {
			r.End = geometry.Offset(c + 1)
		}
		if column.Packed {
			r.Width = 1
		} else if c > 0 {
			r.Width = footer.Meta.Schema.Field(c - 1).Kind.Size()
		}
		regions = append(regions, r)
	}
	return append(regions, compressed.Region{End: e.Size, Width: 1}), nil
}
