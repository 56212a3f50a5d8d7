package metafile

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/disk"
)

// VersionFeatures is the version of a stream.json that lists format features. A feature is permanent,
// and a release refuses a stream that has one it does not know.
const VersionFeatures = 5

// Names of the format features.
const (
	FeatureSchemas    = "schemas"
	FeatureCompaction = "compaction"
)

var knownFeatures = []string{FeatureSchemas, FeatureCompaction}

// features returns the format features that the settings use.
func (s Stream) features() []string {
	var used []string
	if len(s.Schemas) > 0 {
		used = append(used, FeatureSchemas)
	}
	if s.Compaction != (Compaction{}) {
		used = append(used, FeatureCompaction)
	}
	return used
}

// checkFeatures returns disk.ErrVersion if the file at path lists an unknown feature.
func checkFeatures(path string, listed []string) error {
	for _, name := range listed {
		if !slices.Contains(knownFeatures, name) {
			return fmt.Errorf("%w: %s uses the feature %q, which needs a newer release", disk.ErrVersion, path, name)
		}
	}
	return nil
}
