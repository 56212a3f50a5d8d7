package importer_test

import (
	"context"
	"fmt"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

// These call a function whenever a producer has been looked up or a batch was sent.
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

func (l hookedLog) Append(ctx context.Context, rows []byte, o stream.AppendOptions) (store.Appended, error) {
	defer l.after()
	return l.Log.Append(ctx, rows, o)
}

// hooked returns db with a function that is called after the nth lookup or batch.
func hooked(db *store.Store, n int, f func()) *store.Store {
	return store.New(hookedBackend{db.Backend(), func() {
		if n--; n == 0 {
			f()
		}
	}})
}

// At each of the first steps of an import, another client imports the same file. It gives the strings other codes,
// and gets so far ahead that the stream forgets the checksums of the first batches.
func TestImportThatIsOvertaken(t *testing.T) {
	const capacity = 16
	const records = 2 * capacity * (stream.ProducerWindow + 10)
	for _, begun := range []bool{false, true} {
		for step := 1; step <= 5; step++ {
			t.Run(fmt.Sprint("begun ", begun, " step ", step), func(t *testing.T) {
				t.Parallel()
				s := site{T: t, root: t.TempDir()}
				s.with(served, func(db *store.Store) {
					c := store.Config{Schema: trades, Capacity: capacity, Durability: stream.Os}
					must(0, db.Create(t.Context(), "s", c))
					overtake(s, db, s.file(0, records), begun, step, records)
				})
				s.holds(records)
			})
		}
	}
}

func overtake(s site, db *store.Store, file importer.Options, begun bool, step int, records uint64) {
	var interrupted, fast importer.Report
	if begun {
		ctx, cancel := context.WithCancel(s.Context())
		defer cancel()
		interrupted, _ = importer.Import(ctx, hooked(db, 4, cancel), "s", file)
	}
	slow, err := importer.Import(s.Context(), hooked(db, step, func() {
		must(must(db.Open(s.Context(), "s", store.OpenOptions{})).Intern(s.Context(), "sym", "S6", "S5"))
		fast = must(importer.Import(s.Context(), db, "s", file))
	}), "s", file)
	if err != nil || slow.Appended+slow.Existing != records {
		s.Errorf("the slower import: %+v, %v", slow, err)
	}
	if fast.Appended == 0 || interrupted.Appended+fast.Appended+slow.Appended != records {
		s.Errorf("the imports appended %d, %d and %d of %d records",
			interrupted.Appended, fast.Appended, slow.Appended, records)
	}
}
