package verify

import (
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"example.com/ledger/internal/format/dictfile"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/producer"
	"example.com/ledger/internal/format/statefile"
)

// sidecarKind returns by its name which kind of file next to the engine's own a file
// is: a consumer's, or a sidecar; "" if none of them.
func sidecarKind(path string) string {
	switch base := baseName(path); {
	case base == metafile.DictionaryFile:
		return FileDictionary
	case base == metafile.ImportsFile:
		return FileImports
	case base == metafile.KeysFile:
		return FileKeys
	case base == metafile.StateFile:
		return FileState
	case base == metafile.OwnersFile:
		return FileOwners
	case filepath.Base(filepath.Dir(path)) == metafile.Consumers && strings.HasSuffix(base, ".json"):
		return FileConsumer
	}
	return ""
}

// sidecarKindOf returns the same by a file's first bytes, which begin an object.
func sidecarKindOf(head string) string {
	switch {
	case strings.Contains(head, `"stream"`) && strings.Contains(head, `"checkpoints"`):
		return FileState
	case strings.Contains(head, `"stream"`) && strings.Contains(head, `"inherited"`):
		return FileKeys
	case strings.Contains(head, `"stream"`) && strings.Contains(head, `"imports"`):
		return FileImports
	case strings.Contains(head, `"stream"`) && strings.Contains(head, `"owners"`):
		return FileOwners
	case strings.Contains(head, `"stream"`) && strings.Contains(head, `"fields"`):
		return FileDictionary
	case strings.Contains(head, `"name"`) && strings.Contains(head, `"position"`):
		return FileConsumer
	}
	return ""
}

// sidecarSummary returns what a file next to the engine's own holds, in a few words, or
// what is wrong with it. path is the file's.
func sidecarSummary(kind, path string, b []byte) (string, error) {
	if kind == FileConsumer {
		m, err := metafile.DecodeConsumer(path, b)
		if err != nil {
			return "", err
		}
		// A copy in quarantine may have got another name, one among consumers has not.
		if sidecarKind(path) == FileConsumer && baseName(path) != m.Name+".json" {
			return "", fmt.Errorf("belongs to consumer %s", m.Name)
		}
		return fmt.Sprintf("%s reads %d next, holds %d", m.Name, m.Position, m.Hold), nil
	}
	var m struct {
		Stream  string
		Fields  map[string][]json.RawMessage // a text for each number from 1
		Imports []struct{ Records, Done uint64 }
		Owners  producer.SavedOwners
		Rules   []struct{}
	}
	if err := metafile.DecodeSidecar(path, b, &m); err != nil {
		return "", err
	}
	if _, err := metafile.ParseID(m.Stream); err != nil {
		return "", err
	}
	if kind == FileState {
		state, err := statefile.Decode(path, b, m.Stream)
		return fmt.Sprintf("checkpoints: %d", len(state.Checkpoints)), err
	}
	if kind == FileKeys {
		return fmt.Sprintf("windows of unique keys: %d", len(m.Rules)), nil
	}
	if kind == FileOwners {
		return fmt.Sprintf("fenced instances of producers: %d", m.Owners.FencedCount()), nil
	}
	if kind == FileImports {
		open := 0
		for _, i := range m.Imports {
			if i.Done < i.Records {
				open++
			}
		}
		return fmt.Sprintf("imports of files: %d, unfinished: %d", len(m.Imports), open), nil
	}
	var lists []string
	for _, field := range slices.Sorted(maps.Keys(m.Fields)) {
		lists = append(lists, fmt.Sprintf("%s: %d", field, len(m.Fields[field])))
	}
	if len(lists) == 0 {
		return "no texts", nil
	}
	return "texts of " + strings.Join(lists, ", "), nil
}

// describeProducers returns the ranges of the file of producers.
func describeProducers(b []byte) []Range {
	if len(b) < 28 {
		return []Range{{Length: int64(len(b)), Meaning: "producers", Class: Meta, Check: Bad,
			kind: KindMetadata, Detail: "cut short"}}
	}
	check, kind, detail := OK, "", ""
	if _, err := producer.Decode(b, [16]byte(b[8:24])); err != nil {
		check, kind, detail = Bad, kindOfError(err, KindMetadata), detailOf(err)
	}
	end := int64(len(b)) - 4
	return []Range{
		{Length: end, Meaning: "producers", Class: Meta, Check: check, kind: kind, Detail: detail},
		{Offset: end, Length: 4, Meaning: "crc", Class: Meta, Check: check, kind: kind,
			Detail: detail, Value: fmt.Sprintf("%08x", unsigned(b[end:]))},
	}
}

// describeSidecar returns the ranges of a consumer's file or a sidecar.
func describeSidecar(kind, path string, b []byte) []Range {
	value, err := sidecarSummary(kind, path, b)
	ranges := describeObject(kind, b, err)
	if dictfile.Detect(b) { // its checksums are spread over the file
		ranges = []Range{{Length: int64(len(b)), Meaning: kind, Class: Meta, Check: OK}}
		if err != nil {
			ranges[0].Check, ranges[0].kind, ranges[0].Detail = Bad, kindOfError(err, KindMetadata), detailOf(err)
		}
	}
	if err == nil {
		ranges[0].Value = value
	}
	return ranges
}
