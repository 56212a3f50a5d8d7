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
	End     uint64
	At      time.Time // of the last upload
	Damaged bool      // a manifest, a small file or a piece of the tail is lost
	// RecordsRemovals is false if the last upload is from a release that leaves no Removal.
	RecordsRemovals bool
	Evidence        EvidenceEnd
}

// An EvidenceEnd is where the newest generation of a stream's tamper evidence ends. It is zero if there is none.
type EvidenceEnd struct {
	Generation int
	Bytes      int64
}

// A Removal says that the owner of a stream in a bucket has removed it. It is void once another copy adopts the bucket.
type Removal struct {
	Version int `json:"version"`
	Owner
	At time.Time `json:"at"`
}

// A Remover is an Archiver that records removals.
type Remover interface {
	// RecordRemoval stores a Removal in the bucket of the settings, unless the stream has another owner there.
	RecordRemoval(ctx context.Context, settings, cluster, stream string) error
}
