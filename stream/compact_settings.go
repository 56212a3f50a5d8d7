package stream

import (
	"fmt"
	"strings"
	"time"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/compaction"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// TombstoneLifetimeDefault applies where Compaction.TombstoneLifetime is 0.
const TombstoneLifetimeDefault = 24 * time.Hour

// Compaction makes a stream keep only the newest record of each key, under its original sequence number.
// It is chosen at creation and excludes retention rules and a tier. The zero value is no compaction.
// Fields keep the names that they had at creation. See docs/compaction.md.
type Compaction struct {
	// Key lists the key fields, separated by commas. They total at most 16 bytes, so uuid, char8 and char16 fit.
	Key string `json:"key"`
	// Tombstone, if not empty, selects the records that delete their key, such as "qty == 0". It compares fields with
	// numbers (==, !=, <, <=, >, >=, in [1, 2]), joined by && and || without parentheses. No comparison holds for a
	// null. The filter may also use declared words, as in "status == filled", and "is null". Both are replaced with
	// numeric values when the stream is created.
	Tombstone string `json:"tombstone,omitempty"`
	// TombstoneLifetime is how long a tombstone stays readable after the first compaction pass that covers it.
	TombstoneLifetime time.Duration `json:"tombstone_lifetime_ns,omitempty"`
	// Manual turns background compaction off.
	Manual bool `json:"manual,omitempty"`
}

// IsZero reports whether compaction is off.
func (c Compaction) IsZero() bool { return c == Compaction{} }

// lost reports whether a repair could not recover the settings.
func (c Compaction) lost() bool { return c.Key == metafile.KeyLost }

// Errors of compaction, for errors.Is.
var (
	// ErrCompacted means that a reader may have missed a deletion, because the tombstone has expired.
	// The reader must discard its state and read from the beginning.
	ErrCompacted = streamdir.ErrCompacted
	// ErrNotCompacted is returned by Compact for a stream without Options.Compaction. It matches ErrOption.
	ErrNotCompacted = disk.Sentinel("ledger: the stream was not created with compaction by key", ErrOption)
)

var (
	errSettingsLost = disk.Sentinel("ledger: a repair lost the compaction settings; "+
		"append the latest records to a new compacted stream", ErrNotCompacted)
	errCompactedRetention = fmt.Errorf("%w: a compacted stream cannot have retention rules: they would delete live keys",
		ErrOption)
	errCompactedTier = fmt.Errorf("%w: a compacted stream cannot have a tier: it would keep what compaction removes",
		ErrOption)
)

func (c Compaction) withDefaults() Compaction {
	if c.Tombstone != "" && c.TombstoneLifetime == 0 {
		c.TombstoneLifetime = TombstoneLifetimeDefault
	}
	return c
}

// Validate returns an ErrOption unless c is zero or is valid for a new stream with this schema and retention policy.
func (c Compaction) Validate(s *schema.Schema, keep retention.Policy) error {
	switch {
	case c.IsZero():
		return nil
	case c.Key == "":
		return fmt.Errorf("%w: compaction needs a key", ErrOption)
	case s == nil:
		return fmt.Errorf("%w: compaction needs a schema", ErrOption)
	case c.TombstoneLifetime < 0:
		return fmt.Errorf("%w: the tombstone lifetime %v is negative", ErrOption, c.TombstoneLifetime)
	case c.TombstoneLifetime > 0 && c.Tombstone == "":
		return fmt.Errorf("%w: a tombstone lifetime needs a tombstone filter", ErrOption)
	}
	if _, err := compaction.Parse(s, c.Key, c.Tombstone); err != nil {
		return fmt.Errorf("%w: %w", ErrOption, err)
	}
	return c.CheckSettings(keep, "")
}

// CheckSettings returns an ErrOption if compaction is on and a retention policy or a tier is set too.
func (c Compaction) CheckSettings(keep retention.Policy, tier string) error {
	switch {
	case c.IsZero():
		return nil
	case tier != "":
		return errCompactedTier
	case !keep.IsZero():
		return errCompactedRetention
	}
	return nil
}

func (c Compaction) stored() metafile.Compaction { return metafile.Compaction(c) }

// CheckVersions returns an error if the history h retires a field that compaction uses, or makes the key too wide.
func (c Compaction) CheckVersions(h *schema.History) error {
	if c.IsZero() || c.lost() {
		return nil
	}
	rule, err := c.rule(h)
	if err != nil {
		return err
	}
	for _, slot := range rule.Fields() {
		name := h.Newest().Stored.MemberOf(slot).Name
		if _, visible := h.Newest().Schema.Member(name); !visible {
			return fmt.Errorf("%s cannot be retired: the compaction key or the tombstone filter uses it", name)
		}
	}
	return rule.Check(h.Newest().Stored)
}

// tombstone returns the tombstone filter with words replaced by numbers, as stored. On error, the filter is unchanged.
func (o Options) tombstone() (string, error) {
	if o.Schema == nil || o.Compaction.Tombstone == "" {
		return o.Compaction.Tombstone, nil
	}
	return compaction.Resolve(Info{Schema: o.Schema, History: o.History}.Versions(), o.Meanings, o.Compaction.Tombstone)
}

func (o Options) validateCompaction() error {
	if o.Compaction == (Compaction{Key: metafile.KeyLost, Manual: true}) {
		return o.Compaction.CheckSettings(o.Retention, "")
	}
	if _, err := o.tombstone(); err != nil {
		return fmt.Errorf("%w: %w", ErrOption, err)
	}
	if o.History == nil {
		return o.Compaction.Validate(o.Schema, o.Retention)
	}
	if err := o.Compaction.Validate(o.History.Version(1).Schema, o.Retention); err != nil {
		return err
	}
	if err := o.Compaction.CheckVersions(o.History); err != nil {
		return fmt.Errorf("%w: %w", ErrOption, err)
	}
	return nil
}

// rule parses the key and the tombstone filter. The result applies to every stored schema of h.
func (c Compaction) rule(h *schema.History) (*compaction.Rule, error) {
	return compaction.Parse(h.Version(1).Schema, c.Key, c.Tombstone)
}

// compactionKey returns the names of the key fields. The result is nil only for a stream without compaction.
func (i Info) compactionKey() []string {
	if i.Compaction.IsZero() {
		return nil
	}
	if i.Compaction.lost() {
		return []string{}
	}
	return strings.Split(strings.Join(strings.Fields(i.Compaction.Key), ""), ",")
}
