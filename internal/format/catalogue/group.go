// Package catalogue reads and writes the files that describe a stream's old segments, so that a process need not
// open each segment or ask the bucket. docs/spec/format.md has their bytes.
//
// A Group has the headers and column bounds of up to GroupMax segments. A stream's writer keeps groups of the local
// segments in Folder. Package tier keeps groups of the bucket's segments, and an Archive that lists them.
//
// All of it is derived, and may be missing, corrupt or stale. No file stays open or mapped.
package catalogue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sort"
	"strings"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"github.com/klauspost/crc32"
)

const (
	// Folder, in a stream's directory, has the groups of local segments.
	Folder = metafile.Catalogue
	// GroupMax is the largest number of segments in a group.
	GroupMax = 256
)

// A group's file is a head followed by one section per field. Opening a stream needs only the heads, and a filter
// needs only the sections of its fields.
//
//	size      field
//	4         magic "LCG1"
//	16        stream ID
//	2         n, the number of segments
//	2         f, the number of fields
//	n × 80    segment header (64), file size (8), file ID (8)
//	f × 4     CRC of each section
//	4         CRC of all the above: the group's digest
//	f × n×17  sections: 1 if the bounds are known (1), minimum (8), maximum (8)
const (
	groupMagic  = "LCG1"
	groupSuffix = ".group"
	prefixSize  = 24
	entrySize   = segment.HeaderSize + 16
	boundsSize  = 17
	crcSize     = 4
	headMax     = prefixSize + GroupMax*entrySize + schema.ColumnsMax*crcSize + crcSize
)

var le = binary.LittleEndian

// ErrUnusable means that a file is corrupt, of another stream, or of an unknown version.
var ErrUnusable = errors.New("catalogue: unusable file")

// castagnoli differs from the polynomial of segment headers. Each header ends with its own IEEE CRC, so an IEEE CRC
// over headers would be the same for all of them.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

// An Entry describes a sealed segment.
type Entry struct {
	Header segment.Header
	Size   int64    // of its file
	FileID uint64   // the disk.Entry.ID of a local file; 0 in the bucket
	Bounds []Bounds // by stored field; empty if they are unknown
}

// Bounds are the smallest and the largest value of a field, as in a footer.
type Bounds struct{ Min, Max int64 }

// Describe returns the entry of an open file. It reads the footer.
func Describe(f *segment.File) Entry {
	e := Entry{Header: f.Header(), Size: f.Size()}
	for field := range f.Schema().NumFields() {
		lo, hi, ok := f.Bounds(field)
		if !ok {
			break
		}
		e.Bounds = append(e.Bounds, Bounds{lo, hi})
	}
	return e
}

// GroupName returns the name of the group whose first record is first.
func GroupName(first uint64) string { return fmt.Sprintf("%020d%s", first, groupSuffix) }

// encodeGroup returns the file of 1 to GroupMax entries, and its digest.
func encodeGroup(id [16]byte, entries []Entry) (file []byte, digest uint32) {
	fields := 0
	for _, e := range entries {
		fields = max(fields, len(e.Bounds))
	}
	head := append([]byte(groupMagic), id[:]...)
	head = le.AppendUint16(head, uint16(len(entries)))
	head = le.AppendUint16(head, uint16(fields))
	for _, e := range entries {
		head = e.Header.Append(head)
		head = le.AppendUint64(head, uint64(e.Size))
		head = le.AppendUint64(head, e.FileID)
	}
	sections := make([]byte, fields*len(entries)*boundsSize)
	for field := range fields {
		section := sections[field*len(entries)*boundsSize:][:len(entries)*boundsSize]
		for i, e := range entries {
			if field < len(e.Bounds) {
				b := section[i*boundsSize:]
				b[0] = 1
				le.PutUint64(b[1:], uint64(e.Bounds[field].Min))
				le.PutUint64(b[9:], uint64(e.Bounds[field].Max))
			}
		}
		head = le.AppendUint32(head, checksum(section))
	}
	digest = checksum(head)
	return append(le.AppendUint32(head, digest), sections...), digest
}

// WriteGroup stores 1 to GroupMax entries, which are in order, in folder. It syncs nothing: the checksums reveal
// what a power loss has torn.
func WriteGroup(fsys disk.FS, folder string, id [16]byte, entries []Entry) (digest uint32, err error) {
	if err := fsys.Mkdir(folder); err != nil && !errors.Is(err, fs.ErrExist) {
		return 0, err
	}
	file, digest := encodeGroup(id, entries)
	path := filepath.Join(folder, GroupName(entries[0].Header.First))
	if err := disk.Make(fsys, path+disk.TempSuffix, false, disk.Content(file)); err != nil {
		return 0, err
	}
	return digest, fsys.Rename(path+disk.TempSuffix, path)
}

// Sweep removes the groups in folder, finished or not, except those that begin at the numbers in keep.
func Sweep(fsys disk.FS, folder string, keep []uint64) {
	kept := make(map[string]bool, len(keep))
	for _, first := range keep {
		kept[GroupName(first)] = true
	}
	entries, _ := fsys.ReadDir(folder) // what stays only takes space
	for _, e := range entries {
		if !kept[e.Name] && strings.HasSuffix(strings.TrimSuffix(e.Name, disk.TempSuffix), groupSuffix) {
			_ = fsys.Remove(filepath.Join(folder, e.Name))
		}
	}
}

// A Group is the head of a group's file, and the sections that were needed so far. It is safe for concurrent use.
type Group struct {
	fsys     disk.FS
	path     string
	head     []byte
	n        int
	sections []section
}

type section struct {
	once   sync.Once
	bounds []byte // nil if they cannot be read
}

// ReadGroups returns the usable groups in folder, in order and without overlap.
func ReadGroups(fsys disk.FS, folder string, id [16]byte) (groups []*Group) {
	entries, _ := fsys.ReadDir(folder) // the segments have the same facts
	end := uint64(0)
	for _, e := range entries {
		if !e.Regular || !strings.HasSuffix(e.Name, groupSuffix) {
			continue
		}
		g, err := readGroup(fsys, filepath.Join(folder, e.Name), id)
		if err == nil && g.First(0) >= end {
			groups = append(groups, g)
			end = g.End(g.n - 1)
		}
	}
	return groups
}

func readGroup(fsys disk.FS, path string, id [16]byte) (*Group, error) {
	b, size, err := streamdir.ReadHead(fsys, path, headMax)
	if err != nil {
		return nil, err
	}
	g, err := decodeGroup(b, size, id)
	if err != nil || filepath.Base(path) != GroupName(g.First(0)) {
		return nil, fmt.Errorf("%w: %s", ErrUnusable, path)
	}
	g.fsys, g.path = fsys, path
	return g, nil
}

// decodeGroup decodes the head at the start of b, of a file with that size.
func decodeGroup(b []byte, size int64, id [16]byte) (*Group, error) {
	if len(b) < prefixSize || string(b[:4]) != groupMagic || [16]byte(b[4:]) != id {
		return nil, ErrUnusable
	}
	n, fields := int(le.Uint16(b[20:])), int(le.Uint16(b[22:]))
	end := prefixSize + n*entrySize + fields*crcSize + crcSize
	if n < 1 || n > GroupMax || end > len(b) || size != int64(end+fields*n*boundsSize) {
		return nil, ErrUnusable
	}
	g := &Group{head: b[:end], n: n, sections: make([]section, fields)}
	if g.digest() != checksum(b[:end-crcSize]) {
		return nil, ErrUnusable
	}
	for i := range n {
		if g.End(i) <= g.First(i) || i > 0 && g.First(i) < g.End(i-1) {
			return nil, ErrUnusable
		}
	}
	return g, nil
}

func (g *Group) digest() uint32 { return le.Uint32(g.head[len(g.head)-crcSize:]) }

func (g *Group) entry(i int) []byte { return g.head[prefixSize+i*entrySize:][:entrySize] }

// Len returns the number of segments.
func (g *Group) Len() int { return g.n }

// Header returns the first bytes of segment i.
func (g *Group) Header(i int) [segment.HeaderSize]byte { return [segment.HeaderSize]byte(g.entry(i)) }

// First returns the sequence number of the first record of segment i.
func (g *Group) First(i int) uint64 { return le.Uint64(g.entry(i)[8:]) }

// End returns the sequence number after the last record of segment i.
func (g *Group) End(i int) uint64 { return g.First(i) + le.Uint64(g.entry(i)[16:]) }

// Size returns the size of the file of segment i.
func (g *Group) Size(i int) int64 { return int64(le.Uint64(g.entry(i)[segment.HeaderSize:])) }

// FileID returns the Entry.FileID of segment i.
func (g *Group) FileID(i int) uint64 { return le.Uint64(g.entry(i)[segment.HeaderSize+8:]) }

// Find returns the index of the first segment that ends after seq, or Len.
func (g *Group) Find(seq uint64) int {
	return sort.Search(g.n, func(i int) bool { return g.End(i) > seq })
}

// Bounds returns the bounds of a stored field in segment i. The first call for a field reads its section.
func (g *Group) Bounds(i, field int) (lo, hi int64, ok bool) {
	if field >= len(g.sections) {
		return 0, 0, false
	}
	b := g.section(field)
	if b == nil {
		return 0, 0, false
	}
	b = b[i*boundsSize:]
	return int64(le.Uint64(b[1:])), int64(le.Uint64(b[9:])), b[0] == 1
}

func (g *Group) section(field int) []byte {
	s := &g.sections[field]
	s.once.Do(func() { s.bounds = g.readSection(field) })
	return s.bounds
}

// readSection returns nil if the file is unreadable, corrupt, or has been replaced. It tries to remove a corrupt
// file: writers read only heads, and would never rebuild it.
func (g *Group) readSection(field int) []byte {
	f, err := g.fsys.Open(g.path)
	if err != nil {
		return nil
	}
	b := make([]byte, g.n*boundsSize)
	n, _ := f.ReadAt(b, int64(len(g.head)+field*len(b)))
	_ = f.Close() // it was only read
	if n < len(b) {
		return nil
	}
	if checksum(b) == le.Uint32(g.head[prefixSize+g.n*entrySize+field*crcSize:]) {
		return b
	}
	if now, err := readGroup(g.fsys, g.path, [16]byte(g.head[4:])); err == nil && now.digest() == g.digest() {
		_ = g.fsys.Remove(g.path)
	}
	return nil
}

// Entries reads and checks the whole group.
func (g *Group) Entries() ([]Entry, error) {
	for field := range g.sections {
		if g.section(field) == nil {
			return nil, fmt.Errorf("%w: %s", ErrUnusable, g.path)
		}
	}
	entries := make([]Entry, g.n)
	for i := range entries {
		h, err := segment.DecodeHeader(g.entry(i))
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %v", ErrUnusable, g.path, err)
		}
		entries[i] = Entry{Header: h, Size: g.Size(i), FileID: g.FileID(i)}
		for field := range g.sections {
			lo, hi, ok := g.Bounds(i, field)
			if !ok {
				break
			}
			entries[i].Bounds = append(entries[i].Bounds, Bounds{lo, hi})
		}
	}
	return entries, nil
}
