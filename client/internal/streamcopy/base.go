package streamcopy

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/format/basefile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
)

// A sparse is the base file of a copy. It takes all records from the first one that compaction removed, up
// to the next gap. No later record is compacted, because a pass never crosses a gap.
type sparse struct {
	file   *os.File
	writer *basefile.Writer
}

// addRows takes the next records of the scan.
func (c *Copy) addRows(rows []byte) error {
	for row := range slices.Chunk(rows, c.meta.Schema.Width()) {
		if err := c.skipTo(schema.Seq(row)); err != nil {
			return err
		}
		if c.next++; c.sparse == nil {
			c.rows = append(c.rows, row...)
		} else if err := c.sparse.writer.Add(row); err != nil {
			return err
		}
	}
	return nil
}

// skipTo notes that the scan has reached seq. Records that it passed without a gap were compacted.
func (c *Copy) skipTo(seq uint64) error {
	from := c.next
	if c.next = max(c.next, seq); seq <= from || c.sparse != nil {
		return nil
	}
	if c.drops.Base != nil {
		return errors.New("the scan skipped records without a reason")
	}
	if err := c.seal(len(c.rows)); err != nil {
		return err
	}
	file, err := descriptors.OpenFile(filepath.Join(c.dir, "base"), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	s := c.meta.Schema
	c.sparse = &sparse{file, basefile.NewWriter(file,
		basefile.Header{ID: c.meta.ID, Tag: s.Tag(c.meta.ID), Width: s.Width(), From: from})}
	return nil
}

// finishBase completes the base file, if there is one.
func (c *Copy) finishBase() error {
	b := c.sparse
	if c.sparse = nil; b == nil {
		return nil
	}
	b.writer.Header.Horizon = c.next
	h, err := b.writer.Finish()
	if err = errors.Join(err, b.file.Close()); err != nil {
		return err
	}
	c.drops = c.drops.WithBase(metafile.Base{From: h.From, Horizon: h.Horizon, Checksum: h.Checksum}, time.Now(), 0)
	return os.Rename(b.file.Name(), filepath.Join(c.dir, h.Name()))
}
