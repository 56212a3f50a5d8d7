package migrate_test

import (
	"path/filepath"
	"testing"

	"example.com/ledger/dictionary"
	"example.com/ledger/internal/engine/migrate"
	"example.com/ledger/internal/testkit/dictionarytest"
	"example.com/ledger/internal/testkit/schematest/evolved"
	"example.com/ledger/schema"
	"example.com/ledger/stream"
)

func TestMigrationLeavesOneVersion(t *testing.T) {
	for seed := range uint64(3) {
		dir := filepath.Join(t.TempDir(), "s")
		m := evolved.Create(t, dir, seed)
		report, err := migrate.Run(t.Context(), dir, dir+"2", migrate.Options{})
		evolved.Must(t, err)
		if evolved.Check(t, dir+"2", m) != 0 || report.Info.History != nil {
			t.Fatalf("%+v", report)
		}
	}
}

// A dictionary that was loaded before a rename, one that was loaded after it, and a migration all agree.
func TestStringsFollowARename(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "s")
	s, err := stream.Create(dir, stream.Options{Schema: evolved.Schema(t, "sym:u32")})
	evolved.Must(t, err)
	before, err := dictionary.Of(s)
	evolved.Must(t, err)
	_, err = before.Learn(dir, "sym", "A")
	evolved.Must(t, err)
	_, err = s.Alter(stream.Change{Schema: &schema.Change{Rename: []schema.Rename{{From: "sym", To: "ticker"}}}})
	evolved.Must(t, err)
	if code, err := before.Learn(dir, "ticker", "B"); code != 2 || err != nil {
		t.Fatalf("code %d, %v", code, err)
	}
	evolved.Must(t, s.Close())
	_, err = migrate.Run(t.Context(), dir, dir+"2", migrate.Options{})
	evolved.Must(t, err)
	for _, c := range [][2]string{{dir, "sym"}, {dir, "ticker"}, {dir + "2", "ticker"}} {
		d, err := dictionarytest.Open(c[0])
		evolved.Must(t, err)
		if text, _ := d.Text(c[1], 2); text != "B" || len(d.Texts()[c[1]]) != 2 || len(d.Lens()) != 1 {
			t.Errorf("%s of %s: %v", c[1], c[0], d.Texts())
		}
	}
}
