package compaction

import "example.com/ledger/internal/metafile"

// A BaseID identifies one base file of a stream. It is zero before the first pass.
type BaseID struct {
	Horizon  uint64 `json:"horizon"`
	Purge    uint64 `json:"purge"`
	Checksum uint32 `json:"checksum"`
}

// IDOf returns the ID of the base that drops.json names, which may be nil.
func IDOf(b *metafile.Base) BaseID {
	if b == nil {
		return BaseID{}
	}
	return BaseID{Horizon: b.Horizon, Purge: b.Purge, Checksum: b.Checksum}
}

// Before reports whether an earlier pass wrote b than other. Every pass raises the horizon or the purge point.
func (b BaseID) Before(other BaseID) bool {
	return b.Horizon < other.Horizon || b.Horizon == other.Horizon && b.Purge < other.Purge
}

// A Plan determines the bytes of the next base file on every replica.
type Plan struct {
	After   BaseID `json:"after"`
	Horizon uint64 `json:"horizon"`
	Expired uint64 `json:"expired"` // tombstones below are omitted
	// Nulls is a result of Rule.Nulls. The replicas must not use their own, which an alter changes at any time.
	Nulls string `json:"nulls,omitempty"`
}
