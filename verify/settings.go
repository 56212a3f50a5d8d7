package verify

import (
	"encoding/json"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
)

// settingsFrom returns the settings to take from a backup, and a description of them. It turns retention off if the
// stream has a bucket that the backup's settings lack. Retention would otherwise delete records without uploading them.
func (r *planner) settingsFrom(from *backup) (metafile.Stream, string) {
	m := from.stream
	if r.known && r.history.Len() > m.Versions().Len() {
		m = m.WithVersions(r.history)
	}
	m.Meanings = m.Meanings.Newest(r.history.Meanings())
	tiered := slices.ContainsFunc(r.entries, func(e disk.Entry) bool { return e.Dir && e.Name == metafile.Tier })
	if tiered && len(m.Tier) == 0 && !m.Retention.IsZero() {
		m.Retention = retention.Policy{}
		return m, "from the backup, without retention because the backup has no tier: set both again"
	}
	return m, "from the backup"
}

// minVersion returns the lowest format version for a rebuilt stream.json: the version that packed segments require, or
// else the version in the corrupt file if it can still be parsed.
func (r *planner) minVersion() int {
	for _, f := range r.segments {
		if f.err == nil && f.walk.headOK && f.walk.header.Layout() == segment.Packed {
			return metafile.VersionPacked
		}
	}
	var old struct{ Version int }
	if json.Unmarshal(r.streamBytes, &old) != nil || old.Version > metafile.VersionPacked {
		return 0
	}
	return old.Version
}
