package importer_test

import (
	"context"
	"sync"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// These call a function whenever a producer has been looked up.
type (
	hookedBackend struct {
		store.Backend
		after func()
	}
	hookedDriver struct {
		store.Driver
		after func()
	}
	hookedLog struct {
		store.Log
		after func()
	}
)

func (b hookedBackend) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	d, err := b.Backend.Open(ctx, name, o)
	return hookedDriver{d, b.after}, err
}

func (d hookedDriver) WithSchema(h *schema.History, s *schema.Schema) store.Driver {
	return hookedDriver{d.Driver.WithSchema(h, s), d.after}
}

func (d hookedDriver) Log(index int) store.Log { return hookedLog{d.Driver.Log(index), d.after} }

func (l hookedLog) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	defer l.after()
	return l.Log.Producer(ctx, id)
}

// An import finds that nobody has begun its file. Before it looks for overlapping rows, another import appends them.
func TestImportThatIsOvertaken(t *testing.T) {
	everywhere(t, 64, func(s site) {
		file := s.file(0, 300)
		s.with(served, func(db *store.Store) {
			overtake := sync.OnceFunc(func() {
				if r, err := importer.Import(s.Context(), db, "s", file); err != nil || r.Appended != 300 {
					s.Errorf("the faster import: %+v, %v", r, err)
				}
			})
			slow := store.New(hookedBackend{db.Backend(), overtake})
			if r, err := importer.Import(s.Context(), slow, "s", file); err != nil || r.Appended != 0 || r.Existing != 300 {
				s.Errorf("the slower import: %+v, %v", r, err)
			}
		})
		s.holds(300)
	})
}
