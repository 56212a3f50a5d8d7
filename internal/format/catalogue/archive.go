package catalogue

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"sort"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/segment"
)

// ArchiveFile, in the folder metafile.Tier, has the Archive: the magic, a Manifest, one Summary per group, and a CRC.
// The groups are in the same folder.
const ArchiveFile = "catalogue"

const archiveMagic = "LCA1"

// An Archive lists the segments that a stream's bucket had when this copy last read its manifest.
type Archive struct {
	Manifest
	Groups []Summary // in order
}

// A Manifest is what an Archive keeps of the bucket's manifest.
type Manifest struct {
	Stream [16]byte
	Origin [sha256.Size]byte // see Origin
	Digest [sha256.Size]byte // of the manifest's list of segments
	Start  uint64            // the first record that the bucket ever had
	Floor  uint64            // the records below have expired
	End    uint64
}

// Totals describe some segments together.
type Totals struct {
	First, End       uint64 // of their records
	Records          uint64 // less than End − First if there are gaps
	Segments         uint64
	Bytes            int64
	MinTime, MaxTime int64
}

// A Summary describes a group, so that statistics and queries of other times need not read it.
type Summary struct {
	Totals
	FileID uint64 // the disk.Entry.ID of the group's file when it was last checked
	Digest uint32
}

// TotalsOf returns the totals of one segment.
func TotalsOf(h segment.Header, size int64) Totals {
	return Totals{First: h.First, End: h.End(), Records: h.Count, Segments: 1, Bytes: size,
		MinTime: h.MinTime, MaxTime: h.MaxTime}
}

// Add includes later segments.
func (t *Totals) Add(later Totals) {
	if t.Segments == 0 {
		*t = later
		return
	}
	t.End = later.End
	t.Records += later.Records
	t.Segments += later.Segments
	t.Bytes += later.Bytes
	t.MinTime = min(t.MinTime, later.MinTime)
	t.MaxTime = max(t.MaxTime, later.MaxTime)
}

// Origin identifies the bucket of a stream's tier settings, and the history of the records below end. It changes
// when the stream gets another bucket, or assigns some of those sequence numbers again.
func Origin(settings string, lineages []metafile.Lineage, end uint64) [sha256.Size]byte {
	var place struct{ URL, Endpoint string }
	_ = json.Unmarshal([]byte(settings), &place) // invalid settings name no bucket
	b := fmt.Appendf(nil, "%q %q", place.URL, place.Endpoint)
	for _, l := range lineages {
		if l.From < end {
			b = fmt.Appendf(b, " %d:%d", l.ID, l.From)
		}
	}
	return sha256.Sum256(b)
}

// ReadArchive returns the Archive of the stream in dir, if it has the Origin of the stream's current settings.
func ReadArchive(fsys disk.FS, dir string, lineages []metafile.Lineage) (*Archive, error) {
	path := filepath.Join(dir, metafile.Tier, ArchiveFile)
	b, err := streamdir.Read(fsys, path, streamdir.SmallMax)
	if err != nil {
		return nil, err
	}
	now, err := streamdir.ReadIdentity(fsys, dir)
	if err != nil {
		return nil, err
	}
	a, err := decodeArchive(b)
	if err != nil || metafile.FormatID(a.Stream) != now.ID || a.Origin != Origin(now.Tier, lineages, a.End) {
		return nil, fmt.Errorf("%w: %s", ErrUnusable, path)
	}
	return a, nil
}

func (a *Archive) encode() []byte {
	b, _ := binary.Append([]byte(archiveMagic), le, a.Manifest) // both types have a fixed size
	b, _ = binary.Append(b, le, a.Groups)
	return le.AppendUint32(b, checksum(b))
}

func decodeArchive(b []byte) (*Archive, error) {
	end := len(b) - crcSize
	if end < len(archiveMagic) || string(b[:4]) != archiveMagic || checksum(b[:end]) != le.Uint32(b[end:]) {
		return nil, ErrUnusable
	}
	b = b[len(archiveMagic):end]
	a := new(Archive)
	n, err := binary.Decode(b, le, &a.Manifest)
	if err != nil {
		return nil, ErrUnusable
	}
	b = b[n:]
	a.Groups = make([]Summary, len(b)/binary.Size(Summary{}))
	if n, err := binary.Decode(b, le, a.Groups); err != nil || n != len(b) {
		return nil, ErrUnusable
	}
	at := a.Floor
	for _, s := range a.Groups {
		if s.First < at || s.End <= s.First || s.End > a.End {
			return nil, ErrUnusable
		}
		at = s.End
	}
	return a, nil
}

// Write replaces the Archive of the stream in dir, and removes the groups that it does not list.
func (a *Archive) Write(fsys disk.FS, dir string) error {
	folder := filepath.Join(dir, metafile.Tier)
	if err := disk.Replace(fsys, filepath.Join(folder, ArchiveFile), disk.Content(a.encode())); err != nil {
		return err
	}
	keep := make([]uint64, len(a.Groups))
	for i, s := range a.Groups {
		keep[i] = s.First
	}
	Sweep(fsys, folder, keep)
	return nil
}

// Find returns the index of the first group that ends after seq, or len(a.Groups).
func (a *Archive) Find(seq uint64) int {
	return sort.Search(len(a.Groups), func(i int) bool { return a.Groups[i].End > seq })
}

func (s Summary) path(dir string) string {
	return filepath.Join(dir, metafile.Tier, GroupName(s.First))
}

// Append writes a group of 1 to GroupMax entries, and adds it to the end of a.
func (a *Archive) Append(fsys disk.FS, dir string, entries []Entry) error {
	digest, err := WriteGroup(fsys, filepath.Join(dir, metafile.Tier), a.Stream, entries)
	if err != nil {
		return err
	}
	s := Summary{Digest: digest} // without a FileID, so that Intact checks once what was not synced
	for _, e := range entries {
		s.Add(TotalsOf(e.Header, e.Size))
	}
	a.Groups = append(a.Groups, s)
	return nil
}

// Group reads the head of a group, and checks it against its summary.
func (a *Archive) Group(fsys disk.FS, dir string, s Summary) (*Group, error) {
	g, err := readGroup(fsys, s.path(dir), a.Stream)
	if errors.Is(err, ErrUnusable) {
		_ = fsys.Remove(s.path(dir)) // as in readSection
	}
	if err == nil && (g.digest() != s.Digest || g.End(g.n-1) != s.End) {
		return nil, fmt.Errorf("%w: %s", ErrUnusable, s.path(dir))
	}
	return g, err
}

// Entries reads and checks a whole group.
func (a *Archive) Entries(fsys disk.FS, dir string, s Summary) ([]Entry, error) {
	g, err := a.Group(fsys, dir, s)
	if err != nil {
		return nil, err
	}
	return g.Entries()
}

// Intact reports whether a group is usable. It reads the file only if that has changed, and updates s.FileID.
func (a *Archive) Intact(fsys disk.FS, dir string, s *Summary) bool {
	file, err := fsys.Stat(s.path(dir))
	if err != nil {
		return false
	}
	if file.ID == 0 || file.ID != s.FileID {
		_, err = a.Entries(fsys, dir, *s)
		s.FileID = file.ID
	}
	return err == nil
}
