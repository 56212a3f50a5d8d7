// Package metafile has the bytes of a stream's small files: stream.json, which says
// what the stream is; drops.json, which names the ranges that are gone; and the
// cursors page, through which other processes see how far the writer is.
//
// It works on bytes and opens nothing.
package metafile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/base/memo"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// Names of a stream's files and folders.
const (
	StreamFile = "stream.json"
	Removed    = "removed" // an empty file: the stream is being removed
	DropsFile  = "drops.json"
	CursorFile = "cursors"
	Reserve    = "reserve"
	Quarantine = "quarantine"
	// Tier is the folder of what package tier keeps of this copy of the stream.
	Tier = "tier"
	// TierLocation, in that folder, marks where the directory was when it became the bucket's owner.
	TierLocation = "location"
	// TierOrigin, in that folder, has the identity of the file TierLocation, which a copy of it lacks.
	TierOrigin = "origin"
	// TierState, in that folder, says that the stream has become the owner of its bucket.
	TierState = "state.json"
	// TierKeepDays, in that folder, has the longest life of the archive that this directory may shorten.
	TierKeepDays = "keep-days"
	// TierUploaded, in that folder, has the end of the last root that was known to be committed.
	TierUploaded = "uploaded.json"
	// ProducersFile has the newest batches of each producer: see package producer.
	ProducersFile = "producers"
	// MigrationFile is what a stream will be whose migration isn't complete: the form is
	// that of StreamFile, which comes last.
	MigrationFile = "migration.json"
	// ControlSocket is where a writer is asked for maintenance: see package control.
	ControlSocket = "control.sock"
)

const version = 1

// Versions of the stream.json of streams that an older release must leave alone.
const (
	// versionTiered: one that doesn't know tiers would drop segments that are nowhere else,
	// and forget the tier.
	versionTiered = 2
	// versionJournals: one that reads four journals would miss what is in the others.
	versionJournals = 3
	// VersionPacked: one that doesn't know the layout can't read the segments.
	VersionPacked = 4
)

// A Stream is the content of stream.json.
type Stream struct {
	Version    int              `json:"version"`
	ID         string           `json:"id"` // 32 hex digits
	Schema     *schema.Schema   `json:"schema"`
	Capacity   int              `json:"capacity"`
	Durability string           `json:"durability"`
	Layout     string           `json:"layout"`
	SyncEvery  time.Duration    `json:"sync_every_ns,omitempty"`
	Retention  retention.Policy `json:"retention,omitzero"`
	AppendTime bool             `json:"append_time,omitempty"`
	Backlog    Backlog          `json:"backlog,omitzero"`
	Journals   int              `json:"journals,omitempty"` // at most; 0 is four
	Numbered   bool             `json:"numbered,omitempty"` // without its ProducersFile all producers are forgotten
	CreatedAt  time.Time        `json:"created_at"`
	Tier       json.RawMessage  `json:"tier,omitempty"` // settings of package tier
	Origin     *Origin          `json:"origin,omitempty"`

	Schemas *schema.History `json:"schemas,omitempty"` // all versions of the schema, if there are several

	Compaction Compaction `json:"compaction,omitzero"`
	Evidence   bool       `json:"evidence,omitempty"`

	Strings  Strings          `json:"strings,omitempty"`
	Meanings *schema.Meanings `json:"meanings,omitempty"`
}

// A storedStream is a Stream as it is in the file, where the version must follow from the settings:
// release a7945b9 reports any other file as corrupt, and its repair discards the tier and retention.
type storedStream struct {
	Stream
	SealLayout string   `json:"seal_layout,omitempty"` // overrides Layout, which stays "packed"
	Features   []string `json:"features,omitempty"`
}

const defaultJournals = 4

// A Backlog is how far named consumers may be behind before appends wait, and how long.
type Backlog struct {
	Records uint64        `json:"records,string,omitzero"`
	Wait    time.Duration `json:"wait_ns,omitzero"`
}

// An Origin is what a stream was migrated from, and how. It is there until the settings
// are changed, and concerns only who migrates again.
type Origin struct {
	ID      string            `json:"id"`
	Renamed map[string]string `json:"renamed,omitempty"` // fields whose values came from one of another name
	Values  map[string]int64  `json:"values,omitempty"`  // of fields that it didn't have

	// Of a stream with records of several others: up to where it has theirs, in the order in
	// which they were given, and the number after the last one.
	Parts []OriginPart `json:"parts,omitempty"`
	End   uint64       `json:"end,omitempty"`
}

// An OriginPart is a position in a stream whose records were copied.
type OriginPart struct {
	Seq     uint64 `json:"seq"`
	Lineage uint64 `json:"lineage,omitempty"`
	Session uint64 `json:"session,string,omitempty"`
}

// The checksum stands last, and is over all bytes but its own eight digits.
const crcKey = "\"crc\": \""

// seal turns a JSON object into the checksummed form.
func seal(v any) ([]byte, error) {
	b, err := members(v)
	if err != nil {
		return nil, err
	}
	return withChecksum(b), nil
}

// members returns v as an object that is not closed.
func members(v any) ([]byte, error) {
	b, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return nil, err
	}
	b, ok := bytes.CutSuffix(b, []byte("\n}"))
	if !ok {
		return nil, errors.New("not an object with members")
	}
	return b, nil
}

func withChecksum(b []byte) []byte {
	b = append(b, ",\n  "+crcKey...)
	tail := []byte("\"\n}\n")
	sum := crc32.Update(crc32.ChecksumIEEE(b), crc32.IEEETable, tail)
	b = fmt.Appendf(b, "%08x", sum)
	return append(b, tail...)
}

var errSum = errors.New("checksum mismatch")

// check returns an error unless a file's checksum holds.
func check(b []byte) error {
	i := bytes.LastIndex(b, []byte(crcKey))
	if i < 0 {
		return errors.New("no checksum")
	}
	at := i + len(crcKey)
	if len(b) < at+8 {
		return errors.New("cut short")
	}
	sum := crc32.Update(crc32.ChecksumIEEE(b[:at]), crc32.IEEETable, b[at+8:])
	if fmt.Sprintf("%08x", sum) != string(b[at:at+8]) {
		return errSum
	}
	return nil
}

// open checks b and decodes it into v, whose version must be known. path is
// for errors only.
func open(path string, b []byte, v any) error { return openUpTo(version, path, b, v) }

// openUpTo is open for a file of version 1 to newest.
func openUpTo(newest int, path string, b []byte, v any) error {
	if err := check(b); err != nil {
		return &disk.CorruptError{Path: path, Offset: -1, Err: err}
	}
	return decodeChecked(newest, path, b, v)
}

// decodeChecked decodes a file of version 1 to newest whose checksum has been verified.
func decodeChecked(newest int, path string, b []byte, v any) error {
	corrupt := func(err error) error {
		return &disk.CorruptError{Path: path, Offset: -1, Err: err}
	}
	var head struct {
		Version int `json:"version"`
	}
	if err := json.Unmarshal(b, &head); err != nil {
		return corrupt(err)
	}
	if head.Version > newest {
		return fmt.Errorf("%w: %s is of version %d", disk.ErrVersion, path, head.Version)
	}
	if head.Version < 1 {
		return corrupt(fmt.Errorf("version %d", head.Version))
	}
	if err := json.Unmarshal(b, v); err != nil {
		return corrupt(err)
	}
	return nil
}

// Encode returns the bytes of stream.json. Its version is at least s.Version.
func (s Stream) Encode() ([]byte, error) {
	f := storedStream{Stream: s, Features: s.features()}
	switch {
	case s.Version <= s.needs():
	case s.Version >= VersionFeatures:
		return nil, fmt.Errorf("the settings of stream %s lack the format features of its files", s.ID)
	case s.Version >= VersionPacked:
		f.Layout, f.SealLayout = "packed", s.Layout
	default:
		f.Journals = defaultJournals
	}
	f.Version = f.needs()
	return seal(f)
}

// needs returns the version that the settings need.
func (s Stream) needs() int {
	switch {
	case s.Extended():
		return versionExtended
	case len(s.features()) > 0:
		return VersionFeatures
	case s.Layout == "packed":
		return VersionPacked
	case s.Journals > 0:
		return versionJournals
	case len(s.Tier) > 0:
		return versionTiered
	}
	return version
}

// DecodeStream reads stream.json. path is for errors only.
func DecodeStream(path string, b []byte) (Stream, error) {
	if err := checkFeatures(path, b); err != nil {
		return Stream{}, err
	}
	var s storedStream
	if err := json.Unmarshal(b, &s); err != nil {
		return Stream{}, &disk.CorruptError{Path: path, Offset: -1, Err: err}
	}
	if _, err := ParseID(s.ID); err != nil || s.Schema == nil || s.Capacity < 1 ||
		s.Version != s.needs() || !slices.Equal(s.Features, s.features()) || !s.endsWithSchema() {
		return Stream{}, &disk.CorruptError{Path: path, Offset: -1,
			Detail: "a field is missing or out of range", Err: err}
	}
	s.Layout = cmp.Or(s.SealLayout, s.Layout)
	if s.Journals == defaultJournals {
		s.Journals = 0
	}
	return s.Stream, nil
}

// The folders of a stream's derived files.
const (
	Catalogue = "catalogue"
	Index     = "index"
	Cache     = memo.Folder
)

// StreamFolders has the names of a stream's own subdirectories.
var StreamFolders = []string{Quarantine, Consumers, Tier, Evidence, Catalogue, Index, Cache}

// StreamFolder reports whether a stream gives the name to one of its own subdirectories.
func StreamFolder(name string) bool { return slices.Contains(StreamFolders, name) }
