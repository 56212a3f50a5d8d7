package tierapi

import (
	"context"
	"time"

	"example.com/ledger/internal/format/journal"
)

// Saved is what a restore of one stream would get from a bucket.
type Saved struct {
	Owner
	Files   map[string][]byte // the small files by name, as they were uploaded
	Held    journal.Ranges    // the records that the bucket should have
	Expired journal.Ranges
	Offline journal.Ranges // those of Held that are in an archive storage class
	Root    uint64         // the number of the newest manifest
	End     uint64
	At      time.Time // of the last upload
	Damaged bool      // a manifest, a small file or a piece of the tail is lost
	// RecordsRemovals is false if the last upload is from a release that leaves no Removal.
	RecordsRemovals bool
	Unadopted       bool // as in the manifest
	Evidence        EvidenceEnd
}

// An EvidenceEnd is where the newest generation of a stream's tamper evidence ends. It is zero if there is none.
type EvidenceEnd struct {
	Generation int
	Bytes      int64
}

// A Removal says that the owner of a stream in a bucket has removed it. It is void once another copy adopts the bucket,
// or anything more is uploaded. One without an Owner is withdrawn.
type Removal struct {
	Version int `json:"version"`
	Owner
	At time.Time `json:"at"`
	// The newest manifest, and the end of its tail. They are 0 if there was none, or an earlier release wrote this.
	Root uint64 `json:"root,string,omitzero"`
	End  uint64 `json:"end,string,omitzero"`
	// Copied says that the object is much younger than At. The bucket is then a copy, whose times are not its uploads'.
	Copied bool `json:"-"`
}

// Overtaken reports whether the stream has uploaded since the removal, as one does that was moved with cp.
func (r Removal) Overtaken(s Saved) bool {
	if r.Root == 0 {
		return !r.Copied && s.At.After(r.At)
	}
	return s.Root > r.Root || s.End > r.End
}

// A Remover is an Archiver that records removals.
type Remover interface {
	// RecordRemoval stores a Removal in the bucket of the settings, unless the stream has another owner there.
	RecordRemoval(ctx context.Context, settings, cluster, stream string) error
}
