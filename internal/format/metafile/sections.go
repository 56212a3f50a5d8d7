package metafile

import (
	"bytes"
	"fmt"
	"hash/crc32"

	"example.com/ledger/internal/base/disk"
)

// From version 2 on, the JSON of StateFile is followed by binary sections, which its member "sections" lists in order.

// StateVersion is the newest version of StateFile.
const StateVersion = 2

// A Section is an entry of that list.
type Section struct {
	Bytes int64  `json:"bytes"`
	CRC   uint32 `json:"crc32"`
}

// HasSections reports whether a sidecar that begins with some bytes lists sections. The list follows the version.
func HasSections(b []byte) bool {
	const within = 64
	return bytes.Contains(b[:min(len(b), within)], []byte(",\n  \"sections\": "))
}

// CutSections returns the JSON at the start of a sidecar with sections. ok is false if b ends within the JSON.
func CutSections(b []byte) (head []byte, ok bool) {
	const ending = "\n}\n" // every inner object is indented
	at := bytes.Index(b, []byte(ending))
	if at < 0 {
		return b, false
	}
	return b[:at+len(ending)], true
}

// CheckSectionSizes returns disk.ErrCorrupt unless a list of sections fills exactly the bytes after the JSON.
func CheckSectionSizes(path string, sections []Section, rest int64) error {
	for _, s := range sections {
		if s.Bytes < 0 || s.Bytes > rest {
			rest = -1
			break
		}
		rest -= s.Bytes
	}
	if rest != 0 {
		return &disk.CorruptError{Path: path, Offset: -1, Field: "sections", Detail: "the file has another length"}
	}
	return nil
}

// decodeWithSections decodes the JSON of a sidecar into v, and checks all its sections.
func decodeWithSections(path string, b []byte, v any) error {
	head, _ := CutSections(b) // JSON that is cut short fails its checksum
	var listed struct {
		Sections []Section `json:"sections"`
	}
	if err := openUpTo(StateVersion, path, head, &listed); err != nil {
		return err
	}
	rest := b[len(head):]
	if err := CheckSectionSizes(path, listed.Sections, int64(len(rest))); err != nil {
		return err
	}
	for i, s := range listed.Sections {
		if crc32.ChecksumIEEE(rest[:s.Bytes]) != s.CRC {
			return &disk.CorruptError{Path: path, Offset: int64(len(b) - len(rest)), Field: fmt.Sprint("section ", i),
				Detail: "wrong checksum"}
		}
		rest = rest[s.Bytes:]
	}
	return decodeChecked(StateVersion, path, head, v)
}
