// Package streamcopy turns a scan into a temporary read-only stream with the same sequence numbers
// and gaps. Nothing is synced: a copy is never used after its process has ended.
package streamcopy

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"example.com/ledger/internal/base/descriptors"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// segmentBytes bounds the records in memory.
const segmentBytes = 8 << 20

// A Copy is a directory of sealed segments and a list of gaps.
type Copy struct {
	Records int64 // added so far

	versions *schema.History
	view     *schema.Schema // in which the snapshot reads

	dir    string
	meta   segment.Meta
	drops  metafile.Drops
	writer segment.Writer
	rows   []byte // not yet in a segment
	reader *stream.Reader

	step    []byte // the rows of one step
	next    uint64 // the sequence number after the last record or gap
	reached uint64 // by the scan
	sparse  *sparse
}

// New starts a copy of the records from a sequence number on. The caller removes it. The scan must be in
// h.Newest().Stored. The copy stores each record in the same version as the original, and is read in view.
func New(id [16]byte, h *schema.History, view *schema.Schema, from stream.Seq) (*Copy, error) {
	s := h.Newest().Stored
	dir, err := os.MkdirTemp("", "ledger-")
	if err != nil {
		return nil, err
	}
	c := &Copy{dir: dir, meta: segment.Meta{ID: id, Capacity: uint32(segmentBytes / s.Width()), Schema: s},
		drops: metafile.Drops{ID: metafile.FormatID(id)}, next: uint64(from), versions: h, view: view}
	c.drop(0, from, metafile.ReasonBefore)
	return c, nil
}

// Add takes the next step of an unfiltered scan. Any problem other than a gap is returned.
func (c *Copy) Add(step store.Records, problem error) (err error) {
	if len(step.Cursor) == 1 && step.Cursor[0].Next.Lineage != 0 {
		// A scan does not tell where its lineage began, so no record of the copy counts as replaced.
		c.drops.Lineages = []metafile.Lineage{{ID: step.Cursor[0].Next.Lineage, From: uint64(step.Cursor[0].End)}}
	}
	if gap, ok := errors.AsType[*stream.DroppedError](problem); ok {
		err := errors.Join(c.skipTo(uint64(gap.From)), c.finishBase())
		c.drop(gap.From, gap.To, gap.Reason)
		c.next = max(c.next, uint64(gap.To))
		return errors.Join(err, c.seal(len(c.rows)))
	} else if problem != nil {
		return problem
	}
	c.Records += int64(step.Len())
	if len(step.Cursor) == 1 && step.Cursor[0].Horizon != 0 {
		c.reached = uint64(min(step.Cursor[0].Next.Seq, step.Cursor[0].End))
	}
	if c.step, err = step.AppendRows(c.step[:0]); err == nil {
		err = c.addRows(c.step)
	}
	for full := int(c.meta.Capacity) * c.meta.Schema.Width(); err == nil && len(c.rows) >= full; {
		err = c.seal(full)
	}
	return err
}

func (c *Copy) drop(from, to stream.Seq, reason string) {
	if from < to {
		c.drops = c.drops.Add(metafile.Drop{From: uint64(from), To: uint64(to), Reason: reason, At: time.Now().UTC()})
	}
}

// seal writes the first size bytes of the rows as one segment per version.
func (c *Copy) seal(size int) error {
	width := c.meta.Schema.Width()
	for rows := c.rows[:size]; len(rows) > 0; {
		first := schema.Seq(rows)
		n, count := c.versions.At(first), uint64(len(rows)/width)
		if n < c.versions.Len() {
			count = min(count, c.versions.Version(n+1).From-first)
		}
		if err := c.writeSegment(c.versions.Version(n).Stored, rows[:int(count)*width]); err != nil {
			return err
		}
		rows = rows[int(count)*width:]
	}
	c.rows = append(c.rows[:0], c.rows[size:]...)
	return nil
}

// writeSegment converts rows back to the version in which they were stored, and writes them.
func (c *Copy) writeSegment(stored *schema.Schema, rows []byte) error {
	m, err := c.versions.Mapping(c.meta.Schema, stored)
	if m != nil {
		rows, err = m.Append(nil, rows)
	}
	if err != nil {
		return err
	}
	meta := c.meta
	meta.Schema = stored
	image, h, err := c.writer.Encode(meta, segment.Columns, rows, time.Now().UnixMilli(), 0)
	if err != nil {
		return err
	}
	descriptors.Reserve()
	return os.WriteFile(filepath.Join(c.dir, segment.Name(h.First)), image, 0o600)
}

func (c *Copy) write(name string, encode func() ([]byte, error)) error {
	text, err := encode()
	if err != nil {
		return err
	}
	descriptors.Reserve()
	return os.WriteFile(filepath.Join(c.dir, name), text, 0o600)
}

// Snapshot completes the copy and opens it. Call it once.
func (c *Copy) Snapshot() (*stream.Snapshot, error) {
	settings := metafile.Stream{ID: c.drops.ID, Schema: c.meta.Schema, Capacity: int(c.meta.Capacity),
		Durability: stream.Os.String(), Layout: segment.Columns.String(), CreatedAt: time.Now().UTC(),
		Meanings: c.versions.Meanings()}
	if c.versions.Len() > 1 {
		settings = settings.WithVersions(c.versions)
	}
	err := errors.Join(c.skipTo(c.reached), c.finishBase(), c.seal(len(c.rows)))
	err = errors.Join(err,
		c.write(metafile.StreamFile, settings.Encode), c.write(metafile.DropsFile, c.drops.Encode))
	if c.rows, c.writer = nil, (segment.Writer{}); err == nil {
		c.reader, err = stream.OpenReader(c.dir)
	}
	if err != nil {
		return nil, err
	}
	view, err := c.reader.WithSchema(c.view)
	if err != nil {
		return nil, err
	}
	return view.Snapshot()
}

// Remove deletes the copy. Close its snapshot first.
func (c *Copy) Remove() (err error) {
	if c.reader != nil {
		err = c.reader.Close()
	}
	return errors.Join(err, c.finishBase(), os.RemoveAll(c.dir))
}
