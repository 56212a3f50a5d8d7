//go:build unix

package compat

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"example.com/ledger/internal/testkit/longtest"
)

const stores = "testdata/stores/"

// walk visits the entries of an archive. It omits the zeros at the end of large files.
func walk(t *testing.T, archive string, visit func(h *tar.Header, content []byte)) {
	f, err := os.Open(archive)
	check(t, err)
	defer f.Close()
	z, err := gzip.NewReader(f)
	check(t, err)
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if err == io.EOF {
			return
		}
		check(t, err)
		// Only Raft logs are longer than this, and their entries take less than 64 KiB.
		content, err := io.ReadAll(io.LimitReader(r, 1<<20))
		check(t, err)
		visit(h, content)
	}
}

// unpack returns the working tree's ledgerctl in a fresh copy of a frozen store.
func unpack(t *testing.T, name string) program {
	p := newProgram(t, "ledgerctl")
	walk(t, stores+name+".tar.gz", func(h *tar.Header, content []byte) {
		if h.Typeflag == tar.TypeDir {
			check(t, os.Mkdir(filepath.Join(p.dir, h.Name), 0o700))
			return
		}
		if h.Typeflag == tar.TypeLink { // the histories of a backup share their segments
			check(t, os.Link(filepath.Join(p.dir, h.Linkname), filepath.Join(p.dir, h.Name)))
			return
		}
		p.write(h.Name, string(content))
		check(t, os.Truncate(filepath.Join(p.dir, h.Name), h.Size))
	})
	return p
}

func archives(t *testing.T) []string {
	all, err := filepath.Glob(stores + "*.tar.gz")
	check(t, err)
	return all
}

func TestFrozenArchivesAreUnchanged(t *testing.T) {
	var got strings.Builder
	for _, archive := range archives(t) {
		b, err := os.ReadFile(archive)
		check(t, err)
		fmt.Fprintf(&got, "%x  %s\n", sha256.Sum256(b), filepath.Base(archive))
	}
	want, err := os.ReadFile(stores + "SHA256SUMS")
	check(t, err)
	if got.String() != string(want) {
		t.Errorf("the archives differ from SHA256SUMS; add new ones, but never replace one:\n%s", &got)
	}
}

func TestFrozenCoverEveryFormat(t *testing.T) {
	longtest.Sequential(t)
	have := map[string]bool{}
	for _, archive := range archives(t) {
		commit, _, _ := strings.Cut(filepath.Base(archive), "-")
		walk(t, archive, func(h *tar.Header, content []byte) {
			found := append(formats(t, h.Name, content), optionalPart(h.Name, content))
			for _, format := range slices.Concat(found, keptParts(t, h.Name, content), markedParts(h.Name, content)) {
				have[commit+" "+format] = true
			}
		})
	}
	for commit, want := range map[string][]string{
		"4a7f566": {"segment 1", "segment 2", "journal 1", "producer frame", "cursors 1", "stream.json 1",
			"drops.json 1", "consumers 1", "dictionary.json 1, first checksum", "imports.json 1, first checksum"},
		"a7945b9": {"segment 3", "packed frame", "producers 1", "stream.json 2", "stream.json 3", "stream.json 4",
			"dictionary.json 1", "imports.json 1", "partitions.json 1", "migration.json 1", "positions.json 1",
			"root 1", "tail 1", "state.json 1", "Raft log 1", "node.json 1", "checkpoint.json 1", "level 3"},
		"e76a145": {"level 1", "Raft log 1"},
		"55d127a": {"level 2", "Raft log 1"},
		"15ac80d": {"level 4", "partitions.json 1"},
		"84b67b8": {"level 5", "owners.json 1", "addresses.json 1"},
		"0578aa0": {"level 6", "root 2", "tail 1"},
		"8e9e549": {"level 7", "root 3", "tail 2", "stream.json 5"},
		"900e1bc": {"level 7", "stream.json 5", "drops.json 1"},
		"f8d918c": {"level 8", "root 4", "tail 3", "stream.json 5"},
		"38a416f": {"level 9", "root 5", "tail 4", "stream.json 6", "schemas.json 2", "proof 2",
			"checkpoint.json 2"},
		"6900696": {"dictionary.json 2"},
		"d54550d": {"stream.json 5", "dictionary.json 2", "book.json 2", "root 2", "root 3", "root 4", "tail 2",
			"tail 3", "schemas.json 1", "base file 1", "evidence log 1", "proof 1", "owners.json 1",
			"addresses.json 1", "level 8"},
		"4aa0460": {"stream.json 6", "schemas.json 2", "root 5", "manifest part", "tail 4", "proof 2",
			"checkpoint.json 2", "replay snapshot 1", "level 9"},
		"c68f28e3": {"root 6", "compressed segment 1", "group 1 in catalogue", "group 1 in tier", "bucket catalogue 1",
			"index run 1", "index settings", "evidence summary 1", "replay snapshot 1 in a stream", "FIX reading 2",
			"level 10"},
		"745f641c": {"level 12", "FIX reading 3", "drops.json with max_ts", "root with erased", "root with lapsed",
			"root with sources", "tail with sources", "erased object", "tier location", "named.json 2",
			"named.json with names", "fees.json with fees", "fees.json with basis", "partition.json with others"},
		"6968b905": {"keys.json 1", "keys in a bucket", "level 13", "tuesday.json 3", "dictionary.json 2"},
		"1c7f03e6": {"keys.json 2", "key run 1", "keys in a bucket", "level 14", "tuesday.json 4", "dictionary marker",
			"inferred mapping"},
		"14d280ed": {"schemas.json 3", "level 15", "tier origin", "removal mark", "removal in a bucket",
			".contents.json 1"},
		"9d6d0e16": {"cursors with closer", "root with unadopted", "removal with root and end", "removal mark with a name",
			"backup history", "level 16", "pass with nulls"},
		"c4cabfac": {"drops.json with source", ".contents.json with refused", "watched columns"},
		"192b1211": {"level 17"},
		"323163ee": {"level 17", "saved orders 1", "lineage with a cause", "source with owned", "list of backups",
			"removal mark with a lineage", "cluster secret", "reserve of a log's size", "doubt rejected", "doubt missing"},
		"d7064b245": {"index run 2", "kept.json 1", "root 7", "level 18", "erased state", "state with partners",
			"kept positions", "kept average", "kept fees", "kept opening", "kept orders 2", "kept use n", "kept use x",
			"kept book 3", "checkpoint with carried", "logged role tif", "logged table", "offered secret",
			"drops.json with origin", "removal mark with an origin", "worth confirmed", "worth denied",
			"remembered events", "remembered coin-fee", "remembered spare", "remembered fee", "remembered rebate",
			"remembered unit"},
		"73909152c": {"kept.json 2", "level 19", "begun state", "kept ranges", "kept losses", "kept holes",
			"kept later records", "kept statement", "drops.json with kept"},
	} {
		for _, format := range want {
			if !have[commit+" "+format] {
				t.Errorf("no store of %s has %s", commit, format)
			}
		}
	}
}

var magics = map[string]string{"OXLS": "segment", "OXLJ": "journal", "OXLC": "cursors",
	"OXLP": "producers", "OXLR": "Raft log"}

// formats names the formats of a file by docs/spec/format.md, without the engine's decoders.
func formats(t *testing.T, name string, b []byte) []string {
	if strings.HasPrefix(path.Base(name), ".removed-") { // an empty file
		return []string{"removal mark"}
	}
	if len(b) < 8 {
		return nil
	}
	if format := markedFormat(name, b); format != "" {
		return []string{format}
	}
	if kind, ok := magics[string(b[:4])]; ok {
		found := []string{fmt.Sprint(kind, " ", binary.LittleEndian.Uint16(b[4:]))}
		if kind == "journal" {
			first := b[4096+7] >> 4 & 7 // the kind of the first frame
			found = append(found, map[byte]string{3: "producer frame", 4: "packed frame"}[first])
			if _, file, ok := bytes.Cut(b, []byte("LDGRSNAP")); ok {
				found = append(found, fmt.Sprint("replay snapshot ", binary.LittleEndian.Uint32(file), " in a stream"))
			}
		}
		return found
	}
	if version, ok := bytes.CutPrefix(b, []byte("Ledger dictionary, indexed, v")); ok {
		found := []string{"dictionary.json " + string(version[:1])}
		if marker := b[32:48]; bytes.HasSuffix(b, marker) { // a copy of the last trailer
			found = append(found, "dictionary marker")
		}
		return found
	}
	if version, ok := bytes.CutPrefix(b, []byte("LEDGBAS")); ok {
		return []string{"base file " + string(version[:1])}
	}
	if version, ok := bytes.CutPrefix(b, []byte("{\n  \"ledger_proof\": ")); ok {
		return []string{"proof " + string(version[:1])}
	}
	if version, ok := bytes.CutPrefix(b, []byte("LDGRSNAP")); ok {
		return []string{fmt.Sprint("replay snapshot ", binary.LittleEndian.Uint32(version))}
	}
	kind := path.Base(path.Dir(name))
	switch {
	case kind == "parts":
		return []string{"manifest part"}
	case kind == "evidence" && bytes.Contains(b, []byte("EVIDENCE")): // the trailer of a frame; there is no header
		return []string{"evidence log 1"}
	case kind == "tail":
		z, err := zstd.NewReader(nil)
		check(t, err)
		defer z.Close()
		b, err = z.DecodeAll(b, nil)
		check(t, err)
	case path.Ext(name) != ".json":
		return nil
	case kind != "root" && kind != "consumers":
		kind = path.Base(name)
	}
	var head struct {
		Version, Level int
		CRC            string
	}
	decoder := json.NewDecoder(bytes.NewReader(b))
	check(t, decoder.Decode(&head))
	format := fmt.Sprint(kind, " ", head.Version)
	if kind == "kept.json" { // its sections have their own checksums
		b = b[:decoder.InputOffset()+1]
	}
	covered := bytes.Replace(b, []byte(`"crc": "`+head.CRC), []byte(`"crc": "`), 1)
	if head.CRC != "" && head.CRC != fmt.Sprintf("%08x", crc32.ChecksumIEEE(covered)) {
		format += ", first checksum"
	}
	if kind == "checkpoint.json" {
		return []string{format, fmt.Sprint("level ", max(1, head.Level))}
	}
	if _, reading, ok := bytes.Cut(b, []byte("(fix) reading|")); ok {
		return []string{format, "FIX reading " + string(reading[:1])}
	}
	if bytes.Contains(b, []byte("(import) ")) {
		return []string{format, "inferred mapping"}
	}
	return append([]string{format}, optionalMembers(kind, b)...)
}

// optionalMembers names the members that a kind of JSON file has gained without a new version.
func optionalMembers(kind string, b []byte) (found []string) {
	for _, member := range []string{"max_ts", "erased", "lapsed", "sources", "names", "fees", "basis", "others",
		"unadopted", "source", "refused"} {
		if bytes.Contains(b, []byte(`"`+member+`":`)) {
			found = append(found, kind+" with "+member)
		}
	}
	return found
}

// optionalPart names an addition without a version that optionalMembers does not find, or returns "".
func optionalPart(name string, b []byte) string {
	switch {
	case bytes.HasPrefix(b, []byte("OXLC")) && binary.LittleEndian.Uint64(b[56:]) != 0:
		return "cursors with closer"
	case bytes.HasPrefix(b, []byte("OXLR")) && bytes.Contains(b, []byte(`"nulls":`)):
		return "pass with nulls"
	case strings.HasPrefix(path.Base(name), ".removed-") && bytes.Contains(b, []byte("\n")):
		return "removal mark with a lineage"
	case strings.HasPrefix(path.Base(name), ".removed-") && len(b) > 0:
		return "removal mark with a name"
	case strings.HasPrefix(name, "bucket/removed/") && bytes.Contains(b, []byte(`"end":`)):
		return "removal with root and end"
	case strings.Contains(name, ".history/"):
		return "backup history"
	case bytes.Contains(b, []byte("-watch ")):
		return "watched columns"
	case path.Base(name) == "drops.json" && bytes.Contains(b, []byte(`"cause":`)):
		return "lineage with a cause"
	case path.Base(name) == "drops.json" && bytes.Contains(b, []byte(`"owned":`)):
		return "source with owned"
	case bytes.HasPrefix(b, []byte(`{"orders_version":1,`)):
		return "saved orders 1"
	case path.Base(name) == ".backups":
		return "list of backups"
	case strings.HasSuffix(name, "/.cluster/secret"):
		return "cluster secret"
	case path.Base(name) == "reserve" && len(b) == 16400: // that of a stream with 256 fills in a segment
		return "reserve of a log's size"
	case bytes.Contains(b, []byte("(fix) doubt|rejected|")):
		return "doubt rejected"
	case bytes.Contains(b, []byte("(fix) doubt|missing|")):
		return "doubt missing"
	}
	return ""
}

// markedFormat names a compressed segment or a derived file, and returns "" for other files.
func markedFormat(name string, b []byte) string {
	folder, version := path.Base(path.Dir(name)), string(b[3:4])
	switch {
	case bytes.HasPrefix(b, []byte("LSZ")):
		return "compressed segment " + version
	case bytes.HasPrefix(b, []byte("LCG")):
		return "group " + version + " in " + folder
	case bytes.HasPrefix(b, []byte("LCA")):
		return "bucket catalogue " + version
	case bytes.HasPrefix(b, []byte("LKY")):
		return "key run " + version
	case bytes.HasPrefix(b, []byte("LIX")):
		return "index run " + version
	case strings.HasPrefix(name, "bucket/") && bytes.Contains(b, []byte(`"keys": "`)):
		return "keys in a bucket"
	case path.Base(name) == "erased":
		return "erased object"
	case strings.HasSuffix(name, "/tier/location"):
		return "tier location"
	case strings.HasSuffix(name, "/tier/origin"):
		return "tier origin"
	case strings.HasPrefix(name, "bucket/removed/"):
		return "removal in a bucket"
	case strings.HasSuffix(name, "/index/settings.json"):
		return "index settings"
	case strings.HasSuffix(name, "/evidence/summary"): // TestFrozenSummary checks the version, which is only signed
		return "evidence summary 1"
	}
	return ""
}
