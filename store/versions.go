package store

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"example.com/ledger/dictionary"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// knownVersions holds the longest schema history seen so far. All handles derived from one call of Open share it.
type knownVersions struct {
	mu      sync.Mutex
	history *schema.History
}

// learn keeps h (which may be nil) if it has more versions than k.history, and keeps m if it is the newer Meanings.
func (k *knownVersions) learn(h *schema.History, m *schema.Meanings) {
	k.mu.Lock()
	defer k.mu.Unlock()
	m = k.history.Meanings().Newest(m)
	if h != nil && h.Len() > k.history.Len() {
		k.history = h
	}
	k.history = k.history.WithMeanings(m)
}

// Versions returns the schema history as of Open, or of the last Alter or Describe. It is never nil. For a set, the
// history has the versions that all partitions share; Describe tells where each version starts. A scan with Follow that
// runs in this process also updates the history's Meanings (see Config.Meanings).
func (s *Stream) Versions() *schema.History {
	s.known.mu.Lock()
	defer s.known.mu.Unlock()
	return s.known.history
}

// WithSchema returns a handle for the same open stream that appends, reads and queries in another schema version. The
// version must be the Schema or Stored field of an entry in Versions, or the error is stream.ErrSchemaMismatch. Closing
// either handle closes both.
func (s *Stream) WithSchema(version *schema.Schema) (*Stream, error) {
	h := s.Versions()
	var own *schema.Schema
	if version != nil {
		own, _ = h.Find(version)
	}
	if own == nil {
		return nil, fmt.Errorf("%w: %s has schema %q, expected %q", stream.ErrSchemaMismatch, s.Name(),
			h.Newest().Schema, version)
	}
	view := *s
	view.assumed, view.chosen = false, true
	if !own.Equal(s.Schema()) {
		view.driver, view.fence = s.driver.WithSchema(h, own), new(atomic.Pointer[fence])
	}
	return &view, nil
}

// named returns the handle's schema, or nil if the stream has several versions and the caller chose none.
func (s *Stream) named() *schema.Schema {
	if s.assumed {
		return nil
	}
	return s.Schema()
}

func (s *Stream) errVersionUnnamed() error {
	return fmt.Errorf("%w: %s has several versions, so raw records must name theirs: "+
		"use OpenOptions.Schema, WithSchema or Bind", stream.ErrSchemaChanged, s.Name())
}

// CommonVersions returns the schema versions that all partitions share, with the newest Meanings of any partition. The
// partitions' histories differ only while a schema change is being applied.
//
// Plumbing: exported only for Ledger's own backends, servers and tools. Applications do not need it.
func CommonVersions(histories ...*schema.History) *schema.History {
	shortest := histories[0]
	var meanings *schema.Meanings
	for _, h := range histories {
		if h.Len() < shortest.Len() {
			shortest = h
		}
		meanings = meanings.Newest(h.Meanings())
	}
	return shortest.WithMeanings(meanings)
}

// learnVersions updates the handle's cached schema history, including its Meanings, from each partition's Config.
func (s *Stream) learnVersions(configs []Config) {
	for _, c := range configs {
		s.known.learn(nil, c.Meanings)
	}
	histories := make([]*schema.History, len(configs))
	for i, c := range configs {
		if histories[i] = c.History; c.History == nil {
			return
		}
	}
	if len(histories) > 0 && s.member == whole {
		s.known.learn(CommonVersions(histories...), nil)
	}
}

// alterSet implements Alter for a partition set, when c changes the schema or Meanings. It applies the rest of c too.
func (s *Stream) alterSet(ctx context.Context, c stream.Change) (Config, error) {
	if err := s.usable(ctx); err != nil {
		return Config{}, err
	}
	if c.Schema == nil { // only Meanings change, but AlterSchema requires a schema change, so pass an empty one
		c.Schema = &schema.Change{}
	}
	config, err := s.driver.AlterSchema(ctx, c)
	if err != nil {
		return Config{}, err
	}
	s.known.learn(config.History, config.Meanings)
	return s.withLayout(config), nil
}

// keepsPlaces reports whether b has every field of a at the same offset and with the same kind.
func keepsPlaces(h *schema.History, a, b *schema.Schema) bool {
	for i := 0; a != b && i < a.NumFields(); i++ {
		f := a.Field(i)
		if k, ok := h.Index(b, f.Name); !ok || b.Offset(k) != a.Offset(i) || b.Field(k).Kind != f.Kind {
			return false
		}
	}
	return true
}

// checkCodes refuses a dictionary code that is too large for the field in the handle's schema version. Such a code can
// exist if a later version has widened the field.
func (s *Stream) checkCodes(field string, entries []dictionary.Entry, codes []uint64) error {
	i, ok := s.Versions().Index(s.Schema(), field)
	for k := 0; ok && k < len(codes); k++ {
		if f := s.Schema().Field(i); !f.Kind.Fits(int64(codes[k]), schema.U64) {
			return fmt.Errorf("%w: %.80q has the code %d, which does not fit %v; use a newer version",
				stream.ErrSchemaChanged, entries[k].Text, codes[k], f)
		}
	}
	return nil
}

// isNewest reports whether the handle uses the newest schema version that it knows of.
func (s *Stream) isNewest() bool { return s.Schema().Equal(s.Versions().Newest().Schema) }
