package stream

import (
	"errors"
	"fmt"
	"time"

	"example.com/ledger/internal/compaction"
	"example.com/ledger/internal/disk"
	"example.com/ledger/internal/metafile"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
)

// TombstoneLifetimeDefault applies where Compaction.TombstoneLifetime is 0.
const TombstoneLifetimeDefault = 24 * time.Hour

// Compaction makes a stream keep only the newest record of each key, under its original sequence number.
// It is chosen at creation and excludes retention rules and a tier. The zero value is no compaction.
// Fields keep the names that they had at creation. See docs/compaction.md.
type Compaction struct {
	// Key lists the key fields, separated by commas. Together they have at most 16 bytes.
	Key string `json:"key"`
	// Tombstone, if not empty, selects the records that delete their key, such as "qty == 0". It compares
	// fields with numbers (==, !=, <, <=, >, >=, in [1, 2]), joined by && and || without parentheses.
	Tombstone string `json:"tombstone,omitempty"`
	// TombstoneLifetime is how long a tombstone stays readable after the pass that first reaches it.
	TombstoneLifetime time.Duration `json:"tombstone_lifetime_ns,omitempty"`
	// Manual turns background passes off.
	Manual bool `json:"manual,omitempty"`
}

// IsZero reports whether compaction is off.
func (c Compaction) IsZero() bool { return c == Compaction{} }

// Errors of compaction, for errors.Is.
var (
	// ErrCompacted means that a reader may have missed a deletion, because the tombstone has expired.
	// The reader must discard its state and read from the beginning.
	ErrCompacted = errors.New("ledger: compaction removed tombstones that this reader has not seen")
	// ErrNotCompacted is returned by Compact for a stream without Options.Compaction. It matches ErrOption.
	ErrNotCompacted = disk.Sentinel("ledger: the stream was not created with compaction by key", ErrOption)
)

var (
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

// Validate returns an ErrOption unless c is zero or suits a new stream with that schema and retention.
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
	return c.excludes(keep, "")
}

// excludes refuses the settings that cannot be combined with compaction.
func (c Compaction) excludes(keep retention.Policy, tier string) error {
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

// compactionRule returns the rule of a compacted stream.
func (i Info) compactionRule() (*compaction.Rule, error) {
	if i.Compaction.IsZero() {
		return nil, ErrNotCompacted
	}
	return compaction.Parse(i.Schema, i.Compaction.Key, i.Compaction.Tombstone)
}

func (i Info) compactionKey() []int {
	rule, err := i.compactionRule()
	if err != nil {
		return nil // the stream is not compacted: its settings were validated
	}
	return rule.Key
}
