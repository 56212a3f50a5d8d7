package metafile

import (
	"slices"
	"time"
)

// ReasonCompacted is the reason of the range that a base file replaces.
const ReasonCompacted = "compacted"

// Compaction is the "compaction" member of stream.json. Fields have their names in the first schema version.
type Compaction struct {
	Key               string        `json:"key"`
	Tombstone         string        `json:"tombstone,omitempty"`
	TombstoneLifetime time.Duration `json:"tombstone_lifetime_ns,omitempty"`
	Manual            bool          `json:"manual,omitempty"`
}

// KeyLost is the Key of a compacted stream whose settings a repair could not recover. No pass runs, but the
// stream keeps the format feature, so that a release that cannot read the base file still refuses it.
const KeyLost = "(lost)"

// Base is the "base" member of drops.json: it names the base file, and repeats part of its header.
type Base struct {
	From     uint64 `json:"from,string"`
	Horizon  uint64 `json:"horizon,string"`
	Purge    uint64 `json:"purge,string"`
	Checksum uint32 `json:"checksum"`
	// Passes are recent horizons, oldest first.
	Passes []Pass `json:"passes,omitempty"`
	// Settings is a copy for repair, in case stream.json is lost. It may be zero.
	Settings Compaction `json:"settings,omitzero"`
}

// A Pass records that all records below a horizon existed at a time.
type Pass struct {
	Horizon uint64    `json:"horizon,string"`
	At      time.Time `json:"at"`
}

// passesPerLifetime bounds the list of passes. A tombstone may outlive its lifetime by that fraction.
const passesPerLifetime = 16

// Expired returns the sequence number below which tombstones are older than their lifetime. b may be nil.
func (b *Base) Expired(now time.Time, lifetime time.Duration) (below uint64) {
	if b == nil {
		return 0
	}
	for _, p := range b.Passes {
		if now.Sub(p.At) >= lifetime {
			below = p.Horizon
		}
	}
	return below
}

// WithBase returns the drops after a pass that wrote base at a time. base.Passes is ignored.
func (d Drops) WithBase(base Base, at time.Time, lifetime time.Duration) Drops {
	base.Passes = nil
	if d.Base != nil && lifetime > 0 {
		expired := d.Base.Expired(at, lifetime)
		base.Passes = slices.DeleteFunc(slices.Clone(d.Base.Passes), func(p Pass) bool { return p.Horizon < expired })
	}
	if n := len(base.Passes); lifetime > 0 && (n == 0 || base.Passes[n-1].Horizon < base.Horizon) {
		if n >= 2 && at.Sub(base.Passes[n-2].At) < lifetime/passesPerLifetime {
			base.Passes = base.Passes[:n-1]
		}
		base.Passes = append(base.Passes, Pass{Horizon: base.Horizon, At: at})
	}
	d = d.Add(Drop{From: base.From, To: base.Horizon, Reason: ReasonCompacted, At: at})
	d.Base = &base
	return d
}

// Compacted reports whether a base file replaces the range.
func (d Drop) Compacted() bool { return d.Reason == ReasonCompacted }

// baseMatches reports whether the compacted ranges are exactly the range of the base.
func (d Drops) baseMatches() bool {
	compacted := slices.DeleteFunc(slices.Clone(d.Ranges), func(r Drop) bool { return !r.Compacted() })
	if d.Base == nil {
		return len(compacted) == 0
	}
	return len(compacted) == 1 && compacted[0].From == d.Base.From && compacted[0].To == d.Base.Horizon
}
