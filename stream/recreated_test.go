//go:build unix

package stream

import (
	"errors"
	"iter"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/base/disk"
	"example.com/ledger/segment"
)

func TestHandlesOfRecreatedStream(t *testing.T) {
	dir, ctx := filepath.Join(t.TempDir(), "s"), t.Context()
	old := sealedAndActive(t, dir, segment.Columns)
	succeed(t, old.Close())
	r := must[*Reader](t)(OpenReader(dir))
	snap := must[*Snapshot](t)(r.Snapshot())
	c := must[*Consumer](t)(OpenConsumer(dir, "c"))
	succeed(t, c.Commit(2048))
	pull := func(batches iter.Seq2[Batch, error]) func() error {
		next, stop := iter.Pull2(batches)
		t.Cleanup(stop)
		return func() error {
			_, err, _ := next()
			return err
		}
	}
	tail, consume := pull(r.Tail(ctx, 2048)), pull(r.Consume(ctx, "c", ConsumeOptions{}))
	succeed(t, errors.Join(tail(), consume()))

	// A file of the user keeps the directory itself in place.
	succeed(t, disk.Make(disk.OS(), filepath.Join(dir, "notes"), false, disk.Content(nil)))
	succeed(t, Remove(dir))
	succeed(t, disk.OS().Remove(filepath.Join(dir, "notes")))
	s := sealedAndActive(t, dir, segment.Columns)
	put(t, s, 5)
	succeed(t, must[*Consumer](t)(OpenConsumer(dir, "c")).Commit(7))

	restart := ConsumeOptions{Restart: true}
	for name, err := range map[string]error{
		"running Tail": tail(), "running Consume": consume(),
		"Snapshot": errorOf(r.Snapshot()), "Stats": errorOf(r.Stats()), "Consumers": errorOf(r.Consumers()),
		"Get":    errorOf(snap.Get(nil, 0)),
		"Commit": c.Commit(2050), "Reset": c.Reset(0), "Hold": c.Hold(1), "Remove": c.Remove(),
		"Reader.Consume": pull(r.Consume(ctx, "d", restart))(),
		"Stream.Consume": pull(old.Consume(ctx, "c", restart))(),
	} {
		if !errors.Is(err, ErrStreamChanged) {
			t.Errorf("%s: got %v, want ErrStreamChanged", name, err)
		}
	}
	if got, err := s.Consumers(); err != nil || len(got) != 1 || got[0].Position.Seq != 7 || got[0].Hold != 0 {
		t.Errorf("consumers of the new stream: %+v, %v; want c at 7", got, err)
	}
	succeed(t, errors.Join(snap.Close(), r.Close()))
}
