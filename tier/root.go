package tier

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"sort"
	"strings"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/tier/internal/compressed"
	"github.com/klauspost/compress/zstd"
)

// Versions of a root. A cluster writes the second: an older release would lose its Index. The third
// is for a stream with several schema versions, which an older release cannot read. The fourth has Evidence.
// The fifth is for a stream with IDs or long names. The sixth may list compressed objects. The seventh lists
// kept.json, which an older release would take for corruption.
const (
	rootVersion           = 1
	rootVersionIndexed    = 2
	rootVersionAltered    = 3
	rootVersionEvidence   = 4
	rootVersionExtended   = 5
	rootVersionCompressed = 6
	rootVersionKept       = 7
)

// Limits of what is read from a bucket.
const (
	rootMax    = 64 << 20  // bytes of a root, and of a part as it is stored
	partMax    = 256 << 20 // bytes of a part's entries
	openMax    = 256       // entries in a full part, and that one root adds
	sidecarMax = metafile.SidecarMax
)

// A manifest is the state of a stream in a bucket: what is not in the newest one isn't there.
// Roots are numbered from 1, and none is ever changed.
type manifest struct {
	Version int             `json:"version"`
	Number  uint64          `json:"number,string"`
	Stream  string          `json:"stream"` // the id, 32 hex digits
	Name    string          `json:"name"`   // of the stream's directory
	Owner   string          `json:"owner"`  // who may write: see State
	Epoch   uint64          `json:"epoch,string"`
	Floor   uint64          `json:"floor,string"` // the records below have expired
	End     uint64          `json:"end,string"`   // after the last record
	Files   []objectRef     `json:"files"`        // the stream's small files, by name
	Parts   []manifestPart  `json:"parts,omitempty"`
	Entries []manifestEntry `json:"entries"` // the newest ones
	Tables  []Table         `json:"tables,omitempty"`
	Dying   []doomed        `json:"dying,omitempty"`

	Start *uint64     `json:"start,string,omitempty"` // the Floor of root 1; nil if not recorded
	Set   *Membership `json:"set,omitempty"`          // nil unless the stream is known to be a partition

	// Why records have expired. Those below Erased were erased on request, and never come back. The last Lapsed ones
	// below Floor were excluded by the setting, and come back if it keeps them. Of those between, nothing is known:
	// a release without these members drops them when it writes the next root. They need no new version, because
	// without them nothing is deleted that the setting keeps.
	Erased uint64 `json:"erased,string,omitzero"`
	Lapsed uint64 `json:"lapsed,string,omitzero"`

	// Unadopted says that a directory has uploaded that may be a copy of the owner's: see take_back.go. An adoption
	// ends it, and so does a segment from the original. A release without this member drops it.
	Unadopted bool `json:"unadopted,omitzero"`

	// Index is the log entry whose state the files have, if the owner is a cluster. It never decreases
	// for one owner.
	Index uint64 `json:"index,string,omitzero"`

	// Shipped is where this epoch's tail ended before Files were read. The files of those pieces are older.
	Shipped uint64 `json:"shipped,string,omitzero"`

	Altered     bool   `json:"altered,omitzero"`           // the stream has several schema versions
	TableSchema int    `json:"table_schema,omitzero"`      // as Table.Schema, for all Tables
	TablesDue   uint64 `json:"tables_due,string,omitzero"` // see TableState

	Evidence []EvidenceLog `json:"evidence,omitempty"` // oldest first

	// Sources has where the streams ended that a replay makes this one from, when the last entries were read.
	Sources []sourceEnd `json:"sources,omitempty"`

	extended   bool // see metafile.Extended; the version records it
	compressed bool // the stream has used compression; likewise

	ignoresRemovals bool // as read: see storedRoot.Removals

	keys []byte // the stream's keys.json, or nil; those of its runs that the bucket has are among Files
}

// An objectRef is a small object, and the file that it is in the stream's directory.
type objectRef struct {
	Name   string `json:"name"`        // with slashes
	Root   uint64 `json:"root,string"` // the first one that has it
	Size   int64  `json:"size,string"`
	SHA256 Sum    `json:"sha256"`
}

// A manifestPart is an object with entries that a root has no room for.
type manifestPart struct {
	First   uint64 `json:"first,string"`
	End     uint64 `json:"end,string"`
	Count   int    `json:"count"` // entries
	MinTime int64  `json:"min_ts,string"`
	MaxTime int64  `json:"max_ts,string"`
	Bytes   int64  `json:"bytes,string"` // of the segments' objects
	SHA256  Sum    `json:"sha256"`
}

// A manifestEntry is a sealed segment. Its first and last bytes are here, so that a reader needs no
// request to know what is in it.
type manifestEntry struct {
	First  uint64 `json:"first,string"`
	Count  uint64 `json:"count,string"`
	Size   int64  `json:"size,string"`
	SHA256 Sum    `json:"sha256"` // of the whole file
	Header []byte `json:"header"`
	Footer []byte `json:"footer,omitempty"` // none of a row file

	Compressed *compressed.Object `json:"compressed,omitempty"` // nil if the object is the file itself
}

// A doomed object isn't used any more, and is deleted when no reader can need it.
type doomed struct {
	Key    string `json:"key"`
	SHA256 Sum    `json:"sha256"`
	Root   uint64 `json:"root,string"` // the first one that doesn't use it
}

// firstRecord returns where the records of a segment or part begin. It is false for other objects.
func (d doomed) firstRecord() (first uint64, ok bool) {
	folder, name, _ := strings.Cut(d.Key, "/")
	_, err := fmt.Sscanf(name, "%20d-", &first)
	return first, err == nil && (folder+"/" == segmentsPrefix || folder+"/" == partsPrefix)
}

// A Sum is a SHA-256, in JSON 64 hex digits.
type Sum [sha256.Size]byte

// MarshalText returns the hex digits.
func (s Sum) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, s[:]), nil }

// UnmarshalText reads what MarshalText returns.
func (s *Sum) UnmarshalText(b []byte) error {
	got, err := hex.DecodeString(string(b))
	if err != nil || len(got) != len(s) {
		return fmt.Errorf("%.70q is no SHA-256", b)
	}
	*s = Sum(got)
	return nil
}

// String returns the hex digits.
func (s Sum) String() string { return hex.EncodeToString(s[:]) }

// Keys of a stream's objects, below its id.
func rootKey(n uint64) string { return fmt.Sprintf("root/%020d.json", n) }

func (p manifestPart) key() string {
	return fmt.Sprintf("parts/%020d-%d-%s.jsonl.zst", p.First, p.Count, p.SHA256)
}
func (e manifestEntry) end() uint64 { return e.First + e.Count }

const (
	hintKey        = "hint"
	segmentsPrefix = "segments/"
)

// key has the root's number, as no key is used again: the content may come back after the
// object was given up.
func (r objectRef) key() string { return fmt.Sprintf("files/%020d-%s", r.Root, r.SHA256) }

// crc is the checksum in the header: of the footer, which has those of the columns, or of a
// row file's records.
func (e manifestEntry) crc() uint32 { return e.header().CRC }

func (e manifestEntry) header() segment.Header {
	h, _ := segment.DecodeHeader(e.Header) // checked when the entry was read or made
	return h
}

// key says first number, count and the checksum of the footer, which has those of the
// columns: two segments of one key have the same records.
func (e manifestEntry) key() string {
	key := fmt.Sprintf("segments/%020d-%d-%08x.seg", e.First, e.Count, e.crc())
	if e.Compressed != nil {
		return key + compressedSuffix
	}
	return key
}

// newEntry describes a segment of the given first and last bytes.
func newEntry(s *schema.Schema, head, tail []byte, size int64, sum Sum) (manifestEntry, error) {
	h, err := segment.DecodeHeader(head)
	if err != nil {
		return manifestEntry{}, err
	}
	e := manifestEntry{First: h.First, Count: h.Count, Size: size, SHA256: sum,
		Header: bytes.Clone(head[:segment.HeaderSize])}
	foot := h.FooterSize(s)
	if h.Size(s) != size || foot > int64(len(tail)) {
		return manifestEntry{}, fmt.Errorf("%w: a segment of %d records has %d bytes", segment.ErrCorrupt, h.Count, size)
	}
	e.Footer = bytes.Clone(tail[int64(len(tail))-foot:])
	return e, nil
}

// footerMax is at least the size of every footer.
const footerMax = 4 << 10

func (e manifestEntry) check() error {
	h, err := segment.DecodeHeader(e.Header)
	switch {
	case err != nil:
		return err
	case h.First != e.First || h.Count != e.Count || e.Count == 0 || e.end() < e.First:
		return fmt.Errorf("an entry from %d for a segment from %d", e.First, h.First)
	case e.Size < int64(len(e.Header)+len(e.Footer)) || len(e.Footer) > footerMax:
		return fmt.Errorf("entry %d has %d bytes", e.First, e.Size)
	}
	return e.checkCompressed()
}

// first returns the number of the first record that is there, or the end.
func (r *manifest) first() uint64 {
	switch {
	case len(r.Parts) > 0:
		return max(r.Floor, r.Parts[0].First)
	case len(r.Entries) > 0:
		return max(r.Floor, r.Entries[0].First)
	}
	return r.End
}

func (r *manifest) encode() ([]byte, error) {
	if r.Version = rootVersion; r.Index > 0 {
		r.Version = rootVersionIndexed
	}
	if r.Altered {
		r.Version = rootVersionAltered
	}
	if len(r.Evidence) > 0 {
		r.Version = rootVersionEvidence
	}
	if r.extended {
		r.Version = rootVersionExtended
	}
	if r.compressed {
		r.Version = rootVersionCompressed
	}
	if slices.ContainsFunc(r.Files, isState) {
		r.Version = rootVersionKept
	}
	return metafile.EncodeSidecar(r.stored())
}

// decodeRoot reads a root and checks that it can be one. It reads no object.
func decodeRoot(b []byte) (*manifest, error) {
	stored := new(storedRoot)
	if err := metafile.DecodeSidecarUpTo(rootVersionKept, "", b, stored); err != nil {
		return nil, err
	}
	r := &stored.manifest
	r.keys, r.Files = stored.Keys, slices.Insert(r.Files, 0, stored.KeyRuns...) // their names sort first
	r.ignoresRemovals = !stored.Removals
	r.extended = r.Version == rootVersionExtended
	r.compressed = r.Version >= rootVersionCompressed
	if _, err := metafile.ParseID(r.Stream); err != nil {
		return nil, err
	}
	at := r.Floor
	for _, p := range r.Parts {
		if p.First < at || p.End <= p.First || p.Count < 1 {
			return nil, fmt.Errorf("part %d is out of order", p.First)
		}
		at = p.End
	}
	end, err := checkEntries(r.Entries, at)
	if err == nil && end > r.End {
		err = fmt.Errorf("entries up to %d, but the end is %d", end, r.End)
	}
	for _, f := range r.Files {
		known := ownFile(f.Name) || isEvidenceFile(f.Name) || isKeyRun(f)
		if !known || f.Size < 0 || f.Size > sidecarMax {
			err = errors.Join(err, fmt.Errorf("a file %.80q of %d bytes", f.Name, f.Size))
		}
	}
	err = errors.Join(err, r.checkTables(), r.Set.check(), r.checkEvidence())
	for _, d := range r.Dying {
		if !validKey(d.Key) {
			err = errors.Join(err, fmt.Errorf("an object %.80q to be deleted", d.Key))
		}
	}
	return r, err
}

// validKey reports whether a key is one that an expiry may delete.
func validKey(key string) bool {
	_, _, table := cutTableFolder(key)
	return path.Clean(key) == key && (strings.HasPrefix(key, "segments/") || strings.HasPrefix(key, "parts/") ||
		strings.HasPrefix(key, "files/") || table)
}

// checkEntries returns an error unless the entries are in order, from at on; and their end.
func checkEntries(es []manifestEntry, at uint64) (end uint64, err error) {
	for _, e := range es {
		if err := e.check(); err != nil {
			return at, err
		}
		if e.First < at {
			return at, fmt.Errorf("entry %d is out of order", e.First)
		}
		at = e.end()
	}
	return at, nil
}

var (
	packer, _   = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1)) // fails for bad options only
	unpacker, _ = zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(partMax))
)

// encodePart returns the object of entries, and what a root says of it.
func encodePart(es []manifestEntry) (manifestPart, []byte, error) {
	var b bytes.Buffer
	p := manifestPart{First: es[0].First, End: es[len(es)-1].end(), Count: len(es)}
	for i, e := range es {
		line, err := json.Marshal(e)
		if err != nil {
			return p, nil, err
		}
		b.Write(append(line, '\n'))
		h, _ := segment.DecodeHeader(e.Header)
		if i == 0 {
			p.MinTime, p.MaxTime = h.MinTime, h.MaxTime
		}
		p.MinTime, p.MaxTime = min(p.MinTime, h.MinTime), max(p.MaxTime, h.MaxTime)
		p.Bytes += e.objectSize()
	}
	packed := packer.EncodeAll(b.Bytes(), nil)
	p.SHA256 = sha256.Sum256(packed)
	return p, packed, nil
}

// decodePart reads the object that a root's part names.
func decodePart(p manifestPart, packed []byte) ([]manifestEntry, error) {
	es, err := decodeEntries(p.SHA256, packed)
	if err != nil {
		return nil, err
	}
	end, err := checkEntries(es, p.First)
	if err == nil && (len(es) != p.Count || end != p.End || es[0].First != p.First) {
		err = fmt.Errorf("%d entries up to %d, want %d up to %d", len(es), end, p.Count, p.End)
	}
	return es, err
}

// decodeEntries reads the lines of a part.
func decodeEntries(sum Sum, packed []byte) ([]manifestEntry, error) {
	if sha256.Sum256(packed) != sum {
		return nil, errors.New("checksum mismatch")
	}
	b, err := unpacker.DecodeAll(packed, nil)
	if err != nil {
		return nil, err
	}
	var es []manifestEntry
	for line := range bytes.Lines(b) {
		var e manifestEntry
		if err := json.Unmarshal(line, &e); err != nil {
			return nil, err
		}
		if err := e.check(); err != nil {
			return nil, err
		}
		es = append(es, e)
	}
	return es, nil
}

// find returns the index of the first entry that ends after seq.
func find(es []manifestEntry, seq uint64) int {
	return sort.Search(len(es), func(i int) bool { return es[i].end() > seq })
}

// clone returns a root that can be changed to be the next one.
func (r *manifest) clone() *manifest {
	n := *r
	n.Files, n.Parts, n.Entries = slices.Clone(r.Files), slices.Clone(r.Parts), slices.Clone(r.Entries)
	n.Dying, n.Tables = slices.Clone(r.Dying), slices.Clone(r.Tables)
	return &n
}
