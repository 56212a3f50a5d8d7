package server

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"sync"
	"weak"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/remote/wirecall"
	"example.com/ledger/store"
)

// dictionaryTags caches hashes of the dictionaries that a connection has received. The registry
// replaces a dictionary instead of changing it, so a pointer identifies the content.
type dictionaryTags struct {
	mu    sync.Mutex
	known map[weak.Pointer[dictionary.Dictionary]]string
}

func (x *call) dictionary(ctx context.Context, s *store.Stream) (wirecall.Dictionary, error) {
	d, err := onDemand(ctx, s)
	if err != nil {
		return wirecall.Dictionary{}, err
	}
	for field := range d.Lens() {
		x.conn.noteTold(x.Name, s.Versions(), field)
	}
	return x.conn.tags.respond(d, x.Tag, x.Brief)
}

// respond returns a dictionary, or only its tag if the client already has it.
func (t *dictionaryTags) respond(d *dictionary.Dictionary, has string, brief bool) (wirecall.Dictionary, error) {
	unchanged := wirecall.Dictionary{Tag: has}
	t.mu.Lock()
	defer t.mu.Unlock()
	key := weak.Make(d)
	if has != "" && t.known[key] == has {
		return unchanged, nil
	}
	whole := wirecall.Dictionary{Fields: map[string][]dictionary.Entry{}, Closed: d.ClosedFields(),
		Omitted: map[string]int{}, Declared: d.Declared()}
	for field, n := range d.Lens() {
		if brief && n > wirecall.BriefMax {
			whole.Omitted[field] = n
			continue
		}
		for i := range uint64(n) {
			whole.Fields[field] = append(whole.Fields[field], d.Entry(field, i+1))
		}
	}
	if err := d.Err(); err != nil || len(whole.Omitted) > 0 {
		return whole, err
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

func (x *call) readsDictionary() bool {
	return x.Op == wirecall.OpDictionary || x.Op == wirecall.OpEntry
}

// entry looks up one code, or else one string exactly as it is written.
func (x *call) entry(ctx context.Context, s *store.Stream) (wirecall.Entry, error) {
	d, err := onDemand(ctx, s)
	if err != nil {
		return wirecall.Entry{}, err
	}
	code := x.Number
	if code == 0 {
		code = dictionary.Internal(access.Key{}).List(d, x.Field).Find(x.Text)
	}
	if code == 0 || code > uint64(d.Len(x.Field)) {
		return wirecall.Entry{}, d.Err()
	}
	e := wirecall.Entry{Code: code, Entry: d.Entry(x.Field, code)}
	for i := range min(x.Following, wirecall.BriefMax, d.Len(x.Field)-int(code)) {
		e.Following = append(e.Following, d.Entry(x.Field, code+uint64(i)+1))
	}
	return e, d.Err()
}

// onDemand omits report.ErrDictionary, which the client's store adds.
func onDemand(ctx context.Context, s *store.Stream) (*dictionary.Dictionary, error) {
	if source, ok := s.Source().(store.OnDemandSource); ok {
		return source.DictionaryOnDemand(ctx)
	}
	return s.Source().Dictionary(ctx)
}
