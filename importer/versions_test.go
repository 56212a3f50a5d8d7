package importer_test

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/schematest/evolved"
	"example.com/ledger/schema"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

type changedFill struct {
	Seq    uint64
	TS     int64
	Ticker uint32
	Dir    uint8
	Acct   uint8 // retired
	Fee    int16
}

func TestImportAcrossASchemaChange(t *testing.T) {
	for _, partitions := range []int{0, 1} {
		root := t.TempDir()
		db, err := connect.Open(t.Context(), root, connect.Options{})
		evolved.Must(t, err)
		c := store.Config{Schema: evolved.Schema(t, "sym:u32", "side:u8", "acct:u8"), Partitions: partitions}
		if partitions > 0 {
			c.Key = "sym"
		}
		evolved.Must(t, db.Create(t.Context(), "fills", c))
		imports := func(content string, appended uint64, maps ...string) {
			t.Helper()
			path := filepath.Join(root, "input")
			evolved.Must(t, os.WriteFile(path, []byte(content), 0o600))
			o := importer.Options{Files: []string{path}, Preset: "csv", TimeColumn: "ts", Map: maps}
			if content[0] == '{' {
				o.Preset = "jsonl"
			}
			if r, err := importer.Import(t.Context(), db, "fills", o); err != nil || r.Appended != appended {
				t.Fatalf("%q: %+v, %v", content, r, err)
			}
		}
		const first = "ts,sym,side,acct\n2026-01-01T00:00:01Z,A,buy,1\n"
		imports(first, 1, "sym=sym:text")
		s, err := db.Open(t.Context(), "fills", store.OpenOptions{})
		evolved.Must(t, err)
		_, err = s.Alter(t.Context(), stream.Change{Schema: &schema.Change{Retire: []string{"acct"},
			Rename: []schema.Rename{{From: "sym", To: "ticker"}, {From: "side", To: "dir"}},
			Add:    []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I16}, Default: -1}}}})
		evolved.Must(t, err)
		imports(first, 0, "sym=sym:text")
		imports("ts,Sym,side,acct\n2026-01-01T00:00:02Z,B,sell,2\n", 1, "sym=Sym:text")
		imports("ts,ticker,dir,fee\n2026-01-01T00:00:03Z,A,sell,3\n2026-01-01T00:00:04Z,B,buy,\n", 2)
		imports(`{"ts":"2026-01-01T00:00:05Z","sym":"B","side":"sell"}`, 1)

		both := strings.NewReader(`{"ts":"2026-01-01T00:01:00Z","sym":"A","ticker":"B","dir":"buy"}`)
		_, err = importer.Import(t.Context(), db, "fills",
			importer.Options{Files: []string{"-"}, Stdin: both, Preset: "jsonl", TimeColumn: "ts"})
		if err == nil || !strings.Contains(err.Error(), "appears twice") {
			t.Errorf("two names of one field: %v", err)
		}

		fills, err := store.Bind[changedFill](s)
		evolved.Must(t, err)
		got := ""
		for batch, err := range fills.Scan(t.Context(), store.ScanRequest{}) {
			evolved.Must(t, err)
			for _, f := range batch {
				got += fmt.Sprintln(f.Ticker, f.Dir, f.Acct, f.Fee)
			}
		}
		if want := "1 0 1 -1\n2 1 2 -1\n1 1 0 3\n2 0 0 -1\n2 1 0 -1\n"; got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
		evolved.Must(t, s.Close())
		evolved.Must(t, db.Close())
	}
}

// importsAfter changes a new stream's schema, imports each text and returns the values of all records.
func importsAfter(t *testing.T, c schema.Change, o importer.Options, texts ...string) (got string) {
	t.Helper()
	root := t.TempDir()
	db, err := connect.Open(t.Context(), root, connect.Options{})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, db.Close()) }()
	evolved.Must(t, db.Create(t.Context(), "s", store.Config{Schema: evolved.Schema(t, "qty:i32", "side:u8")}))
	info, err := stream.Alter(filepath.Join(root, "s"), stream.Change{Schema: &c}, stream.OpenOptions{})
	evolved.Must(t, err)
	o.Files, o.TimeColumn = []string{filepath.Join(root, "input")}, "ts"
	for _, text := range texts {
		evolved.Must(t, os.WriteFile(o.Files[0], []byte(text), 0o600))
		_, err = importer.Import(t.Context(), db, "s", o)
		evolved.Must(t, err)
	}
	s, err := db.Open(t.Context(), "s", store.OpenOptions{})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, s.Close()) }()
	for records, err := range s.Scan(t.Context(), store.ScanRequest{}) {
		evolved.Must(t, err)
		rows, err := records.AppendRows(nil)
		evolved.Must(t, err)
		for ; len(rows) > 0; rows = rows[info.Schema.Width():] {
			for i := range info.Schema.NumFields() {
				got += fmt.Sprint(info.Schema.Int(rows, i), " ")
			}
			got += "| "
		}
	}
	return got
}

func TestSignedQuantityAfterARename(t *testing.T) {
	c := schema.Change{Rename: []schema.Rename{{From: "qty", To: "size"}, {From: "side", To: "dir"}}}
	got := importsAfter(t, c, importer.Options{Preset: "csv", SignedQty: true},
		"ts,size\n2026-01-01T00:00:01Z,-3\n2026-01-01T00:00:02Z,4\n")
	if want := "3 1 | 4 0 | "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOmittedStringGetsTheDefault(t *testing.T) {
	c := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "desk", Kind: schema.U16}, Default: 2}}}
	row := func(second int, desk string) string {
		return fmt.Sprintf(`{"ts":"2026-01-01T00:00:0%dZ","qty":1,"side":"buy"%s}`+"\n", second, desk)
	}
	got := importsAfter(t, c, importer.Options{Preset: "jsonl", Map: []string{"desk=desk:text"}},
		row(1, `,"desk":"A"`)+row(2, "")+row(3, `,"desk":"B"`), row(4, `,"desk":"B"`)+row(5, ""))
	if want := "1 0 1 | 1 0 2 | 1 0 3 | 1 0 3 | 1 0 2 | "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestConstantBeatsTheDefault(t *testing.T) {
	c := schema.Change{Add: []schema.NewField{{Field: schema.Field{Name: "fee", Kind: schema.I16}, Default: 7}}}
	got := importsAfter(t, c, importer.Options{Preset: "csv", Set: []string{"fee=3"}},
		"ts,qty,side\n2026-01-01T00:00:01Z,1,sell\n")
	if want := "1 1 3 | "; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

type writerFunc func()

func (f writerFunc) Write(b []byte) (int, error) {
	f()
	return len(b), nil
}

// One import starts before a change, and sends after another import of the file, which used the new version.
func TestSlowImportAcrossAChange(t *testing.T) {
	root := t.TempDir()
	db, err := connect.Open(t.Context(), root, connect.Options{})
	evolved.Must(t, err)
	defer func() { evolved.Must(t, db.Close()) }()
	c := store.Config{Schema: evolved.Schema(t, "id:u32"), Partitions: 1, Key: "id"}
	evolved.Must(t, db.Create(t.Context(), "s", c))
	path := filepath.Join(root, "input")
	evolved.Must(t, os.WriteFile(path, []byte("ts,id\n2026-01-01T00:00:01Z,1\n2026-01-01T00:00:02Z,bad\n"), 0o600))
	fast := importer.Options{Files: []string{path}, Preset: "csv", TimeColumn: "ts", Rejects: io.Discard}
	slow := fast
	slow.Rejects = writerFunc(sync.OnceFunc(func() {
		s, err := db.Open(t.Context(), "s", store.OpenOptions{})
		evolved.Must(t, err)
		fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I16}, Default: 7}
		_, err = s.Alter(t.Context(), stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}})
		evolved.Must(t, err)
		evolved.Must(t, s.Close())
		if r, err := importer.Import(t.Context(), db, "s", fast); err != nil || r.Appended != 1 {
			t.Errorf("the fast import: %+v, %v", r, err)
		}
	}))
	if r, err := importer.Import(t.Context(), db, "s", slow); err != nil || r.Appended != 0 || r.Existing != 1 {
		t.Errorf("the slow import: %+v, %v", r, err)
	}
}

func TestFileIsRecognizedByEitherRouteAfterAChange(t *testing.T) {
	everywhere(t, 64, func(s site) {
		file := s.file(0, 300)
		s.imports(s.first, file, 300, 0)
		s.stream(func(st *store.Stream) {
			fee := schema.NewField{Field: schema.Field{Name: "fee", Kind: schema.I16}}
			must(st.Alter(s.Context(), stream.Change{Schema: &schema.Change{Add: []schema.NewField{fee}}}))
		})
		s.imports(s.second, file, 0, 300)
	})
}
