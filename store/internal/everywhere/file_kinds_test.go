package everywhere

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/ledger/importer"
	"example.com/ledger/internal/format/metafile"
	"example.com/ledger/internal/format/streamdir"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/internal/testkit/restoring"
	"example.com/ledger/retention"
	"example.com/ledger/schema"
	"example.com/ledger/segment"
	"example.com/ledger/store"
	"example.com/ledger/store/audit"
	"example.com/ledger/store/local"
	"example.com/ledger/stream"
	"example.com/ledger/verify"
)

// A kind of file follows all rules unless it is listed here, with the reason.
var (
	kindsNotMade = map[string]string{
		metafile.Removed:       "only a removal in progress has it",
		metafile.MigrationFile: "only an unfinished migration has it",
		metafile.Quarantine:    "it holds what is already corrupt",
		metafile.Catalogue:     "it needs hundreds of segments; readers check it, and do without it",
		metafile.Tier:          "it is one directory's claim on a bucket, which package tier tests",
		metafile.Cache:         "it needs a kept state and many records; package months damages it, and compares the results",
	}
	kindsWithoutData = map[string]string{
		metafile.Reserve:      "it is only disk space",
		streamdir.KindJournal: "all records are sealed here; package verify changes each bit of one in use",
	}
	kindsRebuilt = map[string]string{
		metafile.CursorFile:    "by the next writer",
		metafile.Index:         "from the segments",
		metafile.DropsFile:     "from the segments and the backup",
		metafile.OwnersFile:    "an older copy would not have the later takeovers",
		metafile.ProducersFile: "an older copy would let later batches be appended twice",
	}
)

type kindFill struct {
	TS  time.Time
	ID  string `ledger:"id,char16"`
	Sym string `ledger:"sym,dict"`
}

// A kindWriter is a program that makes a stream write every kind of file.
type kindWriter struct {
	t         *testing.T
	db        *store.Store
	fills     store.Typed[kindFill]
	dir       string
	compacted bool
	rounds    int
}

func newKindWriter(t *testing.T, compacted bool) *kindWriter {
	root, c := t.TempDir(), store.Config{Capacity: 16}
	if compacted {
		c.Compaction = stream.Compaction{Key: "id", Manual: true}
	}
	quiet := local.Options{Stream: stream.OpenOptions{OnEvent: func(stream.Event) {}}}
	db := must(local.OpenSigning(root, quiet, signingOptions()))
	w := &kindWriter{t: t, db: db, dir: filepath.Join(root, "s"), compacted: compacted}
	w.fills = must(store.Ensure[kindFill](t.Context(), db, "s", c))
	if !compacted {
		must(audit.Enable(t.Context(), w.fills.Stream()))
	}
	check(t, w.work())
	return w
}

// work continues after an error, so that each step is tried.
func (w *kindWriter) work() error {
	w.rounds++
	ctx, s := w.t.Context(), w.fills.Stream()
	fill := func(i int, sym string) []kindFill { return []kindFill{{time.Now(), fmt.Sprint(w.rounds, "-", i), sym}} }
	file := filepath.Join(w.t.TempDir(), "fills.csv")
	check(w.t, os.WriteFile(file, fmt.Appendf(nil, "ts,id,sym\n2026-10-12T09:30:00Z,i%d,I%[1]d\n", w.rounds), 0o600))
	errs := []error{errorOf(w.fills.Append(ctx, fill(0, fmt.Sprint("SYM", w.rounds))))}
	for i := range 8 {
		errs = append(errs, errorOf(w.fills.Append(ctx, fill(1+i, "SYM1"))), errorOf(s.Seal(ctx)))
	}
	if w.compacted {
		return errors.Join(append(errs, errorOf(s.Compact(ctx)))...)
	}
	csv := importer.Options{Files: []string{file}, Preset: "csv", TimeColumn: "ts"}
	errs = append(errs, errorOf(importer.Import(ctx, w.db, "s", csv)))
	p, err := w.fills.OpenProducer(ctx, "gateway", store.ProducerOptions{Takeover: true, Unique: "id", Window: time.Hour})
	if err == nil {
		err = errors.Join(errorOf(p.Append(ctx, fill(99, "SYM1"))), p.Close())
	}
	added := schema.NewField{Field: schema.Field{Name: fmt.Sprint("fee", w.rounds), Kind: schema.I64}}
	return errors.Join(append(errs, err,
		must(s.Consumer(ctx, "risk")).Reset(ctx, stream.Seq(5+w.rounds)),
		errorOf(s.Alter(ctx, stream.Change{Schema: &schema.Change{Add: []schema.NewField{added}}})),
		errorOf(s.Alter(ctx, stream.Change{NoState: true})),
		errorOf(s.Retain(ctx, retention.Policy{BeforeSeq: uint64(2 * w.rounds)}, false)))...)
}

func filesBelow(t *testing.T, dir string) map[string][]byte {
	files := map[string][]byte{}
	check(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			files[name], err = os.ReadFile(filepath.Join(dir, name))
		}
		return err
	}))
	return files
}

func copyOfDir(t *testing.T, dir string) string {
	copied := filepath.Join(t.TempDir(), "s")
	check(t, os.CopyFS(copied, os.DirFS(dir)))
	return copied
}

func TestEveryKindOfFile(t *testing.T) {
	longtest.Slow(t)
	t.Parallel()
	tested := map[string]bool{}
	for _, compacted := range []bool{false, true} {
		w, backup := newKindWriter(t, compacted), t.TempDir()
		check(t, w.db.Close())
		files := filesBelow(t, w.dir)
		must(stream.Backup(t.Context(), w.dir, backup))
		for _, name := range slices.Sorted(maps.Keys(files)) {
			top, _, _ := strings.Cut(name, "/")
			kind := cmp.Or(streamdir.KindOf(top), top)
			if len(files[name]) == 0 { // a lock
				continue
			}
			if !slices.Contains(streamdir.Kinds(), kind) {
				t.Errorf("%s is of no kind", name)
			}
			if !tested[kind] && kindsWithoutData[kind] == "" {
				t.Run(kind, func(t *testing.T) { checkDamage(t, kind, name, copyOfDir(t, w.dir), copyOfDir(t, backup)) })
			}
			tested[kind] = true
		}
		t.Run("moved", func(t *testing.T) { checkMovedWriter(t, compacted) })
	}
	for _, kind := range streamdir.Kinds() {
		if !tested[kind] && kindsNotMade[kind] == "" {
			t.Errorf("kindWriter.work makes no file of the kind %s", kind)
		}
	}
}

func checkDamage(t *testing.T, kind, name, dir, backup string) {
	ctx, intact, saved := t.Context(), filesBelow(t, dir)[name], filesBelow(t, backup)[name]
	flipBit(t, filepath.Join(dir, name), 20)
	report := must(verify.Stream(ctx, dir))
	if found := fmt.Sprint(report.Problems, report.Notes); !strings.Contains(found, name) {
		t.Errorf("verify does not name %s: %s", name, found)
	}
	if report.OK && kind != metafile.Index {
		t.Errorf("verify passes")
	}
	_, err := stream.Backup(ctx, dir, backup)
	if !bytes.Equal(filesBelow(t, backup)[name], saved) {
		t.Errorf("the backup has lost its copy of %s, and returned %v", name, err)
	}
	must(verify.Repair(ctx, dir, verify.RepairOptions{Apply: true, From: backup}))
	if report := must(verify.Stream(ctx, dir)); !report.OK {
		t.Errorf("after the repair: %v", report.Problems)
	}
	restored := filesBelow(t, dir)[name]
	if kind == streamdir.KindSegment && len(restored) > 0 { // its header says when it was written
		restored, intact = restored[segment.HeaderSize:], intact[segment.HeaderSize:]
	}
	if kindsRebuilt[kind] == "" && !bytes.Equal(restored, intact) {
		t.Errorf("%s is restored as %.600q, and was %.600q", name, restored, intact)
	}
}

// checkMovedWriter restores a backup under a running writer.
func checkMovedWriter(t *testing.T, compacted bool) {
	if runtime.GOOS == "windows" {
		t.Skip("a directory with open files cannot be moved")
	}
	ctx, w := t.Context(), newKindWriter(t, compacted)
	must(restoring.Copy(ctx, w.dir, w.dir+".backup"))
	must(w.fills.Append(ctx, []kindFill{{time.Now(), "late", "BOLT"}}))
	check(t, errors.Join(os.Rename(w.dir, w.dir+".aside"), os.Rename(w.dir+".backup", w.dir)))
	before := filesBelow(t, w.dir)
	if err := w.work(); !errors.Is(err, stream.ErrStreamChanged) {
		t.Errorf("a new string gives %v", err)
	}
	found, err := must(store.BindByName[kindFill](w.fills.Stream())).Find(ctx, "id", "late")
	if len(found) != 1 || found[0].Sym != "BOLT" {
		t.Errorf("the writer reads its BOLT as %v, %v", found, err)
	}
	check(t, w.db.Close())
	for name, content := range filesBelow(t, w.dir) {
		if !bytes.Equal(content, before[name]) {
			t.Errorf("the writer has changed %s in a directory that it has not locked", name)
		}
	}
}

func TestCutDictionaryIsRepaired(t *testing.T) {
	t.Parallel()
	ctx, root, backup := t.Context(), t.TempDir(), t.TempDir()
	dir, db := filepath.Join(root, "s"), must(local.Open(root, local.Options{}))
	path := filepath.Join(dir, metafile.DictionaryFile)
	fills := must(store.Ensure[kindFill](ctx, db, "s", store.Config{Capacity: 16}))
	var sizes []int64
	for i := range 8 {
		must(fills.Append(ctx, []kindFill{{TS: time.Now(), Sym: fmt.Sprint("SYM", i)}}))
		sizes = append(sizes, must(os.Stat(path)).Size())
	}
	must(stream.Backup(ctx, dir, backup))
	check(t, os.Truncate(path, sizes[5])) // between two commits
	wantError(t, errorOf(fills.Stream().Intern(ctx, "sym", "SYM7")), stream.ErrCorrupt)
	wantError(t, errorOf(stream.Backup(ctx, dir, backup)), stream.ErrCorrupt)
	check(t, db.Close())
	if must(verify.Stream(ctx, dir)).OK {
		t.Error("verify passes")
	}
	for i, from := range []string{"", backup} {
		must(verify.Repair(ctx, dir, verify.RepairOptions{Apply: true, From: from}))
		if got, want := must(dictionarytest.Open(dir)).Len("sym"), 6+2*i; got != want {
			t.Errorf("a repair from %q leaves %d strings, want %d", from, got, want)
		}
	}
}
