package streamdir

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"path/filepath"
	"sync"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/format/metafile"
)

// An Identity is the part of stream.json that each request to a tiered stream checks again.
type Identity struct {
	ID   string // 32 hex digits
	Tier string // its settings as compact JSON, or ""
}

// identitiesMax bounds the cache of identities.
const identitiesMax = 1 << 14

// identities are cached by the file's content, because reading it takes a fraction of the time to decode it.
var identities = struct {
	sync.Mutex
	bySum map[[sha256.Size]byte]Identity
}{bySum: make(map[[sha256.Size]byte]Identity)}

// ReadIdentity reads the current Identity of the stream in dir.
func ReadIdentity(fsys disk.FS, dir string) (Identity, error) {
	path := filepath.Join(dir, metafile.StreamFile)
	b, err := Read(fsys, path, SmallMax)
	if err != nil {
		return Identity{}, err
	}
	sum := sha256.Sum256(b)
	identities.Lock()
	id, ok := identities.bySum[sum]
	identities.Unlock()
	if ok {
		return id, nil
	}
	m, err := metafile.DecodeStream(path, b)
	if err != nil {
		return Identity{}, err
	}
	var tier bytes.Buffer
	_ = json.Compact(&tier, m.Tier) // it was decoded, so this fails only if there is none
	id = Identity{ID: m.ID, Tier: tier.String()}
	identities.Lock()
	defer identities.Unlock()
	if len(identities.bySum) == identitiesMax {
		clear(identities.bySum)
	}
	identities.bySum[sum] = id
	return id, nil
}
