package verify_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// TestSidecars: a sidecar is checked and not noted; one that is damaged or another
// stream's is reported, and repair sets it aside.
func TestSidecars(t *testing.T) {
	dir, _ := commitCols.make(t)
	b, err := os.ReadFile(filepath.Join(dir, metafile.StreamFile))
	check(err)
	m, err := metafile.DecodeStream("", b)
	check(err)
	put := func(name, id string, version int) {
		b, err := metafile.EncodeSidecar(struct {
			Version int    `json:"version"`
			Stream  string `json:"stream"`
		}{version, id})
		check(err)
		check(os.WriteFile(filepath.Join(dir, name), b, 0o640))
	}
	put(metafile.DictionaryFile, m.ID, 1)
	put(metafile.ImportsFile, m.ID, 1)
	if r := clean(t, dir); len(r.Notes) > 0 {
		t.Errorf("noted:\n%s", text(r))
	}
	for _, c := range []struct {
		name, kind string
		damage     func()
	}{
		{metafile.DictionaryFile, verify.KindForeign, func() {
			put(metafile.DictionaryFile,
				metafile.FormatID([16]byte{1}), 1)
		}},
		{metafile.ImportsFile, verify.KindMetadata,
			func() { check(os.WriteFile(filepath.Join(dir, metafile.ImportsFile), []byte("{}"), 0o640)) }},
		{metafile.DictionaryFile, verify.KindMetadata, func() { put(metafile.DictionaryFile, m.ID, 0) }},
	} {
		c.damage()
		r, err := verify.Stream(context.Background(), dir)
		if err != nil || len(r.Problems) != 1 || r.Problems[0].File != c.name || r.Problems[0].Kind != c.kind {
			t.Errorf("%s: %v, %v, want %s", c.name, r, err, c.kind)
		}
		fix, err := verify.Repair(context.Background(), dir, apply)
		if err != nil || len(fix.Actions) != 1 || fix.Actions[0].Op != verify.OpQuarantine || !fix.After.OK {
			t.Errorf("%s: %+v, %v", c.name, fix, err)
		}
		if _, err := os.Stat(filepath.Join(dir, c.name)); err == nil {
			t.Errorf("%s is still there", c.name)
		}
	}
	put(metafile.DictionaryFile, m.ID, 2)
	r, err := verify.Stream(context.Background(), dir)
	if err != nil || len(r.Problems) != 1 || r.Problems[0].Kind != verify.KindVersion {
		t.Errorf("of a later release: %v, %v", r, err)
	}
}

// TestProducers: the file of producers is checked, described, and replaced where it is
// damaged: the stream goes on, and what a producer sends again is refused.
func TestProducers(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	st := must(stream.Create(dir, stream.Options{Schema: theFields(), Capacity: 64}))
	for number := range uint64(3) {
		_, _, err := st.AppendOnce(stream.ProducerID{1}, number+1, records(theFields(), int(number), 1))
		check(err)
	}
	check(st.Seal())
	check(st.Close())
	path := filepath.Join(dir, metafile.ProducersFile)
	if r := clean(t, dir); len(r.Notes) > 0 {
		t.Errorf("noted:\n%s", text(r))
	}
	if l := must(verify.Inspect(path)); !l.OK() || l.Kind != verify.FileProducers {
		t.Errorf("inspected: %+v", l)
	}
	b := must(os.ReadFile(path))
	for at := range b {
		b[at] ^= 1
		write(path, b)
		b[at] ^= 1
		if r := report(t, dir); len(r.Problems) != 1 || r.Problems[0].File != metafile.ProducersFile {
			t.Fatalf("a bit of byte %d is changed:\n%s", at, text(r))
		}
		tiles(t, "producers", must(verify.Inspect(path)))
	}
	for _, harm := range []func(){func() { write(path, b[:len(b)/2]) }, func() { check(os.Remove(path)) }} {
		harm()
		if rep := must(verify.Repair(context.Background(), dir, apply)); !rep.After.OK ||
			len(rep.Actions) != 1 || rep.Actions[0].Op != verify.OpRebuild {
			t.Errorf("repair: %+v", rep)
		}
	}
	if _, _, next := readAll(t, dir); next != 3 {
		t.Errorf("the next number is %d", next)
	}
	st = must(stream.Open(dir, stream.OpenOptions{}))
	defer st.Close()
	for _, id := range []stream.ProducerID{{1}, {2}} { // a journal may still have the answer
		_, _, err := st.AppendOnce(id, 1, records(theFields(), 0, 1))
		if err != nil && !errors.Is(err, stream.ErrProducerUnknown) || st.Cursors().Appended != 3 {
			t.Errorf("after a repair a batch is sent again: %v, and the stream ends at %d", err, st.Cursors().Appended)
		}
	}
}

// TestRepairLineages: where drops.json can't be read, a repair keeps readers from missing
// records under numbers that were given again.
func TestRepairLineages(t *testing.T) {
	for _, page := range []bool{true, false} {
		dir, copied := filepath.Join(t.TempDir(), "s"), filepath.Join(t.TempDir(), "copy")
		st := must(stream.Create(dir, stream.Options{Schema: theFields(), Capacity: 64}))
		must2(st.Append(records(theFields(), 0, 5)))
		check(st.Close())
		check(os.CopyFS(copied, os.DirFS(dir)))
		st = must(stream.Open(copied, stream.OpenOptions{})) // its numbers from 5 on are its own
		must2(st.Append(records(theFields(), 5, 3)))
		id := st.Info().ID
		check(st.Close())
		write(filepath.Join(copied, metafile.DropsFile), []byte("{}"))
		if !page {
			check(os.Remove(filepath.Join(copied, metafile.CursorFile)))
		}
		if rep := must(verify.Repair(context.Background(), copied, apply)); !rep.After.OK {
			t.Fatalf("repair: %+v", rep)
		}
		r := must(stream.OpenReader(copied))
		n := must(r.Snapshot())
		if err := n.Check(stream.Position{Stream: id, Seq: 8}); !errors.Is(err, stream.ErrRewound) {
			t.Errorf("with a cursors page %v: a reader of the original hears %v, want ErrRewound", page, err)
		}
		check(n.Check(n.Position(8)))
		n.Close()
		check(r.Close())
	}
}

func must2(_, _ stream.Seq, err error) { check(err) }
