package importer_test

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"example.com/ledger/importer"
	"example.com/ledger/internal/testkit/longtest"
	"example.com/ledger/schema"
	"example.com/ledger/server"
	"example.com/ledger/store"
	"example.com/ledger/store/connect"
	"example.com/ledger/stream"
)

var coded = must(schema.New(0, schema.Field{Name: "id", Kind: schema.U32}, schema.Field{Name: "sym", Kind: schema.U32}))

// A growth says how often a field gets a new string.
type growth struct {
	name, field    string
	records, every int
	warning        string // a part of it; "" for none
}

var growths = []growth{
	{"unique IDs", "id", 12_000, 1, "the field id has 10000 different strings"},
	{"accounts", "id", 36_000, 3, ""},
	{"symbols", "sym", 12_000, 1, ""},
}

func (g growth) check(t *testing.T, notes string) {
	t.Helper()
	warned := strings.Contains(notes, "migrate --change")
	if warned != (g.warning != "") || !strings.Contains(notes, g.warning) {
		t.Errorf("%s: %q", g.name, notes)
	}
}

// write interns and appends in batches, as a gateway does.
func (g growth) write(t *testing.T, db *store.Store) {
	const batch = 1000
	must(0, db.Create(t.Context(), "s", store.Config{Schema: coded, Durability: stream.Os}))
	s := must(db.Open(t.Context(), "s", store.OpenOptions{}))
	for at := 0; at < g.records; at += batch {
		var texts []string
		for i := range batch {
			texts = append(texts, fmt.Sprint("A", (at+i)/g.every))
		}
		must(s.Intern(t.Context(), g.field, texts...))
		must(s.Append(t.Context(), make([]byte, batch*coded.Width())))
	}
	must(0, s.Close())
}

func TestWritersAreWarnedOfUniqueStrings(t *testing.T) {
	longtest.Slow(t)
	for _, g := range growths {
		notes := ""
		db := must(connect.Open(t.Context(), t.TempDir(), connect.Options{OnNote: func(text string) { notes += text }}))
		g.write(t, db)
		must(0, db.Close())
		g.check(t, notes)

		var log bytes.Buffer
		registry := must(server.OpenRegistry(t.TempDir(),
			server.RegistryOptions{Logger: slog.New(slog.NewTextHandler(&log, nil))}))
		admin, _ := server.TokenAccess("secret").Token("secret")
		g.write(t, registry.Store(admin))
		must(0, registry.Close())
		g.check(t, log.String())
	}
}

func TestImportsAreWarnedOfUniqueStrings(t *testing.T) {
	longtest.SlowSequential(t)
	events := growth{"events of orders", "id", 250_000, 3, "the field id has 80000 different"}
	for _, g := range append(growths, events) {
		file := []byte("ts,value\n")
		for i := range g.records {
			file = fmt.Appendf(file, "%d,A%d\n", 1790000000+i, i/g.every)
		}
		notes := ""
		db := must(connect.Open(t.Context(), t.TempDir(), connect.Options{}))
		must(importer.Import(t.Context(), db, "s", importer.Options{Files: []string{"-"}, Stdin: bytes.NewReader(file),
			Preset: "csv", TimeColumn: "ts", Map: []string{g.field + "=value:text"}, DryRun: true,
			Note: func(text string) { notes += text }}))
		must(0, db.Close())
		g.check(t, notes)
		if strings.Count(notes, "different strings") > 1 {
			t.Errorf("%s: warned twice: %s", g.name, notes)
		}
	}
}

func TestSeriesOfSmallImportsIsWarnedOfUniqueStrings(t *testing.T) {
	longtest.Slow(t)
	const rows = 4000
	for _, g := range []growth{{"unique IDs", "id", 16_000, 1, "id has 12000 different"}, growths[1], growths[2]} {
		notes := ""
		db := must(connect.Open(t.Context(), t.TempDir(), connect.Options{}))
		must(0, db.Create(t.Context(), "s", store.Config{Schema: coded, Durability: stream.Os}))
		for at := 0; at < g.records; at += rows {
			file := []byte("ts,value\n")
			for i := at; i < at+rows; i++ {
				file = fmt.Appendf(file, "%d,A%d\n", 1790000000+i, i/g.every)
			}
			must(importer.Import(t.Context(), db, "s", importer.Options{Files: []string{"-"},
				Stdin: bytes.NewReader(file), Preset: "csv", TimeColumn: "ts", Map: []string{g.field + "=value:text"},
				Note: func(text string) { notes += text }}))
		}
		must(0, db.Close())
		g.check(t, notes)
		if strings.Count(notes, "different strings") > 1 {
			t.Errorf("%s: warned twice: %s", g.name, notes)
		}
	}
}
