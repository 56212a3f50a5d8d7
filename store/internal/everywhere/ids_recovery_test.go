package everywhere

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/evidence"
	"example.com/ledger/internal/base/access"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/schematest"
	"example.com/ledger/retention"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
	"example.com/ledger/tier"
	"example.com/ledger/tier/bucket"
	"example.com/ledger/verify"
)

// A wideStream is an open stream of 62 columns with two sealed segments, and further records in a journal.
type wideStream struct {
	*stream.Stream
	dir   string
	model idModel
}

func newWideStream(t *testing.T, o stream.Options) wideStream {
	o.Schema, o.Capacity = schematest.Widest(), 1100
	w := wideStream{dir: filepath.Join(t.TempDir(), "s"), model: idModel{}}
	w.Stream = must(stream.Create(w.dir, o))
	t.Cleanup(func() { check(t, w.Close()) })
	rng := rand.New(rand.NewPCG(uint64(o.Layout), 49))
	for _, n := range []int{1100, 1100, 300} {
		check(t, w.Seal())
		rows := schematest.IDRows(o.Schema, rng, len(w.model), n)
		w.model.add(o.Schema, rows)
		_, _, err := w.Append(rows)
		check(t, err)
	}
	return w
}

// killed returns a copy of the files as a kill would leave them.
func (w wideStream) killed(t *testing.T) (dir string) {
	dir = filepath.Join(t.TempDir(), "s")
	must(w.Alter(stream.Change{Journals: new(stream.JournalsMin)}))
	stream.Internal(access.Key{}).AwaitIdle(w.Stream) // the indexer renames and removes files
	check(t, os.CopyFS(dir, os.DirFS(w.dir)))
	return dir
}

// expectIn compares the records and the schema of another copy of the stream.
func (w wideStream) expectIn(t *testing.T, dir string) {
	t.Helper()
	db := must(connect.Open(t.Context(), filepath.Dir(dir), connect.Options{}))
	s := must(db.Open(t.Context(), filepath.Base(dir), store.OpenOptions{}))
	if !s.Schema().Equal(w.Schema()) {
		t.Fatalf("the schema is %v", s.Schema())
	}
	w.model.expect(t, s)
	check(t, db.Close())
}

func flipByte(t *testing.T, path string, at func([]byte) int) {
	b := must(os.ReadFile(path))
	b[at(b)] ^= 1
	check(t, os.Chmod(path, 0o600))
	check(t, os.WriteFile(path, b, 0o600))
}

func TestRepairKeepsIDsAndLongNames(t *testing.T) {
	longtest.SlowSequential(t)
	remove := func(dir, name string) { check(t, os.Remove(filepath.Join(dir, name))) }
	flip := func(dir, name string, at func([]byte) int) { flipByte(t, filepath.Join(dir, name), at) }
	inChecksum := func(b []byte) int { return len(b) - 6 }
	for _, layout := range longtest.Short([]segment.Layout{segment.Packed}, idLayouts) {
		w := newWideStream(t, stream.Options{Layout: layout})
		backup := filepath.Join(t.TempDir(), "s")
		must(stream.Backup(t.Context(), w.dir, backup))
		w.expectIn(t, backup)
		for name, damage := range map[string]func(dir string) (from string){
			"only the kill":  func(string) string { return "" },
			"no stream.json": func(dir string) string { remove(dir, metafile.StreamFile); return "" },
			"schemas.json":   func(dir string) string { flip(dir, metafile.SchemasFile, inChecksum); return "" },
			"stream.json, and no copy": func(dir string) string {
				remove(dir, metafile.SchemasFile)
				flip(dir, metafile.StreamFile, inChecksum)
				return ""
			},
			"both, with a backup": func(dir string) string {
				remove(dir, metafile.StreamFile)
				flip(dir, metafile.SchemasFile, func([]byte) int { return 0 })
				return backup
			},
			"header": func(dir string) string {
				flip(dir, segment.Name(0), func([]byte) int { return 50 })
				return ""
			},
			"a late column": func(dir string) string {
				flip(dir, segment.Name(0), func(b []byte) int { return len(b) * 9 / 10 })
				return backup
			},
			"a name in the footer": func(dir string) string {
				if layout != segment.Rows {
					flip(dir, segment.Name(0), func(b []byte) int { return bytes.LastIndex(b, []byte("clien_")) })
				}
				return ""
			},
		} {
			t.Run(layout.String()+"/"+name, func(t *testing.T) {
				dir := w.killed(t)
				must(verify.Repair(t.Context(), dir, verify.RepairOptions{Apply: true, From: damage(dir)}))
				check(t, must(stream.Open(dir, stream.OpenOptions{})).Close())
				w.expectIn(t, dir)
			})
		}
		remove(backup, metafile.StreamFile)
		must(verify.Repair(t.Context(), backup, verify.RepairOptions{Apply: true}))
		w.expectIn(t, backup)
	}
}

func TestRestoreIDsFromBucket(t *testing.T) {
	longtest.Slow(t)
	for _, layout := range idLayouts {
		w, root := newWideStream(t, stream.Options{Layout: layout}), t.TempDir()
		b := must(bucket.Open("file://"+filepath.ToSlash(root), bucket.Options{}))
		uploader := must(tier.Open(w.dir, b, tier.Options{}))
		must(uploader.Upload(t.Context()))
		must(uploader.ShipTail(t.Context()))
		roots := must(filepath.Glob(filepath.Join(root, "*", "root", "*.json")))
		for _, path := range roots {
			if !bytes.Contains(must(os.ReadFile(path)), []byte(`"version": 5`)) {
				t.Errorf("%s does not have version 5", path)
			}
		}
		if len(roots) == 0 {
			t.Error("no roots")
		}
		dest := filepath.Join(t.TempDir(), "s")
		must(tier.Restore(t.Context(), b, metafile.FormatID(w.Info().ID), dest, tier.Options{}))
		w.expectIn(t, dest)
		check(t, os.Remove(filepath.Join(dest, metafile.StreamFile)))
		must(verify.Repair(t.Context(), dest, verify.RepairOptions{Apply: true}))
		w.expectIn(t, dest)
	}
}

func TestProofOfRecordWithIDs(t *testing.T) {
	private, public, err := evidence.GenerateKey("venue")
	check(t, err)
	o := evidence.Options{Keys: []evidence.Key{must(evidence.ParseKey([]byte(private)))}}
	w := newWideStream(t, stream.Options{Evidence: evidence.Serve(o)})
	d := must(dictionary.Of(w.Stream))
	wantRefusal(t, failure(d.Learn(w.dir, "id", "X")), stream.ErrOption, "id is uuid")
	rec := make([]byte, w.Schema().Width())
	check(t, w.Schema().PutUint(rec, 0, must(d.Learn(w.dir, schematest.LongName, "DESK"))))
	_, _, err = w.Append(rec)
	check(t, err)
	must(evidence.Enable(t.Context(), w.Stream, o))

	prove := func(seq stream.Seq) *evidence.Record {
		text := must(evidence.Of(w.Stream).Prove(t.Context(), seq, evidence.Checkpoint{})).Encode()
		p := must(evidence.ParseProof(text))
		if p.Version != 2 {
			t.Errorf("the proof has version %d", p.Version)
		}
		return must(p.Check(evidence.PublicKeys{public})).Record
	}
	for _, seq := range []stream.Seq{0, 1500, 2499} {
		r, got := prove(seq), idModel{}
		got.add(r.Schema, r.Row)
		for name, want := range w.model[int64(seq)] {
			if got[int64(seq)][name] != want {
				t.Errorf("record %d has another %s", seq, name)
			}
		}
	}
	if r := prove(2500); r.Strings[schematest.LongName] != "DESK" {
		t.Errorf("the strings are %v", r.Strings)
	}
}

func TestReadIDsFromBucket(t *testing.T) {
	for _, layout := range idLayouts {
		w := newWideStream(t, stream.Options{Layout: layout, Tier: tier.Attend(tier.Options{})})
		must(w.Alter(stream.Change{Tier: new(tier.Settings{URL: "file://" + filepath.ToSlash(t.TempDir())}.String())}))
		uploader, _, err := tier.OpenStream(w.dir, tier.Options{})
		check(t, err)
		must(uploader.Upload(t.Context()))
		if dropped := must(w.Retain(retention.Policy{KeepRecords: 1}, false)); len(dropped) == 0 {
			t.Fatal("all records are still local")
		}
		w.expectIn(t, w.dir)
	}
}
