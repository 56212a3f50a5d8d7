package importer_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"example.com/ledger/importer"
	"example.com/ledger/schema"
	"example.com/ledger/store"
)

type trade struct {
	TS int64 `parquet:"ts"`
	ID int64 `parquet:"id"`
}

// part returns a Parquet file with one trade.
func part(id int64) []byte {
	var b bytes.Buffer
	must(0, parquet.Write(&b, []trade{{1790000000 + id, id}}))
	return b.Bytes()
}

func put(dir, name string, content []byte) string {
	path := filepath.Join(dir, name)
	must(0, os.MkdirAll(filepath.Dir(path), 0o700))
	must(0, os.WriteFile(path, content, 0o600))
	return path
}

func dataSet(paths ...string) importer.Options {
	return importer.Options{Files: paths, Preset: "parquet"}
}

// has requires the stream's records, in any order. Each is its values between commas, with strings in quotes.
func (s site) has(want ...string) {
	s.Helper()
	var got []string
	s.stream(func(st *store.Stream) {
		d, fields := must(st.Dictionary(s.Context())), st.Schema()
		for found, err := range st.Scan(s.Context(), store.ScanRequest{}) {
			for record := range slices.Chunk(must(must(found, err).AppendRows(nil)), fields.Width()) {
				var values []string
				for i, f := range fields.Fields() {
					value := fmt.Sprint(fields.Int(record, i))
					if text, ok := d.Text(f.Name, fields.Uint(record, i)); ok {
						value = "'" + text + "'"
					}
					values = append(values, value)
				}
				got = append(got, strings.Join(values, ","))
			}
		}
	})
	slices.Sort(got)
	if !slices.Equal(got, want) {
		s.Fatalf("got %q, want %q", got, want)
	}
}

func TestFoldersOfANewStream(t *testing.T) {
	s, dir := site{T: t, root: t.TempDir()}, t.TempDir()
	put(dir, "Not a field=1/sym=outer/day=2024-03-04/month=01/venue=3/sym=A%2FB%3D+/id=9/a.parquet", part(1))
	inner := put(dir, "day=2024-03-04/month=10/venue=-4/sym=0700/a.parquet", part(1))
	put(dir, "_SUCCESS", nil)
	put(dir, "day=2024-03-04/.a.crc", nil)
	s.imports(direct, dataSet(dir), 2, 0)
	s.has("1,'2024-03-04','01',3,'A/B=+'", "1,'2024-03-04','10',-4,'0700'")

	t.Chdir(filepath.Dir(inner))
	s.imports(served, dataSet("a.parquet"), 0, 1)
	s.imports(direct, dataSet(put(t.TempDir(), "day=x/month=11/venue=05/sym=5%/a.parquet", part(2))), 1, 0)
	s.has("1,'2024-03-04','01',3,'A/B=+'", "1,'2024-03-04','10',-4,'0700'", "2,'x','11',5,'5%'")

	for _, folder := range []string{"venue=__HIVE_DEFAULT_PARTITION__", "venue=XNAS"} {
		s.fails(direct, dataSet(put(t.TempDir(), folder+"/a.parquet", part(3))), nil)
	}
	s.imports(direct, dataSet(put(t.TempDir(), "sym=__HIVE_DEFAULT_PARTITION__/a.parquet", part(3))), 1, 0)
	put(dir, "_delta_log/0.json", nil)
	s.fails(direct, dataSet(dir), nil)
}

// withoutPrices is dataSet for a stream whose field px the files lack.
func withoutPrices(path string) importer.Options {
	o := dataSet(path)
	o.Set = []string{"px=0"}
	return o
}

func TestEqualFilesOfTwoPartitions(t *testing.T) {
	everywhere(t, 16, func(s site) {
		dir := s.TempDir()
		s.imports(s.first, withoutPrices(put(dir, "sym=AAA/a.parquet", part(1))), 1, 0)
		s.imports(s.second, withoutPrices(put(dir, "sym=BBB/a.parquet", part(1))), 1, 0)
		put(dir, "sym=CCC/a.parquet", part(1))
		s.imports(s.first, withoutPrices(dir), 1, 2)
		s.imports(s.second, withoutPrices(dir), 0, 3)
		s.has("1,0,'AAA'", "1,0,'BBB'", "1,0,'CCC'")
	})
}

// A file outside any folder gets the ID and the records that earlier releases gave every file.
func TestFileImportedWithoutItsFolders(t *testing.T) {
	everywhere(t, 16, func(s site) {
		dir := s.TempDir()
		s.imports(s.first, withoutPrices(put(s.TempDir(), "a.parquet", part(1))), 1, 0)
		s.imports(s.second, withoutPrices(put(dir, "sym=AAA/a.parquet", part(1))), 0, 1)
		put(dir, "sym=BBB/a.parquet", part(1))
		s.imports(s.first, withoutPrices(dir), 1, 1)
		s.imports(s.second, withoutPrices(dir), 0, 2)
		s.has("1,0,'BBB'", "1,0,0")
	})
}

func TestStreamWithoutTheColumnOfAFolder(t *testing.T) {
	s, dir := site{T: t, root: t.TempDir()}, t.TempDir()
	ids := must(schema.New(schema.Nanosecond, schema.Field{Name: "id", Kind: schema.I64}))
	s.with(direct, func(db *store.Store) { must(0, db.Create(t.Context(), "s", store.Config{Schema: ids})) })
	var notes []string
	for _, name := range []string{"sym=AAA/a.parquet", "sym=BBB/a.parquet"} {
		o := dataSet(put(dir, name, part(1)))
		o.Note = func(text string) { notes = append(notes, text) }
		s.imports(direct, o, 1, 0)
	}
	s.has("1", "1")
	if !slices.Contains(notes, "columns that are not kept: sym") {
		t.Errorf("notes: %q", notes)
	}
}

func TestFoldersOfTextFiles(t *testing.T) {
	s, dir := site{T: t, root: t.TempDir()}, t.TempDir()
	text := func(preset, path string) importer.Options {
		return importer.Options{Files: []string{path}, Preset: preset, TimeColumn: "ts",
			Map: []string{"id=id", "sym=sym:text"}}
	}
	rows := []byte("ts,id\n1790000001,1\n")
	s.imports(direct, text("csv", put(dir, "run=1/sym=AAA/a.csv", rows)), 1, 0)
	s.imports(direct, text("csv", put(dir, "run=2/sym=AAA/a.csv", rows)), 0, 1) // run is not read
	s.imports(direct, text("csv", put(dir, "sym=AAA/b.csv", []byte("ts,id,Sym\n1790000002,2,OWN\n"))), 1, 0)
	objects := []byte(`{"ts":1790000003,"id":3}` + "\n" + `{"ts":1790000004,"id":4,"sym":"OWN"}`)
	s.imports(direct, text("jsonl", put(dir, "sym=CCC/a.jsonl", objects)), 2, 0)

	var archive bytes.Buffer
	z := zip.NewWriter(&archive)
	must(must(z.Create("sym=ZIP/a.csv")).Write(rows))
	must(0, z.Close())
	s.imports(direct, text("csv", put(dir, "a.zip", archive.Bytes())), 1, 0)
	s.has("1,'AAA'", "1,'ZIP'", "2,'OWN'", "3,'CCC'", "4,'OWN'")
}
