package server

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"sync"
	"weak"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/wirecall"
	"example.com/ledger/store"
)

// dictionaryTags caches hashes of the dictionaries that a connection has received. The registry
// replaces a dictionary instead of changing it, so a pointer identifies the content.
type dictionaryTags struct {
	mu    sync.Mutex
	known map[weak.Pointer[dictionary.Dictionary]]string
}

// respond returns the stream's dictionary, or only its tag if the client already has it.
func (t *dictionaryTags) respond(ctx context.Context, s *store.Stream, has string) (wirecall.Dictionary, error) {
	unchanged := wirecall.Dictionary{Tag: has}
	d, err := s.Source().Dictionary(ctx)
	if err != nil {
		return unchanged, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	key := weak.Make(d)
	if has != "" && t.known[key] == has {
		return unchanged, nil
	}
	whole := wirecall.Dictionary{Fields: map[string][]dictionary.Entry{}, Closed: d.ClosedFields()}
	for field, n := range d.Lens() {
		for i := range uint64(n) {
			whole.Fields[field] = append(whole.Fields[field], d.Entry(field, i+1))
		}
	}
	hash := sha256.New()
	if err := json.NewEncoder(hash).Encode(whole); err != nil {
		return unchanged, err
	}
	if t.known == nil || len(t.known) >= handlesMax {
		t.known = map[weak.Pointer[dictionary.Dictionary]]string{}
	}
	whole.Tag = hex.EncodeToString(hash.Sum(nil)[:16])
	if t.known[key] = whole.Tag; whole.Tag == has {
		return unchanged, nil
	}
	return whole, nil
}
