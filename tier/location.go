package tier

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/tier/bucket"
)

// SameBucket reports whether both settings name the same location.
func (s Settings) SameBucket(other Settings) bool {
	return strings.TrimRight(s.URL, "/") == strings.TrimRight(other.URL, "/") && s.Endpoint == other.Endpoint
}

func readStreamFile(dir string) (metafile.Stream, error) {
	path := filepath.Join(dir, metafile.StreamFile)
	b, err := streamdir.Read(disk.OS(), path, streamdir.SmallMax)
	if err != nil {
		return metafile.Stream{}, err
	}
	return metafile.DecodeStream(path, b)
}

// relocate returns a stream.json whose tier is the bucket being restored from.
func (r *restore) relocate(file []byte) ([]byte, error) {
	m, err := metafile.DecodeStream(metafile.StreamFile, file)
	if err != nil || len(m.Tier) == 0 {
		return file, err
	}
	var old Settings
	if err := json.Unmarshal(m.Tier, &old); err != nil {
		return nil, fmt.Errorf("%w: %w", bucket.ErrSettings, err)
	}
	s := old
	s.URL = r.store.b.String()
	if from := r.o.Source; from != nil {
		s.URL, s.Endpoint, s.Region, s.PathStyle = from.URL, from.Endpoint, from.Region, from.PathStyle
	}
	if strings.HasPrefix(s.URL, "file:") {
		s.Options = bucket.Options{}
	}
	if s.SameBucket(old) || r.o.Source == nil && s.Validate() != nil { // a custom Bucket has no URL
		return file, nil
	}
	m.Tier = []byte(s.String())
	return m.Encode()
}
