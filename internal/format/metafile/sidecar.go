package metafile

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"example.com/ledger/internal/format/dictfile"
)

// Names of the sidecars: files of JSON next to a stream that programs around the
// engine keep, and the engine never reads. It knows their names and their form, so
// that they go where the stream goes.
const (
	DictionaryFile = "dictionary.json" // what numbers in records stand for
	ImportsFile    = "imports.json"    // how far imports have come
	OwnersFile     = "owners.json"     // which instances of producers a server has fenced
)

// KeysFile has the form of a sidecar, but retention writes it: see package savedkeys.
const KeysFile = "keys.json"

// StateFile has the checkpoints of positions and orders, in the form of a sidecar: see package statefile.
const StateFile = "kept.json"

// SidecarMax bounds a sidecar, in bytes.
const SidecarMax = 1 << 30

// PartitionsFile makes a directory one of partitions: a stream in it would hide them, or they the stream.
const PartitionsFile = "partitions.json"

// BucketFile, in the folder Tier, names a bucket that is known to have objects.
const BucketFile = "bucket.json"

// A cluster node's directory has NodeDir next to its streams, and the node's identity in NodeDir/NodeFile.
const (
	NodeDir  = ".cluster"
	NodeFile = "node.json"
)

// UnfinishedBackup is in the directory of a cluster's backup while some of its streams are newer than others.
const UnfinishedBackup = ".unfinished"

// Sidecars has the names of all files of that form.
var Sidecars = []string{DictionaryFile, ImportsFile, OwnersFile, KeysFile, StateFile}

// Sidecar reports whether a file next to a stream is one of them, by its name.
func Sidecar(name string) bool { return slices.Contains(Sidecars, name) }

// EncodeSidecar returns v, which must be a struct with members, as a sidecar. It has its
// checksum where stream.json has it.
func EncodeSidecar(v any) ([]byte, error) { return seal(v) }

// DecodeSidecar reads what EncodeSidecar wrote into v. Errors: disk.ErrCorrupt,
// disk.ErrVersion. path is for them only.
func DecodeSidecar(path string, b []byte, v any) error {
	if strings.HasPrefix(filepath.Base(path), KeysFile) { // in quarantine it may have a suffix
		return DecodeSidecarUpTo(KeysVersion, path, b, v)
	}
	if HasSections(b) {
		return decodeWithSections(path, b, v)
	}
	return DecodeSidecarUpTo(version, path, b, v)
}

// DecodeSidecarUpTo is DecodeSidecar for a file of version 1 to newest.
func DecodeSidecarUpTo(newest int, path string, b []byte, v any) error {
	b, err := DictionaryAsJSON(path, b)
	if err != nil {
		return err
	}
	if hasPrefixChecksum(b) {
		return decodeChecked(newest, path, b, v)
	}
	return openUpTo(newest, path, b, v)
}

// hasPrefixChecksum reports whether b satisfies the other checksum rule of version 1, which is
// read but not written: the checksum covers only the bytes before the "crc" member.
func hasPrefixChecksum(b []byte) bool {
	const member = ",\n  " + crcKey
	at := bytes.LastIndex(b, []byte(member))
	return at >= 0 && string(b[at:]) == fmt.Sprintf("%s%08x\"\n}\n", member, crc32.ChecksumIEEE(b[:at]))
}

// ErrForeign: a sidecar is another stream's.
var ErrForeign = errors.New("of another stream")

// CheckSidecar returns an error unless b is a sidecar, of the stream with that id unless it
// is "". Errors: disk.ErrCorrupt, disk.ErrVersion, ErrForeign. path is for them only.
func CheckSidecar(path string, b []byte, id string) error {
	var head struct {
		Stream string `json:"stream"`
	}
	if dictfile.Detect(b) {
		t, err := DecodeDictionary(path, b)
		if err != nil {
			return err
		}
		head.Stream = t.Stream
	} else if err := DecodeSidecar(path, b, &head); err != nil {
		return err
	}
	if id != "" && head.Stream != id {
		return fmt.Errorf("%w: of %s", ErrForeign, head.Stream)
	}
	return nil
}

// KeysVersion is the newest version of KeysFile.
const KeysVersion = 2

const keyRunSuffix = ".keys"

// KeyRunName returns the name of a run of saved keys.
func KeyRunName(id uint64) string { return fmt.Sprintf("%020d%s", id, keyRunSuffix) }

// IsKeyRun reports whether a name is a result of KeyRunName.
func IsKeyRun(name string) bool {
	digits, ok := strings.CutSuffix(name, keyRunSuffix)
	if !ok {
		return false
	}
	id, err := strconv.ParseUint(digits, 10, 64)
	return err == nil && KeyRunName(id) == name
}
