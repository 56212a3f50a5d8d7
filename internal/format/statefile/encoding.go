package statefile

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
)

// A file is JSON, followed by the sections of its checkpoints. Equal sections are stored once. A file without any
// section has version 1. Files of that version may also have each checkpoint's opening within the JSON.

// OpeningSection names the section with a checkpoint's JSON. Its other sections are tables.
const OpeningSection = "opening"

// A Section is a part of a checkpoint, in memory or in an open file.
type Section struct {
	path   string
	source *io.SectionReader
	crc    uint32
}

// SectionsOf returns sections with some contents, by the same names.
func SectionsOf(contents map[string][]byte) map[string]Section {
	sections := map[string]Section{}
	for name, content := range contents {
		source := io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))
		sections[name] = Section{source: source, crc: crc32.ChecksumIEEE(content)}
	}
	return sections
}

// Reader returns the bytes of the section, unchecked, for a table with its own checksums. A section that a checkpoint
// lacks is empty.
func (s Section) Reader() *io.SectionReader {
	if s.source == nil {
		return io.NewSectionReader(bytes.NewReader(nil), 0, 0)
	}
	return s.source
}

// Bytes reads and checks the whole section. The error may be disk.ErrCorrupt.
func (s Section) Bytes() ([]byte, error) {
	content := make([]byte, s.Reader().Size())
	if _, err := io.ReadFull(io.NewSectionReader(s.Reader(), 0, int64(len(content))), content); err != nil {
		return nil, err
	}
	if crc32.ChecksumIEEE(content) != s.crc {
		return nil, &disk.CorruptError{Path: s.path, Offset: -1, Field: "section", Detail: "wrong checksum"}
	}
	return content, nil
}

type storedFile struct {
	Version     int                `json:"version"`
	Sections    []metafile.Section `json:"sections,omitempty"`
	Stream      string             `json:"stream"`
	IsOff       bool               `json:"off,omitempty"`
	Partners    map[string]string  `json:"partners,omitempty"`
	Checkpoints []storedCheckpoint `json:"checkpoints"`
}

type storedCheckpoint struct {
	Checkpoint
	Opening []byte         `json:"opening,omitempty"`  // only in version 1
	Places  map[string]int `json:"sections,omitempty"` // in storedFile.Sections, by name
}

// Encode returns the file's content.
func (f File) Encode() ([]byte, error) {
	stored := storedFile{Version: 1, Stream: f.Stream, IsOff: f.IsOff, Partners: f.Partners,
		Checkpoints: []storedCheckpoint{}}
	var contents [][]byte
	for _, c := range f.Checkpoints {
		places := map[string]int{}
		for _, name := range slices.Sorted(maps.Keys(c.Sections)) {
			content, err := c.Sections[name].Bytes()
			if err != nil {
				return nil, err
			}
			place := slices.IndexFunc(contents, func(known []byte) bool { return bytes.Equal(known, content) })
			if place < 0 {
				place, contents = len(contents), append(contents, content)
				stored.Sections = append(stored.Sections, metafile.Section{Bytes: int64(len(content)), CRC: c.Sections[name].crc})
			}
			places[name], stored.Version = place, metafile.StateVersion
		}
		stored.Checkpoints = append(stored.Checkpoints, storedCheckpoint{Checkpoint: c, Places: places})
	}
	head, err := metafile.EncodeSidecar(stored)
	content := slices.Concat(append([][]byte{head}, contents...)...)
	if len(content) > metafile.SidecarMax {
		return nil, fmt.Errorf("the state has %d bytes, and the limit is 1 GiB", len(content))
	}
	return content, err
}

// Decode reads and checks the file of the stream with an ID. The error is disk.ErrCorrupt or disk.ErrVersion, and names
// path.
func Decode(path string, content []byte, id string) (File, error) {
	var stored storedFile
	if err := metafile.DecodeSidecar(path, content, &stored); err != nil {
		return File{}, err
	}
	head, _ := metafile.CutSections(content)
	return stored.file(path, id, bytes.NewReader(content), int64(len(head)))
}

// file returns the checkpoints, whose sections begin at an offset of source.
func (stored storedFile) file(path, id string, source io.ReaderAt, offset int64) (File, error) {
	corrupt := func(field, detail string) error {
		return &disk.CorruptError{Path: path, Offset: -1, Field: field, Detail: detail}
	}
	if stored.Stream != id {
		return File{}, &disk.CorruptError{Path: path, Offset: -1, Field: "stream", Err: metafile.ErrForeign}
	}
	var sections []Section
	for _, s := range stored.Sections {
		sections = append(sections, Section{path, io.NewSectionReader(source, offset, s.Bytes), s.CRC})
		offset += s.Bytes
	}
	if stored.Version == 1 && sections != nil {
		return File{}, corrupt("sections", "version 1 has none")
	}
	f := File{Version: stored.Version, Stream: id, IsOff: stored.IsOff, Partners: stored.Partners}
	for _, c := range stored.Checkpoints {
		if n := len(c.Streams); n < 1 || n > 2 {
			return File{}, corrupt("streams", "not one or two")
		}
		c.Sections = map[string]Section{}
		if len(c.Opening) > 0 {
			c.Sections = SectionsOf(map[string][]byte{OpeningSection: c.Opening})
		}
		for name, place := range c.Places {
			if place < 0 || place >= len(sections) {
				return File{}, corrupt("sections", "a checkpoint names one that the file lacks")
			}
			c.Sections[name] = sections[place]
		}
		f.Checkpoints = append(f.Checkpoints, c.Checkpoint)
	}
	return f, nil
}

// missing returns the state of a directory without a file.
func missing(fsys disk.FS, dir string, id [16]byte) (File, error) {
	drops, _ := streamdir.ReadDrops(fsys, dir, id) // a read of the records reports the error
	if IsLost(fsys, dir, drops) {
		return File{}, Lost(dir)
	}
	return File{Stream: metafile.FormatID(id)}, nil
}

// Read returns the whole state in a stream's directory. If the stream never had a file, the state has no checkpoints,
// and its Version is 0. A lost file is disk.ErrCorrupt.
func Read(fsys disk.FS, dir string, id [16]byte) (File, error) {
	path := filepath.Join(dir, metafile.StateFile)
	content, err := streamdir.Read(fsys, path, metafile.SidecarMax)
	if errors.Is(err, fs.ErrNotExist) {
		return missing(fsys, dir, id)
	}
	if err != nil {
		return File{}, err
	}
	return Decode(path, content, metafile.FormatID(id))
}

// Open is Read for a query, which needs only some sections. It reads none yet. Close the result after reading them.
func Open(fsys disk.FS, dir string, id [16]byte) (File, error) {
	path := filepath.Join(dir, metafile.StateFile)
	file, err := fsys.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return missing(fsys, dir, id)
	}
	if err != nil {
		return File{}, err
	}
	f, err := readHead(file, path, metafile.FormatID(id))
	if err != nil {
		return File{}, errors.Join(err, file.Close())
	}
	f.open = file
	return f, nil
}

// readHead reads the JSON of a file, in pieces that grow until one has its end.
func readHead(file disk.File, path, id string) (File, error) {
	const firstPiece, growth = 16 << 10, 8
	size, err := file.Size()
	if err != nil {
		return File{}, err
	}
	if size > metafile.SidecarMax {
		return File{}, &disk.CorruptError{Path: path, Offset: -1, Detail: "larger than 1 GiB"}
	}
	for length := min(size, firstPiece); ; length = min(size, length*growth) {
		piece := make([]byte, length)
		if _, err := io.ReadFull(io.NewSectionReader(file, 0, length), piece); err != nil {
			return File{}, err
		}
		if length == size {
			return Decode(path, piece, id)
		}
		head, isWhole := metafile.CutSections(piece)
		if !isWhole || !metafile.HasSections(head) {
			continue
		}
		var stored storedFile
		if err := metafile.DecodeSidecarUpTo(metafile.StateVersion, path, head, &stored); err != nil {
			return File{}, err
		}
		if err := metafile.CheckSectionSizes(path, stored.Sections, size-int64(len(head))); err != nil {
			return File{}, err
		}
		return stored.file(path, id, file, int64(len(head)))
	}
}

// Close ends the use of the sections of a file from Open. For any other File it does nothing.
func (f File) Close() {
	if f.open != nil {
		_ = f.open.Close() // nothing was written through it
	}
}

// HasOpenings reports whether the state in a directory has what its records may no longer tell.
func HasOpenings(fsys disk.FS, dir string) bool { return len(WithOpenings(fsys, dir)) > 0 }

// WithOpenings returns the checkpoints that make HasOpenings true, without their sections.
func WithOpenings(fsys disk.FS, dir string) (checkpoints []Checkpoint) {
	var stored storedFile
	content, _ := streamdir.Read(fsys, filepath.Join(dir, metafile.StateFile), metafile.SidecarMax)
	_ = metafile.DecodeSidecar(metafile.StateFile, content, &stored) // a file that cannot be read has nothing to lose
	for _, c := range stored.Checkpoints {
		if len(c.Opening)+len(c.Places) > 0 {
			checkpoints = append(checkpoints, c.Checkpoint)
		}
	}
	return checkpoints
}

// InMemory returns a copy of the checkpoint that outlives its file.
func (c Checkpoint) InMemory() (_ Checkpoint, err error) {
	contents := map[string][]byte{}
	for name, section := range c.Sections {
		if contents[name], err = section.Bytes(); err != nil {
			return c, err
		}
	}
	c.Sections = SectionsOf(contents)
	return c, nil
}
