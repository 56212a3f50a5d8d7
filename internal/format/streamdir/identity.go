package streamdir

import (
	"bytes"
	"encoding/json"

	"example.com/ledger/internal/base/disk"
)

// An Identity is the part of stream.json that each request to a tiered stream checks again.
type Identity struct {
	ID   string // 32 hex digits
	Tier string // its settings as compact JSON, or ""
}

// ReadIdentity reads the current Identity of the stream in dir.
func ReadIdentity(fsys disk.FS, dir string) (Identity, error) {
	m, err := readSharedSettings(fsys, dir)
	if err != nil {
		return Identity{}, err
	}
	var tier bytes.Buffer
	_ = json.Compact(&tier, m.Tier) // it was decoded, so this fails only if there is none
	return Identity{ID: m.ID, Tier: tier.String()}, nil
}
