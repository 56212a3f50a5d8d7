package replica

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"testing"

	"example.com/ledger/cluster/internal/command"
	"example.com/ledger/cluster/internal/state"
	"example.com/ledger/internal/base/disk"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/sim"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

// A peer is another node with one stream.
type peer struct {
	fsys  disk.FS
	store *Store
}

func (p peer) Manifest(context.Context, string) (Manifest, error) {
	return ManifestOf(p.fsys, p.store.Stream(1))
}

func (p peer) File(ctx context.Context, _, file string, w io.Writer) error {
	return SendFile(ctx, p.fsys, p.store.Stream(1), file, w)
}

func (p peer) Rows(_ context.Context, _ string, from, to uint64, w io.Writer) error {
	return SendRows(p.store.Stream(1), from, to, w)
}

// apply carries out commands, as a node does.
func (p peer) apply(t *testing.T, s *state.State, log []command.Command) {
	t.Helper()
	for _, c := range log {
		o := s.Do(c)
		err := o.Err
		switch {
		case err != nil:
		case c.Kind == command.Create:
			err = p.store.Create(o.Stream)
		case c.Kind == command.Append:
			err = p.store.Apply(o.Stream, c, o.First)
		default:
			err = p.store.Seal(1, o.Stream.Next)
		}
		if err == nil && (c.Kind == command.Alter || c.Kind == command.AlterSchema) {
			err = p.store.Alter(o.Stream)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// A capacity is a new one, in a history.
type capacity int

// history makes a log of a stream: an int appends so many records, and 0 ends the segment.
func history(t *testing.T, steps ...any) []command.Command {
	t.Helper()
	sch, err := schema.New(schema.Nanosecond, schema.Field{Name: "price", Kind: schema.I64})
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(state.Definition{Name: "orders", ID: fmt.Sprintf("%032x", 1), Schema: sch, Capacity: 8, Layout: "columns"})
	if err != nil {
		t.Fatal(err)
	}
	log := []command.Command{{Kind: command.Create, Body: b}}
	for _, step := range steps {
		c := command.Command{Kind: command.Seal, Stream: 1}
		if n, ok := step.(capacity); ok {
			c.Kind, c.Body = command.Alter, fmt.Appendf(nil, `{"capacity": %d}`, n)
		} else if n := step.(int); n > 0 {
			c.Kind, c.Body = command.Append, make([]byte, n*sch.Width())
		}
		log = append(log, c)
	}
	return log
}

// newPeer is a node that has carried out a log.
func newPeer(t *testing.T, log []command.Command) (peer, *state.State) {
	t.Helper()
	fsys, s := sim.New().FS(), new(state.State)
	p := peer{fsys, New(fsys, "/", stream.OpenOptions{})}
	p.apply(t, s, log)
	return p, s
}

// same checks that a node has the files that it should.
func (p peer) same(t *testing.T, want Manifest, what string) {
	t.Helper()
	got, err := p.Manifest(t.Context(), "")
	if err != nil || got.End != want.End || len(got.Files) != len(want.Files) {
		t.Errorf("%s: %d files up to %d, %v", what, len(got.Files), got.End, err)
		return
	}
	for i, f := range got.Files {
		if !bytes.Equal(f.Head, want.Files[i].Head) {
			t.Errorf("%s: %s differs", what, f.Name)
		}
	}
}

// TestFetchFromLagging: a node whose stream is damaged asks one that hasn't come to where the capacity
// changed. Its files are the same as everybody's in the end.
func TestFetchFromLagging(t *testing.T) {
	log := history(t, 9, 1, capacity(5), 7, 0)
	node := func(entries int) (peer, *state.State) { return newPeer(t, log[:entries]) }
	whole, _ := node(len(log))
	want, err := whole.Manifest(t.Context(), "")
	if err != nil || len(want.Files) != 4 {
		t.Fatalf("%d files, %v", len(want.Files), err)
	}
	for has := 2; has <= len(log); has++ { // entries that the other node has carried out
		for counts := 4; counts <= len(log); counts++ { // and those that the checkpoint has
			damaged, _ := node(2)
			other, _ := node(has)
			_, checkpoint := node(counts)
			err := damaged.store.Close()
			for _, from := range []peer{other, whole} {
				if err = damaged.store.Fetch(t.Context(), from, checkpoint.Stream("orders")); err == nil {
					break
				}
			}
			if err == nil {
				err = damaged.store.Open(checkpoint.Stream("orders"))
			}
			if err != nil {
				t.Errorf("%d of %d entries: %v", has, counts, err)
				continue
			}
			damaged.apply(t, checkpoint, log[counts:])
			damaged.same(t, want, fmt.Sprintf("%d of %d entries", has, counts))
		}
	}
}

// TestFetchInVain: a node has fetched a stream up to a newer checkpoint, which isn't on its disk when it
// begins again, so that the log comes once more from the old one on. Its files are everybody's in the end.
func TestFetchInVain(t *testing.T) {
	log := history(t, 9, capacity(5), 7, capacity(12), 3, 6, capacity(6), 2, capacity(7), 9, 0)
	whole, _ := newPeer(t, log)
	want, err := whole.Manifest(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	for old := 2; old < len(log); old += longtest.Short(4, 1) { // entries that the node has carried out
		for newer := old + 1; newer <= len(log); newer++ { // and those that the other one had
			node, checkpoint := newPeer(t, log[:old])
			other, s := newPeer(t, log[:newer])
			err := errors.Join(node.store.Close(), node.store.Fetch(t.Context(), other, s.Stream("orders")),
				node.store.Open(checkpoint.Stream("orders")))
			if err != nil {
				t.Errorf("%d and %d entries: %v", old, newer, err)
				continue
			}
			node.apply(t, checkpoint, log[old:])
			node.same(t, want, fmt.Sprintf("%d and %d entries", old, newer))
		}
	}
}
