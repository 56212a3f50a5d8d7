package stream

import (
	"sync"
	"testing"

	"example.com/ledger/schema"
)

// An Alter replaces all settings at once. The race detector finds an operation that reads them without mu.
func TestAlterBesideOtherOperations(t *testing.T) {
	const rounds = 20
	sch := must[*schema.Schema](t)(schema.New(schema.Nanosecond, schema.Field{Name: "qty", Kind: schema.I64}))
	s := must[*Stream](t)(Create(t.TempDir(), Options{Schema: sch, Capacity: 64, Durability: Os}))
	operations := []func(n int) error{
		func(n int) error {
			_, err := s.Alter(Change{Capacity: new(65 + n)})
			return err
		},
		func(n int) error {
			_, _, err := s.AppendOnce(ProducerID{1}, uint64(n+1), make([]byte, sch.Width()))
			return err
		},
		func(int) error {
			snap, err := s.Snapshot()
			if err != nil {
				return err
			}
			return snap.Close()
		},
		func(int) error { return s.Sync() },
	}
	for n := range rounds {
		var running sync.WaitGroup
		for _, operation := range operations {
			running.Go(func() {
				if err := operation(n); err != nil {
					t.Error(err)
				}
			})
		}
		running.Wait()
	}
	if end := s.Cursors().Appended; end != rounds {
		t.Errorf("%d records, want %d", end, rounds)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}
