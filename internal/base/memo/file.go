package memo

import (
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
	"io"
	"os"
	"strings"
)

// RulesVersion rises with each change to the rules or the encodings that the strings depend on, because the files
// outlive a build. TestKnownMarks in package query notices such a change.
const RulesVersion = 1

// A file has RulesVersion, a checksum, the progress and the string. Errors are ignored, and nothing is synced, because
// a file that is lost or corrupt only costs time.
const (
	headBytes  = 16
	fileSuffix = ".memo"
)

func (k Key) fileName() string { return hex.EncodeToString(k[:]) + fileSuffix }

// isOwnFile reports whether this package has given a file its name.
func isOwnFile(name string) bool { return strings.Contains(name, fileSuffix) }

// checksum also binds the content to its key.
func checksum(key Key, content []byte) uint32 {
	return crc32.Update(crc32.ChecksumIEEE(key[:]), crc32.IEEETable, content)
}

func (e entry) encode() []byte {
	content := make([]byte, headBytes, headBytes+len(e.value))
	binary.LittleEndian.PutUint32(content, RulesVersion)
	binary.LittleEndian.PutUint64(content[8:], e.progress)
	content = append(content, e.value...)
	binary.LittleEndian.PutUint32(content[4:], checksum(e.name.Key, content[8:]))
	return content
}

// progressIn reads only the head of a file. ok is false if the file is missing, or has other rules.
func progressIn(path string) (progress uint64, ok bool) {
	if info, err := os.Lstat(path); err != nil || !info.Mode().IsRegular() { // opening a pipe would wait
		return 0, false
	}
	f, err := os.Open(path)
	if err != nil {
		return 0, false
	}
	defer f.Close()
	var head [headBytes]byte
	_, err = io.ReadFull(f, head[:])
	return binary.LittleEndian.Uint64(head[8:]), err == nil && binary.LittleEndian.Uint32(head[:]) == RulesVersion
}

// readEntry returns an entry without a value unless the file is whole.
func readEntry(path string, name Name) entry {
	content, _ := os.ReadFile(path)
	isWhole := len(content) >= headBytes && binary.LittleEndian.Uint32(content) == RulesVersion &&
		binary.LittleEndian.Uint32(content[4:]) == checksum(name.Key, content[8:])
	if !isWhole {
		return entry{}
	}
	return entry{name: name, progress: binary.LittleEndian.Uint64(content[8:]), value: content[headBytes:]}
}
