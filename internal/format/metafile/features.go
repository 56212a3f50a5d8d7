package metafile

import (
	"fmt"
	"slices"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/schema"
)

// VersionFeatures is the version of a stream.json that lists format features. A feature is permanent,
// and a release refuses a stream that has one it does not know.
const VersionFeatures = 5

// versionExtended is the version of a stream.json with FeatureExtended. A reader of version 5 parses the schema
// before it checks the features.
const versionExtended = 6

// Names of the format features.
const (
	FeatureSchemas    = "schemas"
	FeatureCompaction = "compaction"
	FeatureEvidence   = "evidence"
	FeatureExtended   = "extended_fields"
	FeatureMeanings   = "meanings"
)

// Evidence is the folder of a stream's tamper evidence: see package evidencelog.
const Evidence = "evidence"

var knownFeatures = []string{FeatureSchemas, FeatureCompaction, FeatureEvidence, FeatureExtended, FeatureMeanings}

// features returns the format features that the settings use.
func (s Stream) features() []string {
	var used []string
	if s.Schemas != nil {
		used = append(used, FeatureSchemas)
	}
	if s.Compaction != (Compaction{}) {
		used = append(used, FeatureCompaction)
	}
	if s.Evidence {
		used = append(used, FeatureEvidence)
	}
	if s.Extended() {
		used = append(used, FeatureExtended)
	}
	if s.Meanings.IsRequired() {
		used = append(used, FeatureMeanings)
	}
	return used
}

// checkFeatures returns disk.ErrVersion if b, the intact file at path, lists an unknown feature. It decodes
// nothing else, because a feature may change the form of any other member.
func checkFeatures(path string, b []byte) error {
	var listed struct {
		Features []string `json:"features"`
	}
	if err := openUpTo(versionExtended, path, b, &listed); err != nil {
		return err
	}
	for _, name := range listed.Features {
		if !slices.Contains(knownFeatures, name) {
			return fmt.Errorf("%w: %s uses the feature %q, which needs a newer release", disk.ErrVersion, path, name)
		}
	}
	return nil
}

// HasFeatures reports whether the settings use a format feature.
func (s Stream) HasFeatures() bool { return len(s.features()) > 0 }

// Versions returns the history of the schema, with the meanings. Unlike Schemas it is never nil.
func (s Stream) Versions() *schema.History {
	if s.Schemas != nil {
		return s.Schemas.WithMeanings(s.Meanings)
	}
	return schema.NewHistory(s.Schema).WithMeanings(s.Meanings)
}

// WithVersions returns the settings with the schema history h, and with its meanings if they are newer.
func (s Stream) WithVersions(h *schema.History) Stream {
	s.Meanings = s.Meanings.Newest(h.Meanings())
	if s.Schema, s.Schemas = h.Newest().Stored, h; h.Len() == 1 {
		s.Schemas = nil
	}
	return s
}

// endsWithSchema reports whether a history, if there is one, has several versions and ends with Schema.
func (s Stream) endsWithSchema() bool {
	return s.Schemas == nil || s.Schemas.Len() > 1 && s.Schemas.Newest().Stored.Equal(s.Schema)
}

// ExtendedFields is what messages call the fields that Extended finds.
const ExtendedFields = "ID fields or field names longer than 12 bytes"

// Extended reports whether any version of a schema has an ID or a name longer than schema.NameMax. A release
// without these cannot parse such a schema and would call it corrupt, so every format that holds one has a
// higher version.
func Extended(h *schema.History) bool {
	for n := 1; n <= h.Len(); n++ {
		if ExtendedSchema(h.Version(n).Stored) {
			return true
		}
	}
	return false
}

// ExtendedSchema is Extended for one version, which may be nil.
func ExtendedSchema(s *schema.Schema) bool {
	for i := 0; s != nil && i < s.NumFields(); i++ {
		if extendedField(s.MemberOf(i).Field) {
			return true
		}
	}
	return false
}

// ExtendedChange reports whether a schema is Extended after the change, which may be nil, whatever it was before.
func ExtendedChange(c *schema.Change) bool {
	if c == nil {
		return false
	}
	return slices.ContainsFunc(c.Add, func(f schema.NewField) bool { return extendedField(f.Field) }) ||
		slices.ContainsFunc(c.Rename, func(r schema.Rename) bool { return len(r.To) > schema.NameMax })
}

func extendedField(f schema.Field) bool { return f.Kind.IsID() || len(f.Name) > schema.NameMax }

// Extended reports whether the stream's schema is Extended.
func (s Stream) Extended() bool {
	if s.Schemas != nil {
		return Extended(s.Schemas)
	}
	return ExtendedSchema(s.Schema)
}
