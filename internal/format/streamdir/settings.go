package streamdir

import (
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// decodedMax bounds the cache of decoded settings, in bytes of their files.
const decodedMax = 8 << 20

// decoded caches settings by the file's content. Each query and each commit of a consumer checks stream.json again, and
// reading the file takes a fraction of the time to decode it.
var decoded = struct {
	sync.Mutex
	byContent map[string]metafile.Stream
	bytes     int
}{byContent: make(map[string]metafile.Stream)}

// ReadSettings reads the current stream.json of dir. The caller may change the result.
func ReadSettings(fsys disk.FS, dir string) (metafile.Stream, error) {
	m, err := readSharedSettings(fsys, dir)
	m.Tier, m.Strings = slices.Clone(m.Tier), maps.Clone(m.Strings)
	if at := m.Retention.BeforeTime; at != nil {
		m.Retention.BeforeTime = new(*at)
	}
	if m.Origin != nil {
		o := *m.Origin
		o.Renamed, o.Values, o.Parts = maps.Clone(o.Renamed), maps.Clone(o.Values), slices.Clone(o.Parts)
		m.Origin = &o
	}
	if m.Meanings != nil { // Meanings.Clone would turn absent maps into empty ones
		own := *m.Meanings
		own.Roles, own.Null, own.Values = maps.Clone(own.Roles), maps.Clone(own.Null), maps.Clone(own.Values)
		for field, words := range own.Values {
			own.Values[field] = maps.Clone(words)
		}
		m.Meanings = &own
	}
	return m, err
}

// readSharedSettings is ReadSettings for a caller that changes nothing to which the result points.
func readSharedSettings(fsys disk.FS, dir string) (metafile.Stream, error) {
	path := filepath.Join(dir, metafile.StreamFile)
	content, err := Read(fsys, path, SmallMax)
	if err != nil {
		return metafile.Stream{}, err
	}
	decoded.Lock()
	m, ok := decoded.byContent[string(content)]
	decoded.Unlock()
	if ok {
		return m, nil
	}
	m, err = metafile.DecodeStream(path, content)
	if err != nil {
		return metafile.Stream{}, err
	}
	decoded.Lock()
	defer decoded.Unlock()
	if decoded.bytes+len(content) > decodedMax {
		clear(decoded.byContent)
		decoded.bytes = 0
	}
	decoded.byContent[string(content)] = m
	decoded.bytes += len(content)
	return m, nil
}
