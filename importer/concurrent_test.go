package importer_test

import (
	"cmp"
	"context"
	"fmt"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/engine/codeguard"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/stream"
)

type hooks struct {
	after    func()
	batchMax int // replaces the stream's limit, unless it is 0
}

// These call a function whenever a producer has been looked up or a batch was sent.
type (
	hookedBackend struct {
		store.Backend
		hooks
	}
	hookedDriver struct {
		store.Driver
		hooks
	}
	hookedLog struct {
		store.Log
		hooks
	}
)

func (b hookedBackend) Open(ctx context.Context, name string, o store.OpenOptions) (store.Driver, error) {
	d, err := b.Backend.Open(ctx, name, o)
	return hookedDriver{d, b.hooks}, err
}

func (d hookedDriver) WithSchema(h *schema.History, s *schema.Schema) store.Driver {
	return hookedDriver{d.Driver.WithSchema(h, s), d.hooks}
}

func (d hookedDriver) Log(index int) store.Log { return hookedLog{d.Driver.Log(index), d.hooks} }

func (l hookedLog) BatchMax() int { return cmp.Or(l.batchMax, l.Log.BatchMax()) }

func (l hookedLog) Producer(ctx context.Context, id stream.ProducerID) (uint64, error) {
	defer l.after()
	return l.Log.Producer(ctx, id)
}

func (l hookedLog) Append(ctx context.Context, rows codeguard.Rows,
	o stream.AppendOptions) (store.Appended, error) {
	defer l.after()
	return l.Log.Append(ctx, rows, o)
}

// hooked returns db with a function that is called after the nth lookup or batch.
func hooked(db *store.Store, n int, f func()) *store.Store {
	return store.New(hookedBackend{db.Backend(), hooks{after: func() {
		if n--; n == 0 {
			f()
		}
	}}})
}

// withBatchMax returns db with smaller batches. A small capacity would do that too, but seals two segments per batch.
func withBatchMax(db *store.Store, records int) *store.Store {
	return store.New(hookedBackend{db.Backend(), hooks{after: func() {}, batchMax: records}})
}

// At each of the first steps of an import, another client imports the same file. It gives the strings other codes,
// and gets so far ahead that the stream forgets the checksums of the first batches.
func TestImportThatIsOvertaken(t *testing.T) {
	longtest.Slow(t)
	const batch, capacity = 32, 2000
	const records = batch * (stream.ProducerWindow + 10)
	for _, begun := range []bool{false, true} {
		for _, step := range longtest.Short([]int{1, 3}, []int{1, 2, 3, 4, 5}) {
			t.Run(fmt.Sprint("begun ", begun, " step ", step), func(t *testing.T) {
				t.Parallel()
				s := site{T: t, root: t.TempDir()}
				s.with(served, func(db *store.Store) {
					c := store.Config{Schema: trades, Capacity: capacity, Durability: stream.Os}
					must(0, db.Create(t.Context(), "s", c))
					overtake(s, withBatchMax(db, batch), s.file(0, records), begun, step, records)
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
