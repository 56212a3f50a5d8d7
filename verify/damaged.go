package verify

import (
	"bytes"
	"context"
	"encoding/binary"
	"path/filepath"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"github.com/klauspost/crc32"
)

// readDamaged finds out what a file whose header is damaged still proves: its records, or
// at least that it was a segment of the stream. The name alone proves nothing.
func (d *dirState) readDamaged(fsys disk.FS, f *segmentFile) error {
	path := filepath.Join(d.dir, f.name)
	var err error
	if f.blank, err = streamdir.Blank(fsys, path); err == nil && !f.blank && d.known {
		var b []byte
		if b, err = d.readImage(fsys, path, f.first); err == nil {
			x, ok := salvageSegment(b, f.schema, d.stream, f.first)
			if f.count = x.header.Count; !ok {
				f.count = d.footerCount(b, f.schema)
			}
			f.written, err = d.wrote(fsys, f)
		}
	}
	switch {
	case err == nil, notExist(err): // retention took it meanwhile
		return nil
	case aboutFile(fsys, path, err):
		f.err = err
		return nil
	}
	return err
}

// footerCount returns the number of records that the footer of a corrupt segment proves, or 0.
func (d *dirState) footerCount(image []byte, s *schema.Schema) uint64 {
	at := len(image) - streamEntry - (1+s.NumFields())*columnEntry
	if at < headerSize {
		return 0
	}
	f, err := segment.DecodeFooter(image[at:])
	if err != nil || f.Meta.ID != d.id || f.Count > uint64(len(image))*blockValues/blockEntry {
		return 0
	}
	if f.Count > 0 || !f.Meta.Schema.StoredAs(s) {
		return f.Count
	}
	// Only a packed footer has a count. Elsewhere, the CRC of any intact column shows its length.
	size := int64(len(image))
	for n := countBySize(s, segment.Columns, size); n > 0 && segment.Size(s, segment.Columns, n) == size; n-- {
		geo, _ := segment.Locate(s, segment.Columns, n) // valid, because it has a size
		for c, column := range f.Columns {
			values := image[geo.Offset(c):][:int(n)*columnField(s, c).Kind.Size()]
			if crc32.ChecksumIEEE(values) == column.CRC {
				return n
			}
		}
	}
	return 0
}

// readImage returns the part of a sealed file that salvageSegment can prove something of:
// up to the end that a right header says, and nothing of a file that is larger than any
// segment of the stream. So a repair needs no more memory than the writer did.
func (d *dirState) readImage(fsys disk.FS, path string, first uint64) ([]byte, error) {
	head, size, err := streamdir.ReadHead(fsys, path, headerSize)
	if err != nil {
		return nil, err
	}
	if h, err := segment.DecodeHeader(head); err == nil && !h.Legacy {
		if n := h.Size(d.schemaOf(head, first)); n > 0 && n < size {
			size = n
		}
	}
	if size > d.imageMax() {
		return nil, nil
	}
	b, _, err := streamdir.ReadHead(fsys, path, size)
	return b, err
}

// imageMax is the size of the largest segment that the stream has, as far as its capacity
// and the files whose headers are right say.
func (d *dirState) imageMax() int64 {
	most := segment.Size(d.schema, segment.Rows, uint64(d.stream.Capacity))
	most = max(most, segment.Size(d.schema, segment.Columns, uint64(d.stream.Capacity)))
	for _, f := range d.segments {
		if f.walk != nil && f.walk.headOK && d.ownTag(f.walk.header.Tag) {
			if n := f.walk.header.Size(f.schema); n <= f.size {
				most = max(most, n)
			}
		}
	}
	return most
}

// wrote reports whether something in a damaged file shows that it was a segment of this
// stream: the tag in its header, the id in its footer, or records with its numbers.
func (d *dirState) wrote(fsys disk.FS, f *segmentFile) (bool, error) {
	if f.count > 0 {
		return true, nil
	}
	// A journal has its tag at the same place.
	if len(f.raw) == headerSize && string(f.raw[:4]) != "OXLJ" &&
		d.ownTag(binary.LittleEndian.Uint32(f.raw[56:])) {
		return true, nil
	}
	file, err := fsys.Open(filepath.Join(d.dir, f.name))
	if err != nil {
		return false, err
	}
	defer file.Close()
	src := &source{ctx: context.Background(), r: file, size: f.size}
	footer := int64(streamEntry + (1+f.schema.NumFields())*columnEntry)
	if at := f.size - footer; at >= headerSize {
		id := make([]byte, len(d.id))
		if err := src.read(id, at); err != nil || bytes.Equal(id, d.id[:]) {
			return err == nil, err
		}
	}
	width := int64(f.schema.Width())
	if f.size < headerSize+2*width {
		return false, nil
	}
	two := make([]byte, 2*width)
	err = src.read(two, headerSize)
	return err == nil && schema.Seq(two) == f.first && schema.Seq(two[width:]) == f.first+1, err
}
